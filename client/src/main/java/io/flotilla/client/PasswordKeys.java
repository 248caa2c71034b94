package io.flotilla.client;

/**
 * What a SCRAM server stores of a password (RFC 5802).
 *
 * @param mechanism {@code SCRAM-SHA-256} or {@code SCRAM-SHA-512}
 * @param iterations 4,096 to 16,384
 * @param salt in Base64
 * @param storedKey in Base64
 * @param serverKey in Base64
 */
public record PasswordKeys(
    String mechanism, int iterations, String salt, String storedKey, String serverKey) {

  /** Leaves out the secrets. */
  @Override
  public String toString() {
    return mechanism + " with " + iterations + " iterations";
  }
}
