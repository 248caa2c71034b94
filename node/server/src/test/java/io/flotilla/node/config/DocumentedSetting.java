package io.flotilla.node.config;

import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A setting as its Javadoc describes it: the {@code @param} text of a component of a configuration
 * record. The text first says what the setting means. Then comes {@code Default VALUE.}, or in
 * words {@code Default: WORDS.} The reason to change it follows, in a sentence that begins with
 * Set, Raise, Lower or Change.
 *
 * @param key the key in the file, such as {@code raft.port}
 * @param meaning what it means
 * @param byDefault the default, as written in the text
 * @param inWords the default is described in words, not a value to compare with the code
 * @param reason why to change it
 * @param component the component of the record
 */
record DocumentedSetting(
    String key,
    String meaning,
    String byDefault,
    boolean inWords,
    String reason,
    RecordComponent component) {

  private static final Pattern KEYS = Pattern.compile("\\bKeys \\{@code ([a-z.]+)\\.\\*}");
  private static final Pattern KEY = Pattern.compile(" ?\\bKey \\{@code ([a-z0-9.-]+)}\\.");
  private static final Pattern DEFAULT =
      Pattern.compile("(?s)^(.*?)\\s*\\bDefault(:?) (.+?)\\. ((?:Set|Raise|Lower|Change) .*)$");
  private static final String NO_KEY = "not a key of its own";

  /** All settings that a record describes, nested records not included. */
  static List<DocumentedSetting> of(Class<?> type, String source) {
    String comment = comment(type, source);
    Matcher section = KEYS.matcher(comment);
    String prefix = section.find() ? section.group(1) + "." : "";
    List<DocumentedSetting> all = new ArrayList<>();
    for (RecordComponent component : type.getRecordComponents()) {
      String text = param(comment, component.getName());
      if (!component.getType().getSimpleName().endsWith("Config") && !text.contains(NO_KEY)) {
        all.add(read(prefix, text, component));
      }
    }
    return all;
  }

  private static DocumentedSetting read(String prefix, String text, RecordComponent component) {
    Matcher named = KEY.matcher(text);
    String key = named.find() ? named.group(1) : prefix + dashed(component.getName());
    Matcher parts = DEFAULT.matcher(KEY.matcher(text).replaceAll(""));
    if (!parts.matches()) {
      throw new AssertionError(
          key + " needs a description, 'Default ...' and a reason to change it: " + text);
    }
    return new DocumentedSetting(
        key,
        plain(parts.group(1)),
        plain(parts.group(3)),
        !parts.group(2).isEmpty(),
        plain(parts.group(4)),
        component);
  }

  private static String comment(Class<?> type, String source) {
    int end = source.indexOf("public record " + type.getSimpleName());
    return source
        .substring(source.lastIndexOf("/**", end), end)
        .replaceAll("\\s*\\*/\\s*$", "")
        .replaceAll("\\s*\\n \\* ?\\s*", " ");
  }

  private static String param(String comment, String name) {
    String begin = "@param " + name + " ";
    int at = comment.indexOf(begin);
    if (at < 0) {
      return "";
    }
    int next = comment.indexOf("@param ", at + 1);
    return comment.substring(at + begin.length(), next < 0 ? comment.length() : next).strip();
  }

  private static String plain(String text) {
    return text.replaceAll("\\{@code ([^}]*)}", "`$1`");
  }

  private static String dashed(String name) {
    return name.replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT);
  }
}
