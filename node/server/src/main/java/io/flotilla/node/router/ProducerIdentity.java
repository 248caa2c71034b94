package io.flotilla.node.router;

import com.google.common.hash.Hashing;
import io.flotilla.node.core.metadata.ProducerImage;

/**
 * A producer's id and epoch, and the user who presents them.
 *
 * <p>The 63 bits of an id are: the low 39 bits of a serial number, whether the producer has a name,
 * and 23 bits of a keyed hash over these and the owner. The key belongs to one history of one
 * cluster. Guessing a hash gains nothing: an id that is valid for one user differs from the id with
 * the same serial number of another user.
 *
 * @param owner identifies the user; 0 = no login
 */
public record ProducerIdentity(long id, int epoch, long owner) {

  private static final int SERIAL_SHIFT = 24;
  private static final long SERIAL_MASK = Long.MAX_VALUE >>> SERIAL_SHIFT;
  private static final long NAMED = 1L << (SERIAL_SHIFT - 1);

  static long id(long key, long serial, boolean named, long owner) {
    long hash =
        Hashing.sipHash24(key, named ? 1 : 0)
            .newHasher()
            .putLong(serial)
            .putLong(owner)
            .hash()
            .asLong();
    return ((serial & SERIAL_MASK) << SERIAL_SHIFT) | (named ? NAMED : 0) | (hash & (NAMED - 1));
  }

  /**
   * The id under which partitions know a foreign producer; see {@link ProducerIds#classify}. No
   * user can choose an id that gives another user's.
   */
  public long adoptedId() {
    long hash = Hashing.sha256().newHasher().putLong(id).putLong(owner).hash().asLong();
    return Math.max(1, hash & Long.MAX_VALUE);
  }

  boolean named() {
    return (id & NAMED) != 0;
  }

  /** The newest allocated serial number that has the id's low bits; below 1 if there is none. */
  public long serial(ProducerImage image) {
    long last = image.nextSerial() - 1;
    return last - ((last - (id >>> SERIAL_SHIFT)) & SERIAL_MASK);
  }

  /** Whether the id was given to this owner, or to a caller without a login. */
  boolean isGenuine(ProducerImage image) {
    long serial = serial(image);
    long key = image.key(serial);
    return key != 0 && (id == id(key, serial, named(), owner) || id == id(key, serial, named(), 0));
  }
}
