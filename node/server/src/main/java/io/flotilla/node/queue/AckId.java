package io.flotilla.node.queue;

import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.internal.v1.LeaseId;
import java.nio.ByteBuffer;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * Names a lease for its worker. Immutable.
 *
 * @param partitionId see {@link PartitionId#toLong}; the other components are those of LeaseId
 */
public record AckId(
    long partitionId, int recoveries, boolean exclusive, long offset, long number, long key) {
  private static final int BYTES = 4 * Long.BYTES + Integer.BYTES;
  private static final int CHARS = BYTES / 3 * 4;

  public static AckId of(long partitionId, LeaseId lease) {
    return new AckId(
        partitionId,
        lease.getRecoveries(),
        lease.getExclusive(),
        lease.getOffset(),
        lease.getNumber(),
        lease.getKey());
  }

  /** Returns null if the text is no ack id. */
  public static @Nullable AckId parse(String text) {
    ByteBuffer bytes;
    try {
      bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(text.length() == CHARS ? text : ""));
    } catch (IllegalArgumentException notBase64) {
      return null;
    }
    if (bytes.remaining() != BYTES) {
      return null;
    }
    long partitionId = bytes.getLong();
    int both = bytes.getInt();
    return new AckId(
        partitionId,
        both >>> 1,
        (both & 1) != 0,
        bytes.getLong(),
        bytes.getLong(),
        bytes.getLong());
  }

  public String text() {
    int both = (recoveries << 1) | (exclusive ? 1 : 0);
    ByteBuffer bytes = ByteBuffer.allocate(BYTES).putLong(partitionId).putInt(both);
    return Base64.getUrlEncoder()
        .encodeToString(bytes.putLong(offset).putLong(number).putLong(key).array());
  }

  LeaseId lease() {
    return LeaseId.newBuilder()
        .setOffset(offset)
        .setNumber(number)
        .setRecoveries(recoveries)
        .setKey(key)
        .setExclusive(exclusive)
        .build();
  }
}
