package io.flotilla.node.grpc.publish;

import io.flotilla.node.config.GrpcConfig;
import io.flotilla.proto.v1.Window;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Divides this node's memory for publish streams among the open streams. All streams have the same
 * window: the limit on their batches and bytes in flight. The window is halved until all streams
 * fit in memory, down to 64 KiB. So it rarely changes. All streams are notified of a change.
 * Thread-safe. Callbacks run on the thread that opens or closes a stream, and must not block.
 */
final class PublishWindows {

  /** The minimum window. A smaller one would cost more in waiting than it saves. */
  private static final long BYTES_MIN = 64 << 10;

  private final GrpcConfig config;
  private final Set<Runnable> streams = new HashSet<>();
  private volatile Window current;

  PublishWindows(GrpcConfig config) {
    this.config = config;
    this.current = window(1);
  }

  /** The current window: how much a stream may have in flight. */
  Window current() {
    return current;
  }

  /** Registers a new stream. From now on it is notified when the window changes. */
  void join(Runnable changed) {
    List<Runnable> toNotify;
    synchronized (this) {
      streams.add(changed);
      toNotify = divide();
    }
    toNotify.stream().filter(other -> !other.equals(changed)).forEach(Runnable::run);
  }

  /** Unregisters a stream. A second call does nothing. */
  void leave(Runnable changed) {
    List<Runnable> toNotify;
    synchronized (this) {
      streams.remove(changed);
      toNotify = divide();
    }
    toNotify.forEach(Runnable::run);
  }

  /** Recomputes the window. Returns the streams to notify if it has changed. */
  private List<Runnable> divide() {
    Window next = window(Math.max(1, streams.size()));
    if (next.equals(current)) {
      return List.of();
    }
    current = next;
    return List.copyOf(streams);
  }

  private Window window(int open) {
    long bytes = GrpcConfig.PUBLISH_WINDOW_BYTES;
    int batches = config.publishWindowBatches();
    while (bytes > BYTES_MIN && bytes * open > config.publishBytesMax()) {
      bytes /= 2;
      batches = Math.max(1, batches / 2);
    }
    return Window.newBuilder().setBatches(batches).setBytes(Math.max(BYTES_MIN, bytes)).build();
  }
}
