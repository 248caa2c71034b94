package io.flotilla.node.queue;

import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * Names a lease for its worker. An ack counts even after its lease has ended, when nothing of that
 * lease is stored any more. So a receipt proves itself, with a message authentication code (MAC).
 * Immutable.
 *
 * @param partitionId see {@code PartitionId.toLong}
 * @param number as in the lease
 */
public record Receipt(long partitionId, long offset, long number, long mac) {
  /** The size of the secret key. */
  public static final int KEY_BYTES = 16;

  private static final int BYTES = 4 * Long.BYTES;
  private static final int CHARS = 43;

  /** Signs and verifies the receipts of a group in a partition, with SipHash. Immutable. */
  static final class Signer {
    private final long partitionId;
    private final int recoveries;
    private final HashFunction mac;

    /**
     * @param recoveries those of the Raft group. After a forced recovery, offsets and numbers
     *     repeat
     */
    Signer(long partitionId, int recoveries, ByteString key) {
      ByteBuffer secret = key.asReadOnlyByteBuffer();
      this.partitionId = partitionId;
      this.recoveries = recoveries;
      this.mac = Hashing.sipHash24(secret.getLong(), secret.getLong());
    }

    Receipt sign(long owner, long offset, long number) {
      var signed =
          mac.newHasher().putLong(owner).putLong(offset).putLong(number).putInt(recoveries);
      return new Receipt(partitionId, offset, number, signed.hash().asLong());
    }

    /** Returns null unless the text is a receipt that this user was given. */
    @Nullable Receipt verify(long owner, String text) {
      Receipt claimed = parse(text);
      return claimed != null && claimed.equals(sign(owner, claimed.offset, claimed.number))
          ? claimed
          : null;
    }
  }

  /** Returns null if the text does not have the form of a receipt. */
  public static @Nullable Receipt parse(String text) {
    ByteBuffer bytes;
    try {
      bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(text.length() == CHARS ? text : ""));
    } catch (IllegalArgumentException notBase64) {
      return null;
    }
    return bytes.remaining() == BYTES
        ? new Receipt(bytes.getLong(), bytes.getLong(), bytes.getLong(), bytes.getLong())
        : null;
  }

  public String text() {
    ByteBuffer bytes = ByteBuffer.allocate(BYTES).putLong(partitionId).putLong(offset);
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(bytes.putLong(number).putLong(mac).array());
  }
}
