package io.flotilla.node.broker.publish;

import io.flotilla.node.broker.request.CallAccount;
import io.flotilla.node.broker.stream.AdmittedStream;
import io.flotilla.node.broker.stream.CallThreads;
import io.flotilla.node.broker.stream.CallThreads.Alarm;
import io.flotilla.node.broker.stream.OpenStreams;
import io.flotilla.node.broker.stream.QuotaMeter;
import io.flotilla.node.broker.stream.RequestStream;
import io.flotilla.node.broker.stream.StreamCall;
import io.flotilla.node.budget.Pool;
import io.flotilla.node.config.GrpcConfig;
import io.flotilla.node.metrics.RequestMeters;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.router.ProducerIdentity;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import io.flotilla.proto.v1.GoAway;
import io.flotilla.proto.v1.OpenProducerRequest;
import io.flotilla.proto.v1.OpenPublish;
import io.flotilla.proto.v1.Opened;
import io.flotilla.proto.v1.PublishBatch;
import io.flotilla.proto.v1.PublishStreamRequest;
import io.flotilla.proto.v1.PublishStreamResponse;
import io.flotilla.retry.ErrorCatalogue;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * One PublishStream call: reads batches, passes them to {@link BatchRouting}, and writes the
 * responses. Reading is limited by the window and by how fast the client reads responses.
 *
 * <p>Everything runs on the stream's serial executor; callbacks of the listener, Raft and other
 * nodes only submit tasks to it. Batches are requested a few at a time. Reading pauses while a
 * partition applies backpressure, while responses wait for the transport, or when a client exceeds
 * its window. The transport's flow control then blocks the client. So the stream holds at most two
 * windows of batches and their responses. After the window shrinks, reading continues only below
 * the new limit. Batches that the client sent before it learned of the smaller window are not
 * rejected.
 */
final class PublishStreamCall extends StreamCall<PublishStreamResponse>
    implements RequestStream<PublishStreamRequest> {

  private static final int ASKED_MAX = 4;
  private static final Duration THROTTLE_NOTICE_INTERVAL = Duration.ofSeconds(1);

  /** A batch, and the heap that is charged for it until its response. */
  private record Received(PublishBatch batch, long heapBytes, boolean fits) {}

  private final PublishContext node;
  private final GrpcConfig config;
  private final PublishWindows windows;
  private final RequestMeters requests;
  private final QuotaMeter quota;
  private final OrderedResponses responses;
  private final Deque<Received> received = new ArrayDeque<>();
  private final Runnable windowChanged = this::windowChanged;
  private Alarm alarm = () -> {};
  private @Nullable BatchRouting routing; // null until the stream is open
  private boolean independent;
  private boolean opening;
  private boolean windowDue;
  private boolean halfClosed;
  private int asked;
  private long throttleNoticeNanos = System.nanoTime();

  PublishStreamCall(PublishContext node, AdmittedStream<PublishStreamResponse> stream) {
    super(stream);
    this.node = node;
    this.config = node.config();
    this.windows = node.windows();
    this.requests = node.meters();
    this.quota = stream.quota();
    this.responses =
        new OrderedResponses(
            config.publishWindowBatches(), GrpcConfig.PUBLISH_WINDOW_BYTES, this::respond);
  }

  RequestStream<PublishStreamRequest> begin() {

    windows.join(context.caller().name(), windowChanged);
    register();
    serial.execute(() -> {
      alarm = CallThreads.after(config.firstMessageMax().toMillis(), serial, this::failIfNoRequest);
      keepAlive(PublishStreamResponse::getDefaultInstance);
      ask(1);
    });
    return this;
  }

  @Override
  public void onNext(PublishStreamRequest request) {
    quota.received(request);
    long heapBytes = transport.keepRequest();
    boolean fits = transport.requestFits();
    serial.execute(() -> {
      asked--;
      receive(request, heapBytes, fits);
      pump();
    });
  }

  @Override
  public void onCompleted() {
    serial.execute(() -> {
      halfClosed = true;
      pump();
    });
  }

  private void receive(PublishStreamRequest request, long heapBytes, boolean fits) {
    switch (request.getRequestCase()) {
      case OPEN -> open(request.getOpen());
      case BATCH -> {
        if (routing == null) {
          throw FlotillaException.invalid("the first request of the stream must be open");
        }
        received.add(new Received(request.getBatch(), heapBytes, fits));
      }
      case REQUEST_NOT_SET -> throw FlotillaException.invalid("a request needs open or batch");
    }
  }

  private void open(OpenPublish open) {
    if (opening) {
      throw FlotillaException.invalid("open must be sent once only");
    }
    opening = true;
    alarm.cancel();
    independent = open.getIndependentBatches();
    if (independent) {
      if (!context.direct() || open.hasResume() || !open.getProducerName().isEmpty()) {
        throw FlotillaException.invalid(
            "independent_batches needs \"flotilla-route: direct\", and excludes a producer");
      }
      opened(null);
      return;
    }
    PublishChecks.producerName(open.getProducerName());
    if (!open.getProducerName().isEmpty()) {
      context
          .caller()
          .require(Operation.OPERATION_WRITE, Resource.RESOURCE_PRODUCER, open.getProducerName());
    }
    if (open.hasResume()) {
      PublishChecks.session(open.getResume());
      opened(ProducerSessions.presented(open.getResume(), context.caller()));
      return;
    }
    OpenProducerRequest request =
        OpenProducerRequest.newBuilder()
            .setName(open.getProducerName())
            .setExplicitPartitions(true)
            .build();
    var unused =
        ProducerSessions.open(node.router(), request, context)
            .whenComplete((identity, thrown) ->
                serial.execute(() -> {
                  if (thrown != null) {
                    fail(thrown);
                  } else {
                    opened(identity);
                    pump();
                  }
                }));
  }

  private void opened(@Nullable ProducerIdentity producer) {
    routing = new BatchRouting(node, context, producer, serial, responses, this::pump);
    Opened.Builder opened =
        Opened.newBuilder()
            .setBatchBytesMax(node.limits().batchBytesMax())
            .setLargeBatchBytesMax(
                Math.min(node.limits().widest().batchBytesMax(), node.payloadBytesMax()))
            .setWindow(windows.current(context.caller().name()));
    if (producer != null) {
      opened.setProducer(ProducerSessions.session(producer));
    }
    writer.send(PublishStreamResponse.newBuilder().setOpened(opened).build());
  }

  private void windowChanged() {
    serial.execute(() -> {
      if (routing != null && !writer.ended()) {
        windowDue = true;
        pump();
      }
    });
  }

  /**
   * Does all work that is possible now: writes responses, routes batches, requests more, or ends.
   */
  @Override
  protected void pump() {
    writer.drain();
    // A client that does not read gets only the latest window, so the changes cannot pile up.
    if (windowDue && !writer.behind()) {
      windowDue = false;
      writer.send(
          PublishStreamResponse.newBuilder()
              .setWindow(windows.current(context.caller().name()))
              .build());
    }
    BatchRouting open = routing;
    while (open != null && !received.isEmpty() && !open.holding() && !writer.ended()) {
      route(received.remove(), open);
    }
    if (writer.ended()) {
      return;
    }
    if (halfClosed && received.isEmpty() && responses.size() == 0 && !(opening && open == null)) {
      complete();
    } else if (open != null && !open.holding() && !halfClosed && mayAsk()) {
      if (throttle.allows()) {
        ask(ASKED_MAX - asked);
      } else {
        notifyThrottled();
      }
    }
  }

  /** Reports throttling. Otherwise the client would assume a hung node and switch to another. */
  private void notifyThrottled() {
    long now = System.nanoTime();
    if (now - throttleNoticeNanos >= THROTTLE_NOTICE_INTERVAL.toNanos()) {
      throttleNoticeNanos = now;
      writer.send(
          PublishStreamResponse.newBuilder()
              .setWindow(windows.current(context.caller().name()).toBuilder().setThrottled(true))
              .build());
    }
  }

  private void route(Received next, BatchRouting open) {
    OrderedResponses.Pending pending = responses.take(next.batch, independent);
    pending.released = () -> charged.release(next.heapBytes);

    if (!next.fits) {
      open.reject(pending, CallAccount.full());
    } else if (pending.counted()) {
      open.route(pending);
    } else {
      open.reject(
          pending,
          new FlotillaException(
              ErrorReason.ERROR_REASON_STREAM_LIMIT,
              "more is in flight than the window allows: "
                  + config.publishWindowBatches()
                  + " batches, "
                  + GrpcConfig.PUBLISH_WINDOW_BYTES
                  + " bytes"));
    }
  }

  private void respond(PublishStreamResponse response) {
    requests.batchAnswered(
        response.hasReject()
            ? ErrorCatalogue.nameOf(response.getReject().getFailure().getReason())
            : RequestMeters.OK);
    writer.send(response);
  }

  private boolean mayAsk() {
    return !writer.behind()
        && responses.size() < 2 * config.publishWindowBatches()
        && responses.bytes() < windows.current(context.caller().name()).getBytes()
        && asked < ASKED_MAX
        && (responses.size() == 0 || !charged.holdsMost(Pool.HEAP));
  }

  private void ask(int count) {
    asked += count;
    transport.request(count);
  }

  private void failIfNoRequest() {
    if (!opening) {
      fail(FlotillaException.invalid("no open arrived within " + config.firstMessageMax()));
    }
  }

  @Override
  protected void goAway(GoAway goAway) {
    writer.send(PublishStreamResponse.newBuilder().setGoAway(goAway).build());
    alarm =
        CallThreads.after(
            Math.max(1, goAway.getGraceMs()), serial, () -> fail(OpenStreams.end(goAway)));
  }

  @Override
  protected void cleanUp() {
    received.clear();
    alarm.cancel();
    unregister();
    windows.leave(context.caller().name(), windowChanged);
    if (routing != null) {
      routing.end();
    }
  }
}
