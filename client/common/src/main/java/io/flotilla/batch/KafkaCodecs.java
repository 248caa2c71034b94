package io.flotilla.batch;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.airlift.compress.v3.snappy.SnappyJavaCompressor;
import io.airlift.compress.v3.snappy.SnappyJavaDecompressor;
import io.flotilla.proto.types.v1.Compression;
import io.flotilla.proto.types.v1.ErrorReason;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.LongConsumer;
import java.util.zip.Deflater;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * Decompresses the records of a Kafka batch. Their size is not declared, so the array grows in
 * steps up to a limit, which stops decompression bombs. Each instance is used once.
 */
final class KafkaCodecs {

  static final int NONE = 0;
  static final int GZIP = 1;
  static final int SNAPPY = 2;
  static final int LZ4 = 3;
  static final int ZSTD = 4;

  private static final int GROWTH = 4;
  private static final int GZIP_BUFFER_BYTES = 8 << 10;

  /** Java clients frame snappy's blocks: this, two versions, and a length before each block. */
  private static final ByteString XERIAL = ByteString.fromHex("82534e4150505900");

  private static final int XERIAL_HEADER_BYTES = 16;
  private static final ByteString ZSTD_FRAME = ByteString.fromHex("28b52ffd");
  private static final int ZSTD_SINGLE_SEGMENT = 0x20;

  /** Describes a window of 128 MiB. Consumers reject a larger one. */
  private static final int ZSTD_WINDOW_MAX = 17 << 3;

  private final ByteString input;
  private final long expectedBytes;
  private final int bytesMax;
  private final LongConsumer reserve;
  private byte[] plain = new byte[0];
  private int size;
  private boolean reserving;

  private KafkaCodecs(ByteString input, int knownBytes, int bytesMax, LongConsumer reserve) {
    this.input = input;
    this.expectedBytes = knownBytes > 0 ? knownBytes : (long) GROWTH * input.size();
    this.bytesMax = bytesMax;
    this.reserve = reserve;
  }

  /**
   * Returns the uncompressed records.
   *
   * @param knownBytes their size; 0 if it is not known
   * @param reserve charges the bytes of an array before it is allocated, or throws
   */
  static ByteString open(
      int codec, ByteString input, int knownBytes, int bytesMax, LongConsumer reserve) {
    if (codec > ZSTD) {
      throw new BadBatchException(
          ErrorReason.ERROR_REASON_UNKNOWN_COMPRESSION, "codec " + codec + " is not known");
    }
    if (codec == ZSTD) {
      ZstdCode.require();
    }
    return codec == NONE
        ? input
        : new KafkaCodecs(input, knownBytes, bytesMax, reserve).open(codec);
  }

  /**
   * Compresses records at the fastest level, in a form that every consumer with the codec reads.
   */
  static ByteString compress(int codec, ByteString records) {
    if (codec == NONE) {
      return records;
    }
    byte[] bytes = records.toByteArray();
    return switch (codec) {
      case GZIP -> gzip(bytes);
      case SNAPPY -> {
        var snappy = new SnappyJavaCompressor();
        byte[] out = new byte[snappy.maxCompressedLength(bytes.length)];
        yield ByteString.copyFrom(
            out, 0, snappy.compress(bytes, 0, bytes.length, out, 0, out.length));
      }
      case LZ4 -> PayloadCompression.compress(Compression.COMPRESSION_LZ4, bytes, bytes.length);
      default -> PayloadCompression.compress(Compression.COMPRESSION_ZSTD, bytes, bytes.length);
    };
  }

  private static ByteString gzip(byte[] bytes) {
    ByteArrayOutputStream target = new ByteArrayOutputStream();
    try (var out =
        new GZIPOutputStream(target, GZIP_BUFFER_BYTES) {
          {
            def.setLevel(Deflater.BEST_SPEED);
          }
        }) {
      out.write(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error on a memory buffer", e);
    }
    return UnsafeByteOperations.unsafeWrap(target.toByteArray());
  }

  private ByteString open(int codec) {
    try {
      switch (codec) {
        case GZIP -> read(new OneGzipMember(input.newInput()));
        case SNAPPY -> snappy();
        case LZ4 -> lz4();
        default -> zstd();
      }
    } catch (IOException | RuntimeException e) {
      // The libraries throw various unchecked exceptions for malformed input.
      if (e instanceof RuntimeException own && (reserving || e instanceof BadBatchException)) {
        throw own;
      }
      throw BadBatchException.invalid("the records cannot be decompressed: " + e.getMessage());
    }
    return UnsafeByteOperations.unsafeWrap(plain, 0, size);
  }

  private void grow(long needed) {
    if (needed > bytesMax) {
      throw BadBatchException.tooLarge("the records decompress to over " + bytesMax + " bytes");
    }
    if (needed > plain.length) {
      long wanted = Math.max(needed, Math.max(expectedBytes, (long) GROWTH * plain.length));
      int length = (int) Math.min(bytesMax, wanted);
      reserving = true;
      reserve.accept(length);
      reserving = false;
      plain = Arrays.copyOf(plain, length);
    }
  }

  private void read(InputStream stream) throws IOException {
    try (stream) {
      for (int next; (next = stream.read()) >= 0; ) {
        grow(size + 1L);
        plain[size++] = (byte) next;
        size += stream.readNBytes(plain, size, plain.length - size);
      }
    }
  }

  private void lz4() throws IOException {
    require(input.startsWith(Lz4Frame.MAGIC), "they are no lz4 frame");
    read(Lz4Frame.open(input, true));
  }

  private void snappy() throws IOException {
    byte[] bytes = input.toByteArray();
    if (!input.startsWith(XERIAL)) {
      snappyBlock(bytes, 0, bytes.length);
      return;
    }
    ByteBuffer blocks = ByteBuffer.wrap(bytes);
    require(blocks.getInt(XERIAL.size()) > 0, "the snappy stream has an unknown version");
    blocks.position(XERIAL_HEADER_BYTES);
    while (blocks.hasRemaining()) {
      int length = blocks.getInt();
      require(length > 0 && length <= blocks.remaining(), "a snappy block is cut off");
      snappyBlock(bytes, blocks.position(), length);
      blocks.position(blocks.position() + length);
    }
  }

  private void snappyBlock(byte[] bytes, int from, int length) throws IOException {
    // Not the native one, which only some platforms have: all replicas must read the same.
    var snappy = new SnappyJavaDecompressor();
    int declared = snappy.getUncompressedLength(bytes, from);
    require(declared > 0, "a snappy block is empty");
    grow((long) size + declared);
    size += snappy.decompress(bytes, from, length, plain, size, declared);
  }

  /** Decompresses in one call. A stream would allocate the window that the frame asks for. */
  private void zstd() throws IOException {
    byte[] bytes = input.toByteArray();
    require(
        input.startsWith(ZSTD_FRAME) && Zstd.findFrameCompressedSize(bytes) == bytes.length,
        "they are not one zstd frame");
    require(
        (bytes[4] & ZSTD_SINGLE_SEGMENT) != 0 || (bytes[5] & 0xff) <= ZSTD_WINDOW_MAX,
        "the zstd window is over 128 MiB");
    grow(Math.max(1, Zstd.getFrameContentSize(bytes, 0, bytes.length, false)));
    while (true) {
      try {
        size = (int) Zstd.decompressByteArray(plain, 0, plain.length, bytes, 0, bytes.length);
        return;
      } catch (ZstdException e) {
        require(e.getErrorCode() == Zstd.errDstSizeTooSmall(), String.valueOf(e.getMessage()));
        grow(plain.length + 1L);
      }
    }
  }

  /**
   * The JDK calls itself for each further member, so many of them overflow a reader's stack. Its
   * versions also differ on other bytes after the member, and all replicas must read the same.
   */
  private static final class OneGzipMember extends GZIPInputStream {
    private static final int TRAILER_BYTES = 8;

    private final long deflatedBytes;
    private boolean reading;

    OneGzipMember(InputStream bytes) throws IOException {
      super(bytes, GZIP_BUFFER_BYTES); // Reads exactly the header.
      deflatedBytes = (long) bytes.available() - TRAILER_BYTES;
    }

    @Override
    public int read(byte[] target, int from, int length) throws IOException {
      require(!reading, "they have more than one gzip member");
      reading = true;
      int read = super.read(target, from, length);
      reading = false;
      require(read >= 0 || inf.getBytesRead() == deflatedBytes, "bytes follow the gzip member");
      return read;
    }
  }

  static void require(boolean holds, String otherwise) throws IOException {
    if (!holds) {
      throw new IOException(otherwise);
    }
  }
}
