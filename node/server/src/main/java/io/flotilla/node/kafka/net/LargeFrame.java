package io.flotilla.node.kafka.net;

import io.flotilla.node.budget.Pool;
import io.flotilla.node.budget.ReadCapacity;
import io.flotilla.node.net.ChargedSocket;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The beginning of a large frame, while the rest arrives. Many at once would overflow the buffers,
 * and lose their connections before one is complete. So a caller's large frames take turns.
 * Confined to the event loop.
 */
final class LargeFrame {
  /** This much may arrive without a turn, so a false length delays nobody. */
  private static final int PART_BYTES = 128 << 10;

  private static final long CHECK_MS = 250;

  /** The longest turn, and the longest wait for heap. Clients give up after this time, too. */
  private static final long NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

  final int length;
  final short apiKey;

  private final Channel channel;
  private final ChargedSocket socket;
  private final List<ByteBuf> parts = new ArrayList<>();
  private ReadCapacity.@Nullable Permit turn;
  private int collected;
  private boolean complete;

  /** When the turn began, or the frame was complete. */
  private long sinceNanos;

  LargeFrame(int length, short apiKey, Channel channel, ChargedSocket socket) {
    this.length = length;
    this.apiKey = apiKey;
    this.channel = channel;
    this.socket = socket;
  }

  /** Whether reading must pause. */
  boolean awaitsTurn(ByteBuf in) {
    if (turn == null && in.readableBytes() >= PART_BYTES) {
      turn = socket.account().readCapacity().arriving().request(length, () -> {});
    }
    return turn != null && collected == 0 && !turn.isGranted();
  }

  /** Takes bytes from the input. Returns true if that has all the rest, and leaves it there. */
  boolean collect(ByteBuf in) {
    int bytes = in.readableBytes();
    if (bytes >= length - collected) {
      sinceNanos = complete ? sinceNanos : System.nanoTime();
      complete = true;
    } else if (bytes >= PART_BYTES) {
      if (collected == 0) {
        sinceNanos = System.nanoTime();
        checkTurn(0);
      }
      socket.buffers().add(bytes);
      parts.add(in.readBytes(bytes));
      collected += bytes;
    }
    return complete;
  }

  /** Others wait for a slow sender only while buffers are scarce, and never for a stalled one. */
  private void checkTurn(int before) {
    Runnable check =
        () -> {
          boolean keeps =
              complete || (collected > before && socket.account().holdsMost(Pool.BUFFERS));
          if (keeps && !parts.isEmpty() && !isOverdue()) {
            checkTurn(collected);
          } else {
            endTurn();
          }
        };
    var unused = channel.eventLoop().schedule(check, CHECK_MS, TimeUnit.MILLISECONDS);
  }

  private void endTurn() {
    if (turn != null) {
      turn.close();
    }
  }

  boolean isOverdue() {
    return System.nanoTime() - sinceNanos > NANOS_MAX;
  }

  /** Copies what was collected. */
  void copyTo(ByteBuffer frame) {
    parts.forEach(part -> frame.put(part.nioBuffer()));
  }

  void release() {
    parts.forEach(ByteBuf::release);
    parts.clear();
    socket.buffers().add(-collected);
    endTurn();
  }
}
