package io.flotilla.search;

import io.flotilla.client.ReceivedEvent;
import java.math.BigDecimal;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonPointer;
import tools.jackson.databind.JsonNode;

/**
 * A search condition on events, as it is typed in the command line and in the console. An event
 * that lacks the field never matches, whatever the operator. Immutable.
 */
public final class Condition {

  public static final String FORMS =
      "FIELD=TEXT, FIELD!=TEXT, FIELD~TEXT (contains), FIELD<NUMBER or FIELD>NUMBER. FIELD is key,"
          + " value, or a path into a JSON value, such as .customer.id or .items[0].name."
          + " JSON numbers are compared by value."
          + " Events without the field do not match. A TEXT alone, or ~TEXT, matches anywhere in"
          + " the key, the value or a header.";

  private static final Pattern FORM =
      Pattern.compile("(key|value|(?:\\.[^.=!~<>\\[\\]\\s]+|\\[\\d{1,9}])+)(!=|=|~|<|>)(.*)");

  /** Matches text that looks like a field with an operator, to reject a mistyped condition. */
  private static final Pattern MISTAKEN = Pattern.compile("[\\w.\\[\\] -]+(?:!=|=|~|<|>).*");

  private static final Pattern STEP = Pattern.compile("\\.([^.\\[\\]]+)|\\[(\\d+)]");
  private static final String ANYWHERE = "";

  /** The limit for a condition and for a number. Searching and parsing take quadratic time. */
  private static final int CHARS_MAX = 1_000;

  private final String field;
  private final @Nullable JsonPointer path;
  private final String operator;
  private final String operand;
  private final @Nullable BigDecimal number;

  private Condition(String field, String operator, String operand) {
    this.field = field;
    this.path = field.startsWith(".") || field.startsWith("[") ? pointer(field) : null;
    this.operator = operator;
    this.operand = operand;
    this.number = number(operand);
  }

  /** Throws IllegalArgumentException for an invalid condition. */
  public static Condition parse(String text) {
    if (text.length() > CHARS_MAX) {
      throw new IllegalArgumentException(
          "a condition may have at most " + CHARS_MAX + " characters");
    }
    Matcher matcher = FORM.matcher(text);
    if (!matcher.matches()) {
      if (text.isEmpty() || MISTAKEN.matcher(text).matches()) {
        throw new IllegalArgumentException(
            "\"%s\" is none of %s To search for this text itself: ~%s"
                .formatted(text, FORMS, text));
      }
      return new Condition(ANYWHERE, "~", text.startsWith("~") ? text.substring(1) : text);
    }
    Condition condition = new Condition(matcher.group(1), matcher.group(2), matcher.group(3));
    boolean compares = condition.operator.equals("<") || condition.operator.equals(">");
    if (compares && condition.number == null) {
      throw new IllegalArgumentException(
          "\"" + text + "\": " + condition.operator + " needs a number after it");
    }
    return condition;
  }

  boolean hasPath() {
    return path != null;
  }

  private static JsonPointer pointer(String path) {
    StringBuilder pointer = new StringBuilder();
    Matcher step = STEP.matcher(path);
    while (step.find()) {
      String name = step.group(1) == null ? step.group(2) : step.group(1);
      pointer.append('/').append(name.replace("~", "~0").replace("/", "~1"));
    }
    return JsonPointer.compile(pointer.toString());
  }

  /**
   * Whether the event matches.
   *
   * @param json the event's value, parsed on demand; a missing node if it is not JSON
   */
  boolean holds(ReceivedEvent event, Supplier<JsonNode> json) {
    if (field.equals(ANYWHERE)) {
      return contains(event.valueText())
          || contains(event.keyText())
          || event.headers().stream()
              .anyMatch(header -> contains(header.key()) || contains(header.valueText()));
    }
    String found = found(event, json);
    if (found == null) {
      return false;
    }
    return switch (operator) {
      case "=" -> isEqual(found, json);
      case "!=" -> !isEqual(found, json);
      case "~" -> found.contains(operand);
      default -> compares(number(found));
    };
  }

  /** JSON numbers are compared by value: 10.10 equals 10.1. Everything else is compared as text. */
  private boolean isEqual(String found, Supplier<JsonNode> json) {
    JsonNode node = path == null ? null : json.get().at(path);
    return (number != null && node != null && node.isNumber())
        ? node.decimalValue().compareTo(number) == 0
        : found.equals(operand);
  }

  private boolean contains(@Nullable String text) {
    return text != null && text.contains(operand);
  }

  private @Nullable String found(ReceivedEvent event, Supplier<JsonNode> json) {
    if (path == null) {
      return field.equals("key") ? event.keyText() : event.valueText();
    }
    JsonNode node = json.get().at(path);
    if (node.isMissingNode()) {
      return null;
    }
    return node.isContainer() ? EventFilter.JSON.writeValueAsString(node) : node.asString("null");
  }

  private boolean compares(@Nullable BigDecimal found) {
    if (found == null || number == null) {
      return false;
    }
    int order = found.compareTo(number);
    return operator.equals("<") ? order < 0 : order > 0;
  }

  private static @Nullable BigDecimal number(String text) {
    try {
      return text.length() > CHARS_MAX ? null : new BigDecimal(text);
    } catch (NumberFormatException none) {
      return null;
    }
  }
}
