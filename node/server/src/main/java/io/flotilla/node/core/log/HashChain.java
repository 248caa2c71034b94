package io.flotilla.node.core.log;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.zip.CRC32C;

/**
 * A hash chain over everything that was ever appended to a partition. Each batch is hashed together
 * with the previous value. So two replicas with the same value have appended the same batches, even
 * if retention has since deleted some. The hash is SHA-256 over the previous value, the batch's
 * first offset, and the length and CRC-32C of the stored bytes. That is one SHA-256 block, whatever
 * the batch's size. Thread-safe.
 */
public final class HashChain {

  static final int BYTES = 32;

  /** Cached, because looking up the algorithm costs more than hashing a block. */
  private static final ThreadLocal<MessageDigest> DIGEST =
      ThreadLocal.withInitial(HashChain::sha256);

  private HashChain() {}

  /**
   * Returns the chain's value after a batch.
   *
   * @param before the previous value; empty for the first batch
   */
  static ByteString next(ByteString before, long firstOffset, byte[] stored) {
    CRC32C crc = new CRC32C();
    crc.update(stored);
    ByteBuffer link =
        ByteBuffer.allocate(BYTES + Long.BYTES + 2 * Integer.BYTES)
            .put(before.isEmpty() ? new byte[BYTES] : before.toByteArray())
            .putLong(firstOffset)
            .putInt(stored.length)
            .putInt((int) crc.getValue());
    return ByteString.copyFrom(DIGEST.get().digest(link.array()));
  }

  public static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available", e);
    }
  }
}
