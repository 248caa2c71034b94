package io.flotilla.node.grpc.call;

import io.flotilla.batch.BatchLimits;
import io.flotilla.node.net.ArrivalTurn;
import io.flotilla.node.net.ChargedSocket;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds the large messages in the DATA frames of one connection, and pauses it until such a message
 * has its {@link ArrivalTurn}. Confined to the event loop.
 */
final class LargeMessages {
  private static final long POLL_MS = 10;

  /** A pause lasts 3 s at most, because it also delays pings and the connection's other calls. */
  private static final int POLLS_MAX = 300;

  /** How far the current message of a stream has arrived. */
  static final class Progress {
    private int prefixBytes;
    private long missingBytes;
  }

  private final Channel channel;
  private final ChargedSocket socket;
  private @Nullable ArrivalTurn turn;
  private @Nullable Progress owner;

  LargeMessages(Channel channel, ChargedSocket socket) {
    this.channel = channel;
    this.socket = socket;
  }

  void received(Progress stream, ByteBuf data) {
    for (int at = data.readerIndex(); at < data.writerIndex(); ) {
      if (stream.prefixBytes < UnparsedFrames.PREFIX_BYTES) { // A flag, and the length.
        stream.missingBytes = (stream.missingBytes << 8 | data.getUnsignedByte(at++)) & 0xffffffffL;
        if (++stream.prefixBytes == UnparsedFrames.PREFIX_BYTES
            && stream.missingBytes > BatchLimits.LARGE_BYTES) {
          begin(stream);
        }
      } else {
        int bytes = (int) Math.min(stream.missingBytes, data.writerIndex() - at);
        at += bytes;
        stream.missingBytes -= bytes;
        stream.prefixBytes = stream.missingBytes == 0 ? 0 : stream.prefixBytes;
        if (turn != null && stream.equals(owner)) {
          turn.advance(bytes);
          if (stream.missingBytes == 0) {
            turn.end();
            turn = null;
          } else if (turn.isNeededAgain()) {
            begin(stream);
          }
        }
      }
    }
  }

  /** A connection has one turn. It could not read one message while it pauses for another. */
  private void begin(Progress stream) {
    if (turn == null || turn.isOver()) {
      owner = stream;
      turn = new ArrivalTurn(channel, socket.account(), stream.missingBytes);
      await(turn, POLLS_MAX);
    }
  }

  private void await(ArrivalTurn awaited, int pollsLeft) {
    if (pollsLeft == 0 || !channel.isOpen()) {
      awaited.end();
    }
    boolean waits = !awaited.hasBegun();
    socket.pause(channel, waits);
    if (waits) {
      var unused =
          channel
              .eventLoop()
              .schedule(() -> await(awaited, pollsLeft - 1), POLL_MS, TimeUnit.MILLISECONDS);
    }
  }
}
