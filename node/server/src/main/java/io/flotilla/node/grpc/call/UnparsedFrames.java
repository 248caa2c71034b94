package io.flotilla.node.grpc.call;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.flotilla.node.budget.Holding;
import java.util.ArrayDeque;
import java.util.Deque;

/** Charges the DATA frames of one stream from their arrival until they are parsed. Thread-safe. */
final class UnparsedFrames {

  /** The flag and the length before each gRPC message. */
  static final int PREFIX_BYTES = 5;

  private final Holding buffers;

  @GuardedBy("this")
  private final Deque<Integer> frames = new ArrayDeque<>(2);

  @GuardedBy("this")
  private final Deque<Long> messages = new ArrayDeque<>(2);

  /** How much of the first frame is parsed. */
  @GuardedBy("this")
  private long parsedBytes;

  @GuardedBy("this")
  private long receivedBytes;

  @GuardedBy("this")
  private boolean closed;

  UnparsedFrames(Holding buffers) {
    this.buffers = buffers;
  }

  synchronized void received(int frameBytes) {
    if (!closed) {
      frames.add(frameBytes);
      receivedBytes += frameBytes;
      buffers.add((long) frameBytes + ChargedFrames.OBJECT_BYTES);
    }
  }

  synchronized long receivedBytes() {
    return receivedBytes;
  }

  /** Records that a message is complete, and waits for a thread. */
  synchronized void complete(long messageBytes) {
    messages.add(messageBytes);
  }

  /** The size of the next message as it was sent. */
  synchronized long nextBytes() {
    return messages.element();
  }

  /** Releases the frames of the next message. */
  synchronized void parsed() {
    parsedBytes += PREFIX_BYTES + messages.remove();
    release();
  }

  synchronized void close() {
    closed = true;
    release();
  }

  @GuardedBy("this")
  private void release() {
    long free = 0;
    while (!frames.isEmpty() && (closed || frames.element() <= parsedBytes)) {
      int size = frames.remove();
      parsedBytes -= size;
      free += size + ChargedFrames.OBJECT_BYTES;
    }
    buffers.add(-free);
  }
}
