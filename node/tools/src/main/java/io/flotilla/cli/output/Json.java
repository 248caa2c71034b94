package io.flotilla.cli.output;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.util.DefaultIndenter;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.google.common.base.CaseFormat;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Writes records as JSON: a component becomes a field in snake case, an absent value {@code null},
 * a time RFC 3339 in UTC. Messages of the protocol are written likewise. It uses reflection instead
 * of a data-binding library, because every loaded class adds to the startup time. Stateless.
 */
public final class Json {

  public static final JsonFactory FACTORY = new JsonFactory();

  private static final DateTimeFormatter RFC_3339 =
      new DateTimeFormatterBuilder().appendInstant(3).toFormatter();

  private Json() {}

  /** Multi-line JSON, for {@code -o json}. */
  public static String pretty(Object value) {
    DefaultIndenter indent = new DefaultIndenter("  ", "\n");
    DefaultPrettyPrinter printer = new DefaultPrettyPrinter();
    printer.indentObjectsWith(indent);
    printer.indentArraysWith(indent);
    return write(value, printer);
  }

  /** Single-line JSON, for {@code -o ndjson}. */
  public static String line(Object value) {
    return write(value, null);
  }

  /** RFC 3339, UTC, milliseconds. */
  public static String time(Instant instant) {
    return RFC_3339.format(instant.atOffset(ZoneOffset.UTC));
  }

  private static String write(Object value, @Nullable DefaultPrettyPrinter printer) {
    StringWriter text = new StringWriter();
    try (JsonGenerator generator = FACTORY.createGenerator(text)) {
      if (printer != null) {
        generator.setPrettyPrinter(printer);
      }
      writeValue(generator, value);
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return text.toString();
  }

  private static void writeValue(JsonGenerator generator, @Nullable Object value)
      throws IOException {
    if (value == null) {
      generator.writeNull();
    } else if (value instanceof String text) {
      generator.writeString(text);
    } else if (value instanceof Integer || value instanceof Long) {
      generator.writeNumber(((Number) value).longValue());
    } else if (value instanceof Double number) {
      generator.writeNumber(number);
    } else if (value instanceof Boolean truth) {
      generator.writeBoolean(truth);
    } else if (value instanceof Instant instant) {
      generator.writeString(time(instant));
    } else if (value instanceof List<?> list) {
      generator.writeStartArray();
      for (Object each : list) {
        writeValue(generator, each);
      }
      generator.writeEndArray();
    } else if (value instanceof Map<?, ?> map) {
      generator.writeStartObject();
      for (Map.Entry<?, ?> entry : map.entrySet()) {
        generator.writeFieldName(String.valueOf(entry.getKey()));
        writeValue(generator, entry.getValue());
      }
      generator.writeEndObject();
    } else if (value instanceof Record record) {
      writeRecord(generator, record);
    } else if (value instanceof Message message) {
      writeMessage(generator, message);
    } else if (value instanceof EnumValueDescriptor constant) {
      String type =
          CaseFormat.UPPER_CAMEL.to(CaseFormat.UPPER_UNDERSCORE, constant.getType().getName());
      String word =
          constant.getIndex() > 0 ? constant.getName().replace(type + "_", "") : "unknown";
      generator.writeString(word.toLowerCase(Locale.ROOT));
    } else {
      throw new IllegalArgumentException("no JSON form for " + value.getClass());
    }
  }

  private static void writeRecord(JsonGenerator generator, Record record) throws IOException {
    generator.writeStartObject();
    for (RecordComponent component : record.getClass().getRecordComponents()) {
      generator.writeFieldName(fieldName(component.getName()));
      writeValue(generator, valueOf(record, component));
    }
    generator.writeEndObject();
  }

  private static void writeMessage(JsonGenerator generator, Message message) throws IOException {
    generator.writeStartObject();
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      generator.writeFieldName(fieldName(field));
      Object value = message.getField(field);
      if ((field.hasPresence() || isTime(field)) && !message.hasField(field)) {
        generator.writeNull();
      } else {
        writeValue(generator, isTime(field) ? Instant.ofEpochMilli((Long) value) : value);
      }
    }
    generator.writeEndObject();
  }

  static boolean isTime(FieldDescriptor field) {
    return field.getName().endsWith("_unix_ms");
  }

  private static @Nullable Object valueOf(Record record, RecordComponent component) {
    try {
      Method accessor = component.getAccessor();
      accessor.setAccessible(true); // The records of commands are private to their packages.
      return accessor.invoke(record);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot read " + component, e);
    }
  }

  /** {@code logStart} becomes {@code log_start}. */
  static String fieldName(String component) {
    return CaseFormat.LOWER_CAMEL.to(CaseFormat.LOWER_UNDERSCORE, component);
  }

  /** {@code started_unix_ms} becomes {@code started_time}. */
  static String fieldName(FieldDescriptor field) {
    return field.getName().replace("_unix_ms", "_time");
  }
}
