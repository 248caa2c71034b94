package io.flotilla.batch;

import static io.flotilla.batch.KafkaCodecs.require;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import net.jpountz.lz4.LZ4FrameInputStream;

/**
 * Decides which lz4 frames are valid, so that this does not change with the library. All replicas
 * and all versions of the client must read the same, and so must Kafka's Java consumer. That knows
 * no linked blocks, and ends at an empty block. Stateless.
 */
final class Lz4Frame {
  static final ByteString MAGIC = ByteString.fromHex("04224d18");

  private static final int SKIPPABLE = 0x184d2a50;
  private static final int HEADER_BYTES = 7;
  private static final int CONTENT_CHECKSUM = 0x04;
  private static final int CONTENT_SIZE = 0x08;
  private static final int BLOCK_CHECKSUMS = 0x10;
  private static final int INDEPENDENT_BLOCKS = 0x20;
  private static final ByteString END_MARK = ByteString.fromHex("00000000");

  private Lz4Frame() {}

  /**
   * Opens the only frame in these bytes.
   *
   * @param forKafka whether a compressed block must have content, too
   */
  static InputStream open(ByteString bytes, boolean forKafka) throws IOException {
    ByteBuffer frame = bytes.asReadOnlyByteBuffer().slice().order(ByteOrder.LITTLE_ENDIAN);
    long at = 0;
    while ((intAt(frame, at) & ~0xf) == SKIPPABLE) {
      at += 2 * Integer.BYTES + Integer.toUnsignedLong(intAt(frame, at + Integer.BYTES));
    }
    int flags = intAt(frame, at + MAGIC.size()) & 0xff;
    require((flags & INDEPENDENT_BLOCKS) != 0, "the lz4 blocks are linked");
    at += HEADER_BYTES + ((flags & CONTENT_SIZE) == 0 ? 0 : Long.BYTES);
    int checksumBytes = (flags & BLOCK_CHECKSUMS) == 0 ? 0 : Integer.BYTES;
    for (int block; ((block = intAt(frame, at)) & Integer.MAX_VALUE) != 0; ) {
      // A compressed block of one byte has only a token.
      require(!forKafka || block != 1, "an lz4 block is empty");
      at += Integer.BYTES + (long) (block & Integer.MAX_VALUE) + checksumBytes;
    }
    int end = (int) at + END_MARK.size();
    int trailerBytes = (flags & CONTENT_CHECKSUM) == 0 ? 0 : Integer.BYTES;
    require(bytes.size() <= end + trailerBytes, "bytes follow the lz4 frame");
    ByteString ended =
        intAt(frame, at) == 0
            ? bytes
            : bytes.substring(0, (int) at).concat(END_MARK).concat(bytes.substring(end));
    return new LZ4FrameInputStream(ended.newInput(), true);
  }

  private static int intAt(ByteBuffer frame, long at) throws IOException {
    require(at + Integer.BYTES <= frame.limit(), "the lz4 frame is cut off");
    return frame.getInt((int) at);
  }
}
