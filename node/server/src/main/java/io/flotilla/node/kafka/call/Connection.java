package io.flotilla.node.kafka.call;

import com.google.common.util.concurrent.RateLimiter;
import io.flotilla.kafka.wire.protocol.ApiKeys;
import io.flotilla.kafka.wire.protocol.Errors;
import io.flotilla.node.broker.Broker;
import io.flotilla.node.broker.access.Credentials;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.budget.Holding;
import io.flotilla.node.config.KafkaConfig;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.retry.ErrorClass;
import io.flotilla.text.DisplayFormat;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The requests of one Kafka client's connection. They begin in the {@link Api.Order} of their APIs,
 * and are answered in the order of their arrival. Reading pauses while too many are open. A request
 * that is not understood closes the connection, as in Kafka. Confined to the event loop, unless a
 * method says otherwise.
 */
public final class Connection {
  /** A frame begins with the API's key and version, and the correlation id. */
  public static final int FRAME_BYTES_MIN = 8;

  private static final Logger LOG = LoggerFactory.getLogger(Connection.class);
  private static final RateLimiter WARNINGS = RateLimiter.create(0.1);

  private static final int REQUESTS_MAX = 64;
  private static final int BYTES_MAX = 8 << 20;

  final Broker broker;
  final Transport transport;
  private final Apis apis;
  private final KafkaConfig.Listener listener;
  private final Deque<Exchange> open = new ArrayDeque<>();
  private final Map<Class<?>, Object> states = new ConcurrentHashMap<>();
  private volatile @Nullable FlotillaException ending;
  private long openBytes;
  private boolean closed;

  public Connection(Broker broker, Apis apis, KafkaConfig.Listener listener, Transport transport) {
    this.broker = broker;
    this.apis = apis;
    this.listener = listener;
    this.transport = transport;
  }

  /** The listener that accepted the connection. Thread-safe. */
  public KafkaConfig.Listener listener() {
    return listener;
  }

  /** What handlers keep for as long as the connection lasts, one object a class. Thread-safe. */
  public <T> T state(Class<T> type, Supplier<T> first) {
    return type.cast(states.computeIfAbsent(type, any -> first.get()));
  }

  Credentials credentials() {
    return new Credentials(transport.host(), false, null, false, null, null);
  }

  /** Takes a request. The holding has the frame's heap. */
  public void receive(ByteBuffer frame, Holding heap) {
    short key = frame.getShort(0);
    short version = frame.getShort(Short.BYTES);
    Api<?> api = apis.get(key);
    if (api == null || (!api.offers(version) && api.key() != ApiKeys.API_VERSIONS)) {
      heap.close();
      close("API %d is not offered in version %d".formatted(key, version));
      return;
    }
    Exchange exchange = new Exchange(api, frame, new Call(this, heap, version));
    open.add(exchange);
    openBytes += exchange.bytes;
    if (!api.offers(version)) { // KIP-511
      exchange.begun = true;
      exchange.respond(apis.versions().setErrorCode(Errors.UNSUPPORTED_VERSION.code()), (short) 0);
    }
    var unused = exchange.response.whenComplete((parts, thrown) -> wake());
    pump();
  }

  /** Runs {@link #pump} soon. Thread-safe. */
  void wake() {
    transport.execute(this::pump);
  }

  /** Sends the responses that are due, and begins the requests that may. */
  public void pump() {
    while (!open.isEmpty() && open.element().response.isDone()) {
      Exchange done = open.remove();
      openBytes -= done.bytes;
      send(done);
      done.call.end();
    }
    FlotillaException why = ending;
    if (why != null && (open.isEmpty() || !open.element().begun)) {
      close(why);
    } else if (why == null && transport.isWritable()) {
      beginDue();
    }
    transport.pause(closed || why != null || open.size() >= REQUESTS_MAX || openBytes >= BYTES_MAX);
  }

  private void send(Exchange done) {
    try {
      List<ByteBuffer> parts = done.response.join();
      if (!parts.isEmpty()) {
        transport.send(parts);
      }
    } catch (CompletionException e) {
      close(StatusMapper.rejection(e));
    }
  }

  private void beginDue() {
    boolean allDone = true;
    boolean allAllow = true;
    for (Exchange each : open) {
      boolean due =
          switch (each.api.order()) {
            case SERIAL -> allDone;
            case PIPELINED -> allAllow;
            case IMMEDIATE -> true;
          };
      if (due && !each.begun) {
        each.begin();
      }
      boolean done = each.response.isDone();
      if (each.response.isCompletedExceptionally()) {
        return; // The connection will close.
      }
      allDone &= done;
      allAllow &= done || each.call.allowsNext;
    }
  }

  /**
   * Begins no more requests, and closes the connection when those in progress are answered.
   * Thread-safe.
   */
  public void endAfterResponses(FlotillaException why) {
    ending = why;
    wake();
  }

  /** A request that fails with this error gets no response. Thread-safe. */
  boolean isEndedBy(FlotillaException why) {
    return ending != null && ErrorClass.isTransient(why.reason());
  }

  private void close(FlotillaException why) {
    if (ErrorClass.isTransient(why.reason())) {
      LOG.debug("closing a Kafka connection host={}: {}", transport.host(), why.getMessage());
      closed();
    } else {
      close(String.valueOf(why.getMessage()));
    }
  }

  /** Closes the connection because of what its client has sent. */
  public void close(String why) {
    if (!closed && WARNINGS.tryAcquire()) {
      LOG.warn(
          "closing a Kafka connection host={}: {}", transport.host(), DisplayFormat.printable(why));
    }
    closed();
  }

  /** Ends all requests. Also called when the client has closed the connection. */
  public void closed() {
    closed = true;
    List<Exchange> ended = List.copyOf(open);
    open.clear();
    ended.forEach(each -> each.call.end());
    transport.close();
  }
}
