package io.flotilla.node.model;

import io.flotilla.proto.types.v1.ErrorReason;
import java.util.List;
import java.util.regex.Pattern;

/** Validates topic names. The rules are defined only here. Stateless. */
public final class TopicName {

  public static final int CHARS_MAX = 249;

  /** The feature level from which a name may be as long as in Kafka, and may begin with "__". */
  public static final int WIDE_LEVEL = 3;

  /** The longest name below that level. */
  public static final int NARROW_CHARS_MAX = 200;

  private static final Pattern ALLOWED = Pattern.compile("[a-zA-Z0-9._-]{1," + CHARS_MAX + "}");

  /** Kafka's tools take its two internal topics for lists of offsets and transactions. */
  private static final List<String> RESERVED =
      List.of(Coordinators.TOPIC, "__consumer_offsets", "__transaction_state");

  /** For internal topics of later versions. */
  private static final String RESERVED_PREFIX = "__flotilla";

  private TopicName() {}

  /**
   * Rejects a name that is invalid at every feature level.
   *
   * @throws FlotillaException INVALID_ARGUMENT, with the naming rules in its message
   */
  public static void check(String name) {
    if (!ALLOWED.matcher(name).matches()
        || name.equals(".")
        || name.equals("..")
        || RESERVED.contains(name)
        || name.startsWith(RESERVED_PREFIX)) {
      String shown = name.length() > CHARS_MAX ? name.substring(0, CHARS_MAX) + "..." : name;
      throw FlotillaException.invalid(
          ("topic name \"%s\" is not allowed: use 1 to %d of a-z A-Z 0-9 . _ - but not \".\""
                  + " or \"..\". Reserved are %s and %s*")
              .formatted(shown, CHARS_MAX, String.join(", ", RESERVED), RESERVED_PREFIX));
    }
  }

  /** Rejects a name that may not be stored at the cluster's feature level. */
  public static void check(String name, int level) {
    check(name);
    if (level < WIDE_LEVEL && isWide(name)) {
      throw tooEarly(level);
    }
  }

  /** Whether nodes below {@link #WIDE_LEVEL} reject this name. */
  public static boolean isWide(String name) {
    return name.length() > NARROW_CHARS_MAX || name.startsWith("__");
  }

  /** The rejection of a wide name at a lower level. */
  public static FlotillaException tooEarly(int level) {
    return new FlotillaException(
        ErrorReason.ERROR_REASON_FEATURE_LEVEL,
        ("a topic name with over %d characters or a leading __ needs feature level %d, and the"
                + " cluster works at %d")
            .formatted(NARROW_CHARS_MAX, WIDE_LEVEL, level));
  }
}
