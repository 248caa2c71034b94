package io.flotilla.node.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.proto.v1.AccessServiceGrpc;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.AlterUserRequest;
import io.flotilla.proto.v1.CreateTopicRequest;
import io.flotilla.proto.v1.DeleteTopicsRequest;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests that a user can neither hide a change from the audit log, nor fill the log cheaply. */
class AuditedChangesTest {

  private static final Logger AUDIT = (Logger) LoggerFactory.getLogger("flotilla.audit");

  @TempDir static Path folder;
  private static SecuredNodes nodes;
  private static FlotillaClient root;
  private static AdminServiceGrpc.AdminServiceBlockingStub topics;
  private static AccessServiceGrpc.AccessServiceBlockingStub users;

  private final ListAppender<ILoggingEvent> log = new ListAppender<>();

  @BeforeAll
  static void start() throws Exception {
    nodes = SecuredNodes.of(1, folder);
    root = nodes.admin();
    String mallory = root.access().createUser("mallory", List.of("admin"), List.of());
    topics = SecuredNodes.with(mallory, AdminServiceGrpc.newBlockingStub(nodes.channel(1)));
    users = SecuredNodes.with(mallory, AccessServiceGrpc.newBlockingStub(nodes.channel(1)));
  }

  @AfterAll
  static void stop() {
    root.close();
    nodes.close();
  }

  @BeforeEach
  void listen() {
    log.start();
    AUDIT.setLevel(Level.INFO);
    AUDIT.setAdditive(false);
    AUDIT.addAppender(log);
  }

  @AfterEach
  void leave() {
    AUDIT.detachAppender(log);
    AUDIT.setAdditive(true);
    AUDIT.setLevel(null);
  }

  @Test
  void eachTopicOfABatchHasItsOwnLineAndResult() {
    root.admin().createTopic(NewTopic.of("evidence", 1));
    DeleteTopicsRequest.Builder padded = DeleteTopicsRequest.newBuilder();
    for (int i = 0; i < 10; i++) {
      padded.addTopicsBuilder().setTopic(i + "x".repeat(190));
    }
    padded.addTopicsBuilder().setTopic("evidence");

    topics.deleteTopics(padded.build());

    assertThat(lines("DeleteTopics"))
        .hasSize(11)
        .filteredOn(line -> line.contains("\"result\":\"OK\""))
        .singleElement()
        .asString()
        .contains("evidence");
  }

  @Test
  void aChangeThatFailsIsLoggedInFull() {
    AlterUserRequest padded = padded("missing", 100).setLocked(true).build();
    assertThatThrownBy(() -> users.alterUser(padded)).hasMessageContaining("there is no user");
    assertThat(lines("AlterUser")).last().asString().contains("locked: true", "there is no user");
  }

  @Test
  void aChangeThatIsTooLongToBeLoggedIsNotMade() {
    root.access().createUser("victim", List.of(), List.of());
    AlterUserRequest.Builder padded = padded("victim", 0).addAddRoles("admin");
    padded.addRemoveRulesBuilder().setName("\1".repeat(800_000)); // Escaped, each is 4 characters.

    assertThatThrownBy(() -> users.alterUser(padded.build())).hasMessageContaining("too long");
    assertThat(root.access().listUsers())
        .filteredOn(user -> user.name().equals("victim"))
        .singleElement()
        .satisfies(user -> assertThat(user.roles()).isEmpty());
  }

  @Test
  void unknownFieldsAreNotLogged() {
    var junk =
        UnknownFieldSet.Field.newBuilder()
            .addLengthDelimited(ByteString.copyFrom(new byte[100_000]));
    topics.createTopic(
        CreateTopicRequest.newBuilder()
            .setTopic("plain")
            .setUnknownFields(UnknownFieldSet.newBuilder().addField(999, junk.build()).build())
            .build());
    assertThat(lines("CreateTopic")).singleElement().asString().contains("plain");
  }

  private static AlterUserRequest.Builder padded(String user, int rules) {
    AlterUserRequest.Builder request = AlterUserRequest.newBuilder().setName(user);
    for (int i = 0; i < rules; i++) {
      request.addRemoveRulesBuilder().setName(i + "x".repeat(100));
    }
    return request;
  }

  private List<String> lines(String method) {
    synchronized (log) { // The appender uses the same lock.
      return log.list.stream()
          .map(ILoggingEvent::getFormattedMessage)
          .filter(line -> line.contains("\"user\":\"mallory\""))
          .filter(line -> line.contains("\"method\":\"" + method + "\""))
          .toList();
    }
  }
}
