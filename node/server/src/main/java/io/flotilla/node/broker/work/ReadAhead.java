package io.flotilla.node.broker.work;

import io.flotilla.node.broker.request.CallAccount;
import io.flotilla.node.broker.stream.ResponseStream;
import io.flotilla.node.budget.Pool;
import java.util.concurrent.Executor;

/**
 * Reads many requests of a stream at a time. Asking the transport for more passes through three
 * threads, so acks that were read one by one would arrive too far apart to share a Raft entry.
 * Confined to the stream's serial executor, except {@link #handle}.
 */
final class ReadAhead {

  private static final int REQUESTS_MAX = 256;

  private final ResponseStream<?> transport;
  private final CallAccount charged;
  private final Executor serial;
  private int asked;
  private boolean begun;

  ReadAhead(ResponseStream<?> transport, CallAccount charged, Executor serial) {
    this.transport = transport;
    this.charged = charged;
    this.serial = serial;
  }

  /** Asks for more. The first request is read alone, and so are all while memory is short. */
  void ask() {
    int max = begun && !charged.holdsMost(Pool.HEAP) ? REQUESTS_MAX : 1;
    if (asked <= max / 2) {
      transport.request(max - asked);
      asked = max;
    }
  }

  /**
   * Queues the handler of the request that is being delivered. The request is charged until that
   * has run. The first one is charged until the call ends, because handlers keep it.
   */
  void handle(Runnable handler) {
    long heapBytes = transport.keepRequest();
    serial.execute(
        () -> {
          asked--;
          charged.release(begun ? heapBytes : 0);
          begun = true;
          handler.run();
        });
  }
}
