package io.flotilla.nodes.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Streams;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.CompactArrayOf;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Writes requests from JSON and reads responses into maps, by Kafka's schemas. Stateless. */
final class SchemaCodec {
  /** For numbers that a request leaves out. Other fields are null, or else empty or zero. */
  private static final Map<String, Integer> DEFAULTS =
      Map.of(
          "acks|replica_id|producer_(id|epoch)|log_start_offset|retention_time_ms", -1,
          "(current_leader|committed_leader|last_fetched|session|.*member)_epoch", -1,
          "endpoint_type|replication_factor", 1,
          ".*timeout_ms|.*max_bytes|response_partition_limit", 30_000);

  /** The first of these fields that an element of an array has identifies it. */
  private static final List<String> IDENTITIES =
      List.of(
          "name",
          "topic",
          "resource_name",
          "group_id",
          "key",
          "api_key",
          "partition_index",
          "partition",
          "index",
          "partition_id");

  private SchemaCodec() {}

  static void write(Type type, String field, JsonNode value, ByteBuffer out) {
    if (type instanceof TaggedFields) {
      out.put((byte) 0);
    } else if (value.isMissingNode() && type.isNullable()) {
      type.write(out, null);
    } else if (type instanceof Schema schema) {
      if (type.isNullable()) {
        out.put((byte) 1);
      }
      for (BoundField each : schema.fields()) {
        write(each.def.type, each.def.name, value.path(each.def.name), out);
      }
    } else if (type.isArray()) {
      if (type instanceof CompactArrayOf) {
        out.put((byte) (value.size() + 1));
      } else {
        out.putInt(value.size());
      }
      value.forEach(each -> write(type.arrayElementType().orElseThrow(), field, each, out));
    } else {
      type.write(out, plain(type.toString().replaceAll("COMPACT_|NULLABLE_", ""), field, value));
    }
  }

  private static Object plain(String type, String field, JsonNode value) {
    long number = value.asLong(defaultOf(field));
    return switch (type) {
      case "BOOLEAN" -> value.asBoolean();
      case "INT8" -> Byte.valueOf((byte) number);
      case "INT16" -> Short.valueOf((short) number);
      case "INT32" -> Integer.valueOf((int) number);
      case "INT64" -> Long.valueOf(number);
      case "FLOAT64" -> Double.valueOf(value.asDouble());
      case "STRING" -> value.asString();
      case "UUID" -> value.isMissingNode() ? Uuid.ZERO_UUID : Uuid.fromString(value.asString());
      case "RECORDS" -> records(value);
      case "BYTES" ->
          value.isObject()
              ? ConsumerProtocol.serializeSubscription(
                  new Subscription(List.of(value.at("/topics/0").asString())))
              : UTF_8.encode(value.asString());
      default -> throw new IllegalArgumentException(field + " has the type " + type);
    };
  }

  private static int defaultOf(String field) {
    return DEFAULTS.entrySet().stream()
        .filter(one -> field.matches(one.getKey()))
        .mapToInt(Map.Entry::getValue)
        .sum();
  }

  private static MemoryRecords records(JsonNode batch) {
    String key = batch.has("keyless") ? null : "key";
    String value = "v".repeat(batch.path("bytes").asInt(3));
    boolean numbered = batch.has("producer");
    MemoryRecords records =
        MemoryRecords.withIdempotentRecords(
            Compression.of(batch.path("codec").asString("none")).build(),
            batch.path("producer").asLong(-1),
            (short) batch.path("epoch").asInt(numbered ? 0 : -1),
            batch.path("sequence").asInt(numbered ? 0 : -1),
            Streams.stream(batch.path("times"))
                .map(time -> Records.record(time.asLong(), key, value))
                .toArray(SimpleRecord[]::new));
    if (batch.has("transactional")) {
      return Records.sealed(records.buffer().putShort(21, (short) 0x10));
    }
    if (batch.has("damaged")) {
      records.buffer().put(records.sizeInBytes() - 2, (byte) '!');
    }
    return records;
  }

  /** A struct, or an array of them, becomes a map. All else becomes text. */
  static Object tree(String field, @Nullable Object value) {
    Map<String, Object> tree = new TreeMap<>();
    switch (value) {
      case Struct struct -> {
        for (BoundField each : struct.schema().fields()) {
          tree.put(each.def.name, tree(each.def.name, struct.get(each)));
        }
      }
      case Map<?, ?> tagged -> {
        tagged.forEach((tag, each) -> tree.put("" + tag, tree(field, each)));
      }
      case Object[] array -> {
        for (Object each : array) {
          Object element = tree(field, each);
          String name = element instanceof Map<?, ?> fields ? identity(fields) : "";
          while (tree.containsKey("[" + name + "]")) {
            name += "+";
          }
          tree.put("[" + name + "]", element);
        }
      }
      case MemoryRecords records -> {
        records.batches().forEach(batch -> tree.put("[" + batch.baseOffset() + "]", tree(batch)));
      }
      case ByteBuffer bytes -> {
        return HexFormat.of().formatHex(Utils.toArray(bytes));
      }
      case Short code when field.endsWith("error_code") -> {
        return Errors.forCode(code).name();
      }
      case null, default -> {
        return String.valueOf(value);
      }
    }
    return tree;
  }

  private static Map<String, String> tree(RecordBatch batch) {
    batch.ensureValid();
    return Map.of(
        "codec", batch.compressionType().name,
        "leader_epoch", "" + batch.partitionLeaderEpoch(),
        "producer_id", "" + batch.producerId(),
        "sequence", batch.producerEpoch() + "/" + batch.baseSequence(),
        "time", batch.timestampType() + " " + batch.maxTimestamp(),
        "records", Streams.stream(batch).map(Object::toString).toList().toString());
  }

  private static String identity(Map<?, ?> fields) {
    return IDENTITIES.stream()
        .filter(fields::containsKey)
        .findFirst()
        .map(name -> "" + fields.get(name))
        .orElse("");
  }
}
