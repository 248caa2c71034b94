package io.flotilla.node.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.flotilla.proto.state.v1.AccessToken;
import io.flotilla.proto.state.v1.ScramKeys;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/** The arithmetic of SCRAM (RFC 5802, RFC 7677) for each hash function. Stateless. */
public enum Scram {
  SHA_256(256),
  SHA_512(512);

  /** The least that clients accept. More would not help, since the passwords are random. */
  public static final int ITERATIONS = 4096;

  private final int bits;

  Scram(int bits) {
    this.bits = bits;
  }

  /**
   * The salt for all tokens of a user. Every name has one, so it does not tell whether the user
   * exists. It may be predictable, because no two tokens are equal and none can be guessed.
   */
  public static byte[] salt(String user) {
    return Hashing.sha256().hashString("flotilla-salt." + user, UTF_8).asBytes();
  }

  /** Derives the keys that the cluster stores. Takes some milliseconds. */
  public ScramKeys keys(String user, String token) {
    try {
      byte[] salted =
          SecretKeyFactory.getInstance("PBKDF2WithHmacSHA" + bits)
              .generateSecret(new PBEKeySpec(token.toCharArray(), salt(user), ITERATIONS, bits))
              .getEncoded();
      return ScramKeys.newBuilder()
          .setStoredKey(ByteString.copyFrom(hash(hmac(salted, "Client Key"))))
          .setServerKey(ByteString.copyFrom(hmac(salted, "Server Key")))
          .build();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java runtime has no PBKDF2", e);
    }
  }

  /** The keys of a stored token; empty ones if it has none. */
  public ScramKeys of(AccessToken token) {
    return this == SHA_256 ? token.getScramSha256() : token.getScramSha512();
  }

  /** Whether the proof shows the password. Empty keys accept none, and take the same time. */
  public boolean accepts(ScramKeys keys, String authMessage, byte[] proof) {
    byte[] stored = keys.getStoredKey().toByteArray();
    byte[] clientKey = hmac(Arrays.copyOf(stored, bits / Byte.SIZE), authMessage);
    if (proof.length != clientKey.length) {
      return false;
    }
    for (int i = 0; i < proof.length; i++) {
      clientKey[i] ^= proof[i];
    }
    return MessageDigest.isEqual(hash(clientKey), stored);
  }

  /** Shows the client that this node has the keys. */
  public ByteString serverSignature(ScramKeys keys, String authMessage) {
    return ByteString.copyFrom(hmac(keys.getServerKey().toByteArray(), authMessage));
  }

  private byte[] hash(byte[] bytes) {
    return (this == SHA_256 ? Hashing.sha256() : Hashing.sha512()).hashBytes(bytes).asBytes();
  }

  private byte[] hmac(byte[] key, String text) {
    return (this == SHA_256 ? Hashing.hmacSha256(key) : Hashing.hmacSha512(key))
        .hashString(text, UTF_8)
        .asBytes();
  }
}
