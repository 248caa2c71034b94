package io.flotilla.console.events;

import static io.flotilla.proto.types.v1.Operation.OPERATION_READ;
import static io.flotilla.proto.types.v1.Resource.RESOURCE_TOPIC;

import io.flotilla.client.FlotillaClient;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.SubscribeOptions;
import io.flotilla.client.Subscriber;
import io.flotilla.console.web.Params;
import io.flotilla.console.web.Rejection;
import io.flotilla.console.web.Responses;
import io.flotilla.console.web.Rights;
import io.flotilla.console.web.Streams;
import io.flotilla.search.ReaderMemory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** Serves events to browsers: a search, a live view, or a single event. Thread-safe. */
public record Events(Supplier<FlotillaClient> client) {

  private static final Duration ONE_WITHIN = Duration.ofSeconds(5);
  private static final long ONE_BUFFER_BYTES = 64 << 10;

  /** An event becomes base64 in a growing buffer, which is then copied and compressed. */
  private static final int DETAIL_COPIES = 6;

  /**
   * Creates the writer of an event stream with these parameters. The stream ends when the right to
   * read does.
   */
  public Streams.Writer stream(Params params, Rights rights) {
    EventRequest request;
    try {
      request = EventRequest.of(params);
    } catch (IllegalArgumentException e) {
      // Send the error on the stream, because browsers hide the body of an HTTP error there.
      return stream -> stream.send("problem", Responses.problem(e));
    }
    Runnable permitted =
        () -> {
          rights.payForThread();
          rights.require(OPERATION_READ, RESOURCE_TOPIC, request.query().topic());
        };
    permitted.run();
    boolean live = params.flag("live");
    return stream -> {
      try (Rights.Heap heap = rights.heap()) {
        if (live) {
          new LiveStream(client.get(), request, stream, permitted, heap).run();
        } else {
          new SearchStream(client.get(), request, stream, permitted, heap).run();
        }
      } catch (FlotillaClientException | Rejection | IllegalArgumentException e) {
        stream.send("problem", Responses.problem(e));
      }
    };
  }

  /** The event at an offset, or the next one that still exists. */
  public Object one(Params params, Rights rights, Rights.Heap heap) {
    rights.require(OPERATION_READ, RESOURCE_TOPIC, params.required("topic"));
    int partition = params.integer("partition", 0, 0, Integer.MAX_VALUE);
    long offset = params.number("offset", 0, 0, Long.MAX_VALUE);
    ReaderMemory memory = new ReaderMemory(heap::require);
    SubscribeOptions options =
        SubscribeOptions.builder()
            .topic(params.required("topic"))
            .partitions(partition)
            .resume(Map.of(partition, offset))
            .untilEnd(true)
            .maxEvents(1)
            .bufferBytes(ONE_BUFFER_BYTES)
            .beforeDecoding(memory::decoding)
            .build();
    try (Subscriber subscriber = client.get().subscribe(options)) {
      List<ReceivedEvent> events = subscriber.poll(ONE_WITHIN);
      if (events.isEmpty()) {
        throw Rejection.notFound("there is no event at " + offset + " or after it");
      }
      memory.keeping(DETAIL_COPIES * ReaderMemory.heapBytes(events));
      return EventDetail.of(events.get(0));
    }
  }
}
