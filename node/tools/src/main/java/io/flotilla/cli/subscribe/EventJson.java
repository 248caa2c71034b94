package io.flotilla.cli.subscribe;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.common.base.Utf8;
import io.flotilla.cli.output.Json;
import io.flotilla.cli.publish.JsonBytes;
import io.flotilla.client.Header;
import io.flotilla.client.ReceivedEvent;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Writes an event as one line of JSON that {@code publish --format ndjson} accepts unchanged.
 * Stateless.
 */
public final class EventJson {

  /**
   * An event. Bytes that are not UTF-8 come as key_base64, value_base64 and headers_base64 instead.
   * If grouping the headers by name changes their order, header_order lists their names in the
   * original order.
   */
  public record Fields(
      String topic,
      int partition,
      long offset,
      Instant timestamp,
      Instant appendTime,
      @Nullable String key,
      @Nullable Object value,
      Map<String, String> headers) {}

  private EventJson() {}

  static String line(ReceivedEvent event) {
    StringWriter text = new StringWriter();
    try (JsonGenerator json = Json.FACTORY.createGenerator(text)) {
      json.writeStartObject();
      json.writeStringField("topic", event.topic());
      json.writeNumberField("partition", event.partition());
      json.writeNumberField("offset", event.offset());
      json.writeStringField("timestamp", Json.time(event.timestamp()));
      json.writeStringField("append_time", Json.time(event.appendTime()));
      text(json, "key", event.key());
      value(json, event.value());
      headers(json, event.headers());
      json.writeEndObject();
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return text.toString();
  }

  private static void value(JsonGenerator json, byte @Nullable [] value) throws IOException {
    if (value != null && isCompactJson(value)) {
      json.writeFieldName("value");
      json.writeRawValue(new String(value, StandardCharsets.UTF_8));
    } else {
      text(json, "value", value);
    }
  }

  private static void text(JsonGenerator json, String field, byte @Nullable [] bytes)
      throws IOException {
    if (bytes == null) {
      json.writeNullField(field);
    } else if (Utf8.isWellFormed(bytes)) {
      json.writeStringField(field, new String(bytes, StandardCharsets.UTF_8));
    } else {
      json.writeStringField(field + "_base64", Base64.getEncoder().encodeToString(bytes));
    }
  }

  private static void headers(JsonGenerator json, List<Header> headers) throws IOException {
    Map<String, List<Header>> texts = new LinkedHashMap<>();
    Map<String, List<Header>> binary = new LinkedHashMap<>();
    for (Header header : headers) {
      texts.computeIfAbsent(header.key(), name -> new ArrayList<>()).add(header);
    }
    texts.forEach(
        (name, values) -> {
          if (values.stream().anyMatch(value -> !Utf8.isWellFormed(value.value()))) {
            binary.put(name, values);
          }
        });
    texts.keySet().removeAll(binary.keySet());
    headers(json, "headers", texts, Header::valueText);
    if (!binary.isEmpty()) {
      Base64.Encoder base64 = Base64.getEncoder();
      headers(json, "headers_base64", binary, header -> base64.encodeToString(header.value()));
    }
    List<Header> written = new ArrayList<>();
    texts.values().forEach(written::addAll);
    binary.values().forEach(written::addAll);
    if (!written.equals(headers)) {
      json.writeArrayFieldStart("header_order");
      for (Header header : headers) {
        json.writeString(header.key());
      }
      json.writeEndArray();
    }
  }

  private static void headers(
      JsonGenerator json,
      String field,
      Map<String, List<Header>> byName,
      Function<Header, String> shown)
      throws IOException {
    json.writeObjectFieldStart(field);
    for (Map.Entry<String, List<Header>> entry : byName.entrySet()) {
      json.writeFieldName(entry.getKey());
      if (entry.getValue().size() == 1) {
        json.writeString(shown.apply(entry.getValue().get(0)));
      } else {
        json.writeStartArray();
        for (Header value : entry.getValue()) {
          json.writeString(shown.apply(value));
        }
        json.writeEndArray();
      }
    }
    json.writeEndObject();
  }

  /**
   * Whether the bytes are a JSON object or array exactly as {@code publish --format ndjson} would
   * store it. Such bytes can be shown as JSON and published again unchanged.
   */
  private static boolean isCompactJson(byte[] bytes) {
    if (bytes.length < 2 || (bytes[0] != '{' && bytes[0] != '[')) {
      return false;
    }
    try (JsonParser parser = Json.FACTORY.createParser(bytes)) {
      JsonToken first = parser.nextToken();
      return first != null
          && first.isStructStart()
          && Arrays.equals(JsonBytes.compact(parser), bytes)
          && parser.nextToken() == null;
    } catch (IOException notJson) {
      return false;
    }
  }
}
