package io.flotilla.node.core.group;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.TopicName;
import java.util.regex.Pattern;

/**
 * The name of a topic, or a pattern of names in which * stands for any characters. Immutable.
 *
 * @param text the name or pattern, unchanged
 */
public record TopicPattern(String text) {

  private static final Pattern ALLOWED =
      Pattern.compile("[a-zA-Z0-9._*-]{1," + TopicName.CHARS_MAX + "}");

  /**
   * Parses a topic name or pattern.
   *
   * @throws FlotillaException INVALID_ARGUMENT if no topic name can match it
   */
  public static TopicPattern of(String text) {
    if (!ALLOWED.matcher(text).matches()) {
      throw FlotillaException.invalid(
          "topic \"" + text + "\" must match " + ALLOWED + "; * stands for any characters");
    }
    return new TopicPattern(text);
  }

  /** Compares both ends, and then finds the parts between the stars from left to right. */
  public boolean matches(String name) {
    int star = text.indexOf('*');
    if (star < 0) {
      return text.equals(name);
    }
    int last = text.lastIndexOf('*');
    int suffix = text.length() - last - 1;
    int end = name.length() - suffix;
    if (!name.regionMatches(0, text, 0, star) || !name.regionMatches(end, text, last + 1, suffix)) {
      return false;
    }
    int at = star;
    while (star < last) {
      int next = text.indexOf('*', star + 1);
      at = endOf(text.substring(star + 1, next), name, at);
      if (at < 0) {
        return false;
      }
      star = next;
    }
    return at <= end;
  }

  /**
   * The index after the first occurrence of a part; -1 if there is none. Uses Knuth-Morris-Pratt,
   * because a user can choose texts for which {@link String#indexOf} takes quadratic time.
   */
  private static int endOf(String part, String name, int from) {
    int[] fallback = new int[part.length()];
    for (int i = 1; i < fallback.length; i++) {
      fallback[i] = extend(part, fallback, fallback[i - 1], part.charAt(i));
    }
    int at = from;
    int matched = 0;
    while (matched < fallback.length && at < name.length()) {
      matched = extend(part, fallback, matched, name.charAt(at++));
    }
    return matched == fallback.length ? at : -1;
  }

  private static int extend(String part, int[] fallback, int matched, char next) {
    int length = matched;
    while (part.charAt(length) != next) {
      if (length == 0) {
        return 0;
      }
      length = fallback[length - 1];
    }
    return length + 1;
  }
}
