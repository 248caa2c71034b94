package io.flotilla.node.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.Message;
import io.flotilla.client.AccessRule;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import io.flotilla.proto.types.v1.StartFrom;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.AlterTopicRequest;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.CreateTopicRequest;
import io.flotilla.proto.v1.DeleteGroupRequest;
import io.flotilla.proto.v1.DeleteTopicsRequest;
import io.flotilla.proto.v1.DescribeGroupRequest;
import io.flotilla.proto.v1.GroupAdminServiceGrpc;
import io.flotilla.proto.v1.GroupConsumerServiceGrpc;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests users who have logged in, and who send what no well-behaved client would. */
class HostileUserTest {

  private static final Duration SOON = Duration.ofSeconds(60);
  private static final byte[] NO_MESSAGE = {(byte) 0xff};

  @TempDir static Path folder;
  private static SecuredNodes nodes;
  private static FlotillaClient root;
  private static String powerful;

  @BeforeAll
  static void start() throws Exception {
    nodes = SecuredNodes.of(1, folder);
    root = nodes.admin();
    root.admin().createTopic(NewTopic.of("payroll", 1));
    powerful = root.access().createUser("mallory", List.of("admin"), List.of());
  }

  @AfterAll
  static void stop() {
    root.close();
    nodes.close();
  }

  @Test
  void aRequestThatIsFollowedByGarbageChangesNothing() {
    for (int i = 0; i < 20; i++) {
      RawCall call = new RawCall(AdminServiceGrpc.getCreateTopicMethod());
      call.send(CreateTopicRequest.newBuilder().setTopic("unaudited-" + i).build());
      call.grpc.sendMessage(new ByteArrayInputStream(NO_MESSAGE));
      call.grpc.halfClose();
      assertThat(call.end).succeedsWithin(SOON).matches(status -> !status.isOk());
    }

    root.admin().createTopic(NewTopic.of("later", 1));
    assertThat(root.admin().listTopics("unaudited-")).isEmpty();
  }

  @Test
  void aMemberThatSendsGarbageLosesItsPartitions() {
    RawCall member = join("garbled");
    member.grpc.request(Integer.MAX_VALUE);
    member.grpc.sendMessage(new ByteArrayInputStream(NO_MESSAGE));

    assertThat(member.end).succeedsWithin(SOON).asString().contains("not a message");
    await().atMost(SOON).until(() -> root.admin().describeGroup("garbled").members().isEmpty());
  }

  @Test
  void aMemberThatReadsNoResponsesIsNotReadEither() throws InterruptedException {
    ConsumeRequest.Builder foreign = ConsumeRequest.newBuilder();
    for (int i = 0; i < 100; i++) {
      foreign.getAckBuilder().addProcessedBuilder().setTopic("x".repeat(200));
    }
    int fortyMegabytes = 2_000;
    RawCall member = join("flooded");

    int sent = 0;
    while (sent < fortyMegabytes && member.becomesReady()) {
      member.send(foreign.build());
      sent++;
    }
    assertThat(sent).as("requests that the node has taken").isLessThan(fortyMegabytes);

    int all = sent;
    member.grpc.request(Integer.MAX_VALUE);
    await().atMost(SOON).until(() -> member.responses.get() >= all);
    member.grpc.cancel("done", null);
  }

  @Test
  void aGroupRevealsNoTopicThatTheCallerMayNotSee() {
    RawCall member = join("shared");
    SecuredNodes.with(powerful, AdminServiceGrpc.newBlockingStub(nodes.channel(1)))
        .alterTopic(AlterTopicRequest.newBuilder().setTopic("payroll").setPartitions(2).build());
    var groups = GroupAdminServiceGrpc.newBlockingStub(nodes.channel(1));
    DescribeGroupRequest shared = DescribeGroupRequest.newBuilder().setGroup("shared").build();
    await()
        .atMost(SOON)
        .untilAsserted(
            () ->
                assertThat(SecuredNodes.with(powerful, groups).describeGroup(shared).toString())
                    .contains("topic payroll has appeared or grown"));
    AccessRule all = new AccessRule(Operation.OPERATION_ALL, Resource.RESOURCE_GROUP, "*", false);
    var clerk =
        SecuredNodes.with(root.access().createUser("clerk", List.of(), List.of(all)), groups);

    assertThat(clerk.describeGroup(shared).toString()).contains("what").doesNotContain("payroll");
    for (String topic : List.of("payroll", "missing")) {
      var offsets = DeleteGroupRequest.newBuilder().setGroup("shared").setTopic(topic).build();
      assertThatThrownBy(() -> clerk.deleteGroup(offsets)).hasMessageContaining("may not read");
    }
    member.grpc.cancel("done", null);
  }

  @Test
  void longNamesDoNotPushADeletedTopicOutOfTheAuditLog() {
    root.admin().createTopic(NewTopic.of("evidence", 1));
    DeleteTopicsRequest.Builder padded = DeleteTopicsRequest.newBuilder();
    for (int i = 0; i < 10; i++) {
      padded.addTopicsBuilder().setTopic(i + "x".repeat(190));
    }
    padded.addTopicsBuilder().setTopic("evidence");
    Logger audit = (Logger) LoggerFactory.getLogger("flotilla.audit");
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    audit.setLevel(Level.INFO);
    audit.addAppender(lines);
    try {
      SecuredNodes.with(powerful, AdminServiceGrpc.newBlockingStub(nodes.channel(1)))
          .deleteTopics(padded.build());
    } finally {
      audit.detachAppender(lines);
      audit.setLevel(null);
    }

    assertThat(List.copyOf(lines.list))
        .extracting(ILoggingEvent::getFormattedMessage)
        .anyMatch(line -> line.contains("DeleteTopics") && line.contains("evidence"));
  }

  @Test
  void aTokenWithALineBreakIsRejectedWithoutBeingQuoted() throws Exception {
    try (FlotillaClient wrapped = nodes.client(powerful + "\nsecond line")) {
      assertThatThrownBy(() -> wrapped.access().whoAmI())
          .hasMessageContaining("line break")
          .hasMessageNotContaining(powerful);
    }
  }

  @Test
  void aLoginTakesAFingerprintOrACaFileButNotBoth() {
    String[] both = {"login", nodes.servers(), "--ca", "00", "--ca-file", "ca.pem"};
    assertThat(nodes.flotilla(2, Map.of(), both)).contains("either --ca or --ca-file");
  }

  private static RawCall join(String group) {
    ConsumeRequest.Builder join = ConsumeRequest.newBuilder();
    join.getJoinBuilder().setGroup(group).addTopics("payroll").setSessionTimeoutMs(3_000);
    join.getJoinBuilder().getFromBuilder().setFrom(StartFrom.START_FROM_EARLIEST);
    RawCall member = new RawCall(GroupConsumerServiceGrpc.getConsumeMethod());
    member.send(join.build());
    await()
        .atMost(SOON)
        .ignoreExceptions()
        .until(() -> !root.admin().describeGroup(group).members().isEmpty());
    return member;
  }

  /** A call that sends any bytes, in any number of messages. It reads only when it is asked to. */
  private static final class RawCall extends ClientCall.Listener<InputStream>
      implements MethodDescriptor.Marshaller<InputStream> {
    final ClientCall<InputStream, InputStream> grpc;
    final CompletableFuture<Status> end = new CompletableFuture<>();
    final AtomicInteger responses = new AtomicInteger();
    private final Semaphore wakeUps = new Semaphore(0);

    RawCall(MethodDescriptor<?, ?> method) {
      var raw = method.toBuilder(this, this).setType(MethodDescriptor.MethodType.BIDI_STREAMING);
      grpc =
          SecuredNodes.with(powerful, AdminServiceGrpc.newStub(nodes.channel(1)))
              .getChannel()
              .newCall(raw.build(), CallOptions.DEFAULT);
      grpc.start(this, new Metadata());
    }

    void send(Message request) {
      grpc.sendMessage(new ByteArrayInputStream(request.toByteArray()));
    }

    /** False if flow control has stopped the call for two seconds. */
    boolean becomesReady() throws InterruptedException {
      wakeUps.drainPermits();
      return grpc.isReady() || wakeUps.tryAcquire(2, TimeUnit.SECONDS);
    }

    @Override
    public void onReady() {
      wakeUps.release();
    }

    @Override
    public void onMessage(InputStream response) {
      responses.incrementAndGet();
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      end.complete(status);
    }

    @Override
    public InputStream stream(InputStream bytes) {
      return bytes;
    }

    @Override
    public InputStream parse(InputStream bytes) {
      return bytes;
    }
  }
}
