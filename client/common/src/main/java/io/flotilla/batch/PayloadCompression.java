package io.flotilla.batch;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdException;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.flotilla.proto.types.v1.Compression;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.EventBatch;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import net.jpountz.lz4.LZ4FrameOutputStream;

/**
 * Compresses and decompresses payloads. Stateless. Decompresses into an array of the declared size,
 * which the caller has limited. It never writes more, which stops decompression bombs.
 */
final class PayloadCompression {

  /** Level 1 takes half the time of zstd's default level 3, and payloads are no larger. */
  private static final int ZSTD_LEVEL = 1;

  /**
   * That level looks back only 512 KiB. Larger payloads get a window of 16 MiB. Otherwise a batch
   * that was sent at a higher level could grow many times when compaction compresses it again.
   */
  private static final int LONG_BYTES_MIN = 1 << 20;

  private static final int LONG_WINDOW_LOG = 24;

  private PayloadCompression() {}

  static ByteString compress(Compression compression, byte[] plain, int length) {
    return switch (compression) {
      case COMPRESSION_NONE -> UnsafeByteOperations.unsafeWrap(plain, 0, length);
      case COMPRESSION_ZSTD -> zstd(plain, length);
      case COMPRESSION_LZ4 -> lz4(plain, length);
      case COMPRESSION_UNSPECIFIED, UNRECOGNIZED ->
          throw new IllegalArgumentException("cannot compress with " + compression);
    };
  }

  private static ByteString zstd(byte[] plain, int length) {
    ZstdCode.require();
    byte[] target = new byte[(int) Zstd.compressBound(length)];
    try (ZstdCompressCtx zstd = new ZstdCompressCtx().setLevel(ZSTD_LEVEL)) {
      if (length > LONG_BYTES_MIN) {
        zstd.setLong(LONG_WINDOW_LOG);
      }
      int size = zstd.compressByteArray(target, 0, target.length, plain, 0, length);
      return ByteString.copyFrom(target, 0, size); // Copy, to drop the unused space.
    }
  }

  private static ByteString lz4(byte[] plain, int length) {
    ByteArrayOutputStream target = new ByteArrayOutputStream(length / 2 + 64);
    // Smaller blocks make larger frames, and so do larger ones, which find fewer matches.
    try (LZ4FrameOutputStream out =
        new LZ4FrameOutputStream(target, LZ4FrameOutputStream.BLOCKSIZE.SIZE_64KB)) {
      out.write(plain, 0, length);
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error on a memory buffer", e);
    }
    return UnsafeByteOperations.unsafeWrap(target.toByteArray());
  }

  /** Decompresses the payload. Throws unless it has exactly the declared size. */
  static ByteString decompress(EventBatch batch) {
    return switch (batch.getCompression()) {
      case COMPRESSION_NONE -> batch.getPayload();
      case COMPRESSION_ZSTD ->
          openZstd(batch.getPayload().toByteArray(), batch.getUncompressedBytes());
      case COMPRESSION_LZ4 -> openLz4(batch.getPayload(), batch.getUncompressedBytes());
      case COMPRESSION_UNSPECIFIED, UNRECOGNIZED ->
          throw new BadBatchException(
              ErrorReason.ERROR_REASON_UNKNOWN_COMPRESSION,
              "compression " + batch.getCompressionValue() + " is not known");
    };
  }

  private static ByteString openZstd(byte[] payload, int declared) {
    ZstdCode.require();
    // Most frames state their size (0 = not stated). Check it before allocating the array.
    long frameSize = Zstd.getFrameContentSize(payload, 0, payload.length, false);
    if (frameSize > 0 && frameSize != declared) {
      throw BadBatchException.corrupt(
          "zstd frame of " + frameSize + " bytes, uncompressed_bytes says " + declared);
    }
    byte[] plain = new byte[declared];
    long found;
    try {
      found = Zstd.decompressByteArray(plain, 0, declared, payload, 0, payload.length);
    } catch (ZstdException e) {
      throw BadBatchException.corrupt(
          "zstd frame does not decompress to " + declared + " bytes: " + e.getMessage());
    }
    if (found != declared) {
      throw BadBatchException.corrupt(
          "zstd frame decompresses to " + found + " bytes, not " + declared);
    }
    return UnsafeByteOperations.unsafeWrap(plain);
  }

  private static ByteString openLz4(ByteString payload, int declared) {
    byte[] plain = new byte[declared];
    try (InputStream in = Lz4Frame.open(payload, false)) {
      int found = in.readNBytes(plain, 0, declared);
      if (found != declared) {
        throw BadBatchException.corrupt(
            "lz4 frame decompresses to " + found + " bytes, not " + declared);
      }
      if (in.read() != -1) {
        throw BadBatchException.corrupt(
            "lz4 frame decompresses to more than the declared " + declared + " bytes");
      }
    } catch (BadBatchException rejection) {
      throw rejection;
    } catch (IOException | RuntimeException e) {
      // The library throws various unchecked exceptions for some malformed frames.
      throw BadBatchException.corrupt("lz4 frame cannot be decompressed: " + e.getMessage());
    }
    return UnsafeByteOperations.unsafeWrap(plain);
  }
}
