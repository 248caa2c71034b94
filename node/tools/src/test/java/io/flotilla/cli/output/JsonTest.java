package io.flotilla.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.TypeToken;
import io.flotilla.proto.v1.Restore;
import io.flotilla.proto.v1.RestoreState;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

final class JsonTest {

  private record Inner(boolean upToDate) {}

  private record Outer(
      @Nullable String name,
      long logStart,
      Instant created,
      List<Inner> inner,
      Map<String, String> facts) {}

  private static final Outer SAMPLE =
      new Outer(
          null,
          Long.MAX_VALUE,
          Instant.ofEpochMilli(0),
          List.of(new Inner(true)),
          Map.of("a", "b"));

  @Test
  void aRecordIsOneLineInSnakeCaseWithTimesInUtc() {
    assertThat(Json.line(SAMPLE))
        .isEqualTo(
            "{\"name\":null,\"log_start\":9223372036854775807,"
                + "\"created\":\"1970-01-01T00:00:00.000Z\","
                + "\"inner\":[{\"up_to_date\":true}],\"facts\":{\"a\":\"b\"}}");
  }

  @Test
  void prettyIsTheSameJson() throws Exception {
    JsonMapper mapper = JsonMapper.shared();
    assertThat(Json.pretty(SAMPLE).lines()).hasSizeGreaterThan(5);
    assertThat(mapper.readTree(Json.pretty(SAMPLE))).isEqualTo(mapper.readTree(Json.line(SAMPLE)));
  }

  @Test
  void theSchemaHasExactlyTheFieldsOfTheJson() throws Exception {
    JsonMapper mapper = JsonMapper.shared();
    JsonNode schema =
        mapper.readTree(Json.line(Schema.of(new TypeToken<List<Outer>>() {}.getType())));
    assertThat(schema.get("type").asString()).isEqualTo("array");
    JsonNode record = schema.get("items");
    List<String> fields = List.of("name", "log_start", "created", "inner", "facts");
    assertThat(record.get("properties").propertyNames()).containsExactlyElementsOf(fields);
    assertThat(record.get("required").toString()).isEqualTo(mapper.writeValueAsString(fields));
    assertThat(record.get("properties").get("name").get("type").toString())
        .isEqualTo("[\"string\",\"null\"]");
    assertThat(record.get("properties").get("created").get("format").asString())
        .isEqualTo("date-time");
    assertThat(record.at("/properties/inner/items/properties/up_to_date/type").asString())
        .isEqualTo("boolean");
  }

  @Test
  void aMessageHasAllItsFieldsWithReadableTimesAndEnums() {
    var restore =
        Restore.newBuilder()
            .setState(RestoreState.RESTORE_STATE_DONE)
            .setStartedUnixMs(1_000)
            .addGaps("a");
    assertThat(Json.line(restore.build()).replace('"', '\''))
        .contains("'state':'done'", "'started_time':'1970-01-01T00:00:01.000Z'", "'gaps':['a']")
        .contains("'point':null", "'reached_time':null", "'bytes':0");
    assertThat(Json.line(restore.setStateValue(99).build())).contains("\"state\":\"unknown\"");
  }
}
