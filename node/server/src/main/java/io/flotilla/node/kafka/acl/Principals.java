package io.flotilla.node.kafka.acl;

import io.flotilla.node.model.AccessChecks;
import io.flotilla.node.model.FeatureLevel;
import io.flotilla.node.model.FlotillaException;
import java.util.regex.Pattern;

/** Converts between Kafka's user names and ours. Pure. */
public final class Principals {

  private static final String CERTIFIED = "cert:";
  private static final Pattern SUBJECT = Pattern.compile("[A-Z0-9.]+=.*");

  private Principals() {}

  /** Whether Kafka's name is a certificate's subject. It needs {@code security.user-subjects}. */
  public static boolean isSubject(String name) {
    return SUBJECT.matcher(name).matches();
  }

  /** Our name for one user. Throws INVALID_ARGUMENT if there is none. */
  public static String user(String name) {
    String ours = isSubject(name) ? CERTIFIED + name : name;
    return AccessChecks.isExternal(ours) ? ours : withPassword(name);
  }

  /** Returns the name. Throws INVALID_ARGUMENT unless such a user can have a password. */
  public static String withPassword(String name) {
    if (!AccessChecks.isUser(name, FeatureLevel.newest())) {
      throw FlotillaException.invalid(
          "choose another name: a user's has 1 to 100 of a-z A-Z 0-9 . _ - @ + /. A certificate's"
              + " subject has at most 255 characters, no *, and no password");
    }
    return name;
  }

  /** Kafka's name for one of ours. */
  static String shown(String who) {
    String subject = who.startsWith(CERTIFIED) ? who.substring(CERTIFIED.length()) : "";
    return isSubject(subject) && !subject.endsWith("*") ? subject : who;
  }
}
