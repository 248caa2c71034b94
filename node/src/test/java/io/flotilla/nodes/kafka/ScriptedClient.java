package io.flotilla.nodes.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Maps;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.ResponseHeader;
import tools.jackson.core.json.JsonReadFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** Sends the steps of {@code kafka/requests.txt} to one broker. Not thread-safe. */
final class ScriptedClient implements AutoCloseable {
  private static final JsonMapper JSON =
      JsonMapper.builder()
          .enable(
              JsonReadFeature.ALLOW_UNQUOTED_PROPERTY_NAMES, JsonReadFeature.ALLOW_SINGLE_QUOTES)
          .build();

  private final int port;
  private final Map<String, String> kept = new HashMap<>();
  private RawClient connection;

  ScriptedClient(int port) throws IOException {
    this.port = port;
    connection = new RawClient(port);
  }

  /** The response as a tree. Ids that were kept appear as their variables. */
  Object send(ApiKeys api, short version, String json) throws IOException {
    for (var variable : kept.entrySet()) {
      json = json.replace(variable.getKey(), variable.getValue());
    }
    JsonNode request = JSON.readTree(json);
    if (version >= 13 && (api == ApiKeys.FETCH || api == ApiKeys.PRODUCE)) {
      for (JsonNode topic : request.path(api == ApiKeys.FETCH ? "topics" : "topic_data")) {
        ((ObjectNode) topic)
            .put("topic_id", idOf(topic.path("topic").asString(topic.path("name").asString())));
      }
    }
    Pattern until = Pattern.compile(request.path("_until").asString());
    Object response = call(api, version, request);
    if (!until.matcher(response.toString()).find()) {
      response =
          await(api + " " + json)
              .pollInSameThread()
              .pollInterval(Duration.ofMillis(20))
              .atMost(Duration.ofMinutes(1))
              .until(
                  () -> call(api, version, request), last -> until.matcher(last.toString()).find());
    }
    for (JsonNode field : request.path("_keep")) {
      Matcher found =
          Pattern.compile("\\b" + field.asString() + "=([^,}]+)").matcher(response.toString());
      assertThat(found.find()).as("%s in %s", field, response).isTrue();
      kept.put("$" + field.asString(), found.group(1));
    }
    return withVariables(response);
  }

  private String idOf(String topic) throws IOException {
    Uuid id = Records.topicId(connection, topic);
    return (id.equals(Uuid.ZERO_UUID) ? new Uuid(7, 7) : id).toString();
  }

  private Object withVariables(Object tree) {
    if (tree instanceof Map<?, ?> fields) {
      return Maps.newHashMap(Maps.transformValues(fields, this::withVariables));
    }
    return Stream.of("$member_id", "$topic_id")
        .filter(name -> tree.equals(kept.get(name)))
        .findFirst()
        .orElse(tree.toString());
  }

  private Object call(ApiKeys api, short version, JsonNode request) throws IOException {
    RequestHeader header = new RequestHeader(api, version, "script", 7);
    ByteBuffer out = ByteBuffer.allocate(16 << 10).putInt(0);
    out.put(MessageUtil.toByteBufferAccessor(header.data(), header.headerVersion()).buffer());
    SchemaCodec.write(api.messageType.requestSchemas()[version], "", request, out);
    connection.write(
        Arrays.copyOf(out.putInt(0, out.position() - Integer.BYTES).array(), out.position()));
    ByteBuffer frame;
    try {
      frame = connection.frame();
    } catch (EOFException | SocketException closed) {
      reconnect();
      return "closed";
    }
    assertThat(ResponseHeader.parse(frame, api.responseHeaderVersion(version)).correlationId())
        .isEqualTo(7);
    Object response = SchemaCodec.tree("", api.messageType.responseSchemas()[version].read(frame));
    assertThat(frame.remaining()).as("bytes after the response to %s", header).isZero();
    if (api.name.startsWith("Sasl")) {
      reconnect(); // A failed login may close the connection.
    }
    return response;
  }

  private void reconnect() throws IOException {
    connection.close();
    connection = new RawClient(port);
  }

  @Override
  public void close() throws IOException {
    connection.close();
  }
}
