package io.flotilla.node.kafka.login;

import com.google.protobuf.ByteString;
import io.flotilla.node.security.AuthenticatedUser;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses the messages of SASL clients. An error never quotes them, as they have secrets. Pure. */
final class SaslMessages {
  // No group repeats, since Java's matcher would take stack for each repetition.
  private static final String GS2 = "[ny],(?:a=(?<as>[^,]+))?,";
  private static final Pattern PLAIN =
      Pattern.compile("(?<as>[^\\x00]+)?\\x00(?<name>[^\\x00]+)\\x00(?<token>[^\\x00]+)");
  private static final Pattern BEARER =
      Pattern.compile(
          "(?s)" + GS2 + "(?:\\x01.*?)??\\x01auth=(?i:bearer) (?<token>[^\\x01]+)\\x01.*");
  private static final Pattern SCRAM_FIRST =
      Pattern.compile(
          "(?s)(?<header>" + GS2 + ")(?<bare>n=(?<name>[^,]+),r=(?<nonce>[^,]+)(?:,.*)?)");
  private static final Pattern SCRAM_FINAL =
      Pattern.compile(
          "(?s)(?<bare>c=(?<header>[^,]+),r=(?<nonce>[^,]+)(?:,.*)??),p=(?<proof>[^,]+)");

  /**
   * A token, and the user that the client claims to be.
   *
   * @param name null if it claims none
   */
  record Token(@Nullable String name, String token) {}

  /**
   * SCRAM's first message.
   *
   * @param header its beginning, which the final message repeats
   * @param bare the rest, which the proof covers
   */
  record ScramFirst(String header, String bare, String name, String nonce) {}

  /**
   * SCRAM's final message.
   *
   * @param bare all but the proof
   */
  record ScramFinal(String header, String bare, String nonce, ByteString proof) {}

  private SaslMessages() {}

  /** RFC 4616. */
  static Token plain(String message) {
    Matcher parts = match(PLAIN, message, "PLAIN needs a user name, and a password or token");
    return new Token(ownName(parts), parts.group("token"));
  }

  /** RFC 7628. Extensions are ignored. */
  static Token bearer(String message) {
    Matcher parts = match(BEARER, message, "OAUTHBEARER needs auth=Bearer TOKEN");
    String name = parts.group("as");
    return new Token(
        name == null ? null : name.replace("=2C", ",").replace("=3D", "="), parts.group("token"));
  }

  /** RFC 5802, section 7. Our users' names have nothing to unescape. */
  static ScramFirst scramFirst(String message) {
    Matcher parts = match(SCRAM_FIRST, message, "the first SCRAM message is malformed");
    return new ScramFirst(
        parts.group("header"), parts.group("bare"), ownName(parts), parts.group("nonce"));
  }

  static ScramFinal scramFinal(String message) {
    Matcher parts = match(SCRAM_FINAL, message, "the final SCRAM message is malformed");
    return new ScramFinal(
        base64(parts.group("header")).toStringUtf8(),
        parts.group("bare"),
        parts.group("nonce"),
        base64(parts.group("proof")));
  }

  private static Matcher match(Pattern form, String message, String otherwise) {
    Matcher parts = form.matcher(message);
    if (!parts.matches()) {
      throw AuthenticatedUser.rejection(otherwise);
    }
    return parts;
  }

  private static String ownName(Matcher parts) {
    String name = parts.group("name");
    if (parts.group("as") != null && !parts.group("as").equals(name)) {
      throw AuthenticatedUser.rejection("a user cannot act as another: set no authorization id");
    }
    return name;
  }

  private static ByteString base64(String text) {
    try {
      return ByteString.copyFrom(Base64.getDecoder().decode(text));
    } catch (IllegalArgumentException e) {
      throw AuthenticatedUser.rejection("the final SCRAM message has invalid Base64");
    }
  }
}
