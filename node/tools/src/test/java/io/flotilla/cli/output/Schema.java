package io.flotilla.cli.output;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Internal;
import com.google.protobuf.Message;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Derives the JSON Schema of a command's output from its record, so that it cannot differ from what
 * {@link Json} writes. Stateless.
 */
public final class Schema {

  private Schema() {}

  /** The schema of one record, or of a list of records. */
  public static Map<String, Object> of(Type output) {
    Map<String, Object> schema = new LinkedHashMap<>();
    schema.put("$schema", "https://json-schema.org/draft/2020-12/schema");
    schema.putAll(any(output));
    return schema;
  }

  private static Map<String, Object> arrayOf(Map<String, Object> element) {
    Map<String, Object> schema = new LinkedHashMap<>();
    schema.put("type", "array");
    schema.put("items", element);
    return schema;
  }

  private static Map<String, Object> any(Type type) {
    if (type instanceof ParameterizedType generic) {
      Type last = generic.getActualTypeArguments()[generic.getActualTypeArguments().length - 1];
      return generic.getRawType() == List.class ? arrayOf(any(last)) : Map.of("type", "object");
    }
    if (type instanceof Class<?> plain && plain.isRecord()) {
      return record(plain);
    }
    if (type instanceof Class<?> plain && Message.class.isAssignableFrom(plain)) {
      return message(
          Internal.getDefaultInstance(plain.asSubclass(Message.class)).getDescriptorForType());
    }
    return scalar(type);
  }

  private static Map<String, Object> message(Descriptor type) {
    Map<String, Object> properties = new LinkedHashMap<>();
    for (FieldDescriptor field : type.getFields()) {
      Map<String, Object> one =
          switch (field.getJavaType()) {
            case MESSAGE -> message(field.getMessageType());
            case INT, LONG -> scalar(Json.isTime(field) ? Instant.class : long.class);
            case BOOLEAN -> scalar(boolean.class);
            case DOUBLE -> scalar(double.class);
            case STRING, ENUM -> scalar(String.class);
            case FLOAT, BYTE_STRING -> throw new AssertionError("no JSON form for " + field);
          };
      boolean optional = field.hasPresence() || Json.isTime(field);
      properties.put(
          Json.fieldName(field), property(field.isRepeated() ? arrayOf(one) : one, optional));
    }
    return object(properties);
  }

  private static Map<String, Object> scalar(Type type) {
    if (type == int.class || type == long.class || type == Integer.class || type == Long.class) {
      return Map.of("type", "integer");
    }
    if (type == boolean.class) {
      return Map.of("type", "boolean");
    }
    if (type == double.class || type == Double.class) {
      return Map.of("type", "number");
    }
    Map<String, Object> schema = new LinkedHashMap<>();
    if (type == Instant.class) {
      schema.put("type", "string");
      schema.put("format", "date-time");
    } else if (type == String.class) {
      schema.put("type", "string");
    }
    return schema;
  }

  private static Map<String, Object> record(Class<?> type) {
    Map<String, Object> properties = new LinkedHashMap<>();
    for (RecordComponent component : type.getRecordComponents()) {
      boolean optional = component.getAnnotatedType().isAnnotationPresent(Nullable.class);
      properties.put(
          Json.fieldName(component.getName()), property(any(component.getGenericType()), optional));
    }
    return object(properties);
  }

  private static Map<String, Object> object(Map<String, Object> properties) {
    Map<String, Object> schema = new LinkedHashMap<>();

    schema.put("type", "object");
    schema.put("properties", properties);
    schema.put("required", properties.keySet().stream().toList());
    return schema;
  }

  private static Map<String, Object> property(Map<String, Object> schema, boolean optional) {
    Map<String, Object> property = new LinkedHashMap<>(schema);
    if (optional) {
      property.computeIfPresent("type", (key, type) -> List.of(type, "null"));
    }
    return property;
  }
}
