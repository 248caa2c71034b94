package io.flotilla.nodes.released;

import static io.flotilla.nodes.released.Calls.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.TextFormat;
import io.flotilla.proto.types.v1.ReceivedEvent;
import io.flotilla.proto.v1.AccessServiceGrpc;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.BackupServiceGrpc;
import io.flotilla.proto.v1.ConsumerGroup;
import io.flotilla.proto.v1.ConsumerServiceGrpc;
import io.flotilla.proto.v1.GroupAdminServiceGrpc;
import io.flotilla.proto.v1.GroupPartition;
import io.flotilla.proto.v1.ListedOffset;
import io.flotilla.proto.v1.Restore;
import io.flotilla.proto.v1.RestoreState;
import io.flotilla.proto.v1.ScheduleServiceGrpc;
import io.flotilla.proto.v1.Topic;
import io.flotilla.proto.v1.Transaction;
import io.flotilla.proto.v1.TransactionAdminServiceGrpc;
import io.flotilla.proto.v1.WorkServiceGrpc;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * All that a cluster shows of its stored data, as lines of text. It leaves out what depends on the
 * time or on the leaders. A field that is newer than an archive, and that nodes fill in for its
 * data, must be cleared here too.
 */
final class Content {
  private static final int VALUE_BYTES_MAX = 100;

  private final Calls admin;
  private final List<String> lines = new ArrayList<>();

  private Content(Calls admin) {
    this.admin = admin;
  }

  /** First aborts the open transactions, as their timeout does once the archive is an hour old. */
  static List<String> of(Calls admin) {
    eventually().until(() -> abortOpenTransactions(admin));
    return eventually().until(() -> new Content(admin).read(), lines -> !lines.isEmpty());
  }

  /** Restores the archive's bucket into an empty cluster. */
  static List<String> ofRestored(Calls admin) {
    admin.call(
        BackupServiceGrpc.getRestoreClusterMethod(), "source {url: '" + Archive.BUCKET_URL + "'}");
    awaitRestores(admin, RestoreState.RESTORE_STATE_DONE);
    return withoutNewIds(of(admin));
  }

  /** Lets a standby finish its import, and promotes it. */
  static List<String> ofPromoted(Calls admin) {
    eventually().until(() -> restores(admin).getFirst().getReachedUnixMs() > 0);
    admin.call(BackupServiceGrpc.getPromoteClusterMethod(), "");
    awaitRestores(admin, RestoreState.RESTORE_STATE_DONE);
    return withoutNewIds(of(admin));
  }

  static void awaitRestores(Calls admin, RestoreState state) {
    eventually()
        .untilAsserted(
            () -> assertThat(restores(admin)).allMatch(one -> one.getState() == state).hasSize(1));
  }

  static List<Restore> restores(Calls admin) {
    return admin.call(BackupServiceGrpc.getListRestoresMethod(), "").getRestoresList();
  }

  /** A restore gives new ids to topics, and its own time to topics, groups and commits. */
  private static List<String> withoutNewIds(List<String> lines) {
    return lines.stream()
        .map(line ->
            line.startsWith("user")
                ? line
                : line.replaceAll(" (topic_id:|created_unix_ms:|at) \\d+", ""))
        .toList();
  }

  private static boolean abortOpenTransactions(Calls admin) {
    if (Scenario.level(admin) < Scenario.TRANSACTIONS_LEVEL) {
      return true;
    }
    var open = admin.call(TransactionAdminServiceGrpc.getListTransactionsMethod(), "");
    for (Transaction one : open.getTransactionsList()) {
      admin.call(
          TransactionAdminServiceGrpc.getAbortTransactionMethod(),
          "transactional_id: '%s' number: %d".formatted(one.getTransactionalId(), one.getNumber()));
    }
    return open.getTransactionsCount() + open.getGapsCount() == 0;
  }

  static List<Topic> topics(Calls admin) {
    return admin.call(AdminServiceGrpc.getListTopicsMethod(), "").getTopicsList();
  }

  static List<ReceivedEvent> events(Calls user, String topic) {
    String all = "topic: '" + topic + "' until_end: true start {kind: START_FROM_EARLIEST}";
    return user.stream(ConsumerServiceGrpc.getSubscribeMethod(), all).stream()
        .flatMap(response -> response.getEventsList().stream())
        .sorted(Comparator.comparingInt(ReceivedEvent::getPartition)) // Keeps each one's order.
        .toList();
  }

  private List<String> read() {
    topics(admin).forEach(this::addTopic);
    admin.call(GroupAdminServiceGrpc.getListGroupsMethod(), "").getGroupsList().stream()
        .map(ConsumerGroup::getName)
        .forEach(this::addGroup);
    admin
        .call(AccessServiceGrpc.getListUsersMethod(), "")
        .getUsersList()
        .forEach(user -> add("user", user));
    return lines;
  }

  private void addTopic(Topic topic) {
    String name = topic.getName();
    add("topic", topic.toBuilder().clearPartitions().clearSettings().clearScheduledEvents());
    for (String kind : List.of("EARLIEST", "LATEST", "TIME time_unix_ms: " + Scenario.TIME_MS)) {
      String request = "topic: '%s' position {kind: START_FROM_%s}".formatted(name, kind);
      for (ListedOffset one :
          admin.call(ConsumerServiceGrpc.getListOffsetsMethod(), request).getOffsetsList()) {
        lines.add("offset %s %d %s: %d".formatted(name, one.getPartition(), kind, one.getOffset()));
      }
    }
    events(admin, name).forEach(event -> add("event " + name, shortened(event)));
    if (Scenario.level(admin) >= Scenario.TRANSACTIONS_LEVEL) {
      admin
          .call(ScheduleServiceGrpc.getListScheduledMethod(), "topic: '" + name + "'")
          .getEventsList()
          .forEach(event -> add("scheduled " + name, event));
    }
  }

  private static ReceivedEvent.Builder shortened(ReceivedEvent event) {
    ReceivedEvent.Builder shown = event.toBuilder();
    ByteString value = event.getEvent().getValue();
    if (value.size() > VALUE_BYTES_MAX) {
      String hash = "SHA-256 " + Hashing.sha256().hashBytes(value.asReadOnlyByteBuffer());
      shown.getEventBuilder().setValue(ByteString.copyFromUtf8(hash));
    }
    return shown;
  }

  private void addGroup(String name) {
    String request = "group: '" + name + "'";
    ConsumerGroup group =
        admin.call(GroupAdminServiceGrpc.getDescribeGroupMethod(), request).getGroup();
    add(
        "group",
        ConsumerGroup.newBuilder()
            .setName(name)
            .setCreatedUnixMs(group.getCreatedUnixMs())
            .setKafkaProtocol(group.getKafkaProtocol())
            .setWork(group.getWork())
            .setUnordered(group.getUnordered()));
    for (GroupPartition one : group.getPartitionsList()) {
      if (one.hasFailure()) {
        throw new IllegalStateException(name + " cannot be read yet: " + one);
      }
      if (one.hasCommittedOffset()) {
        add(
            "committed %s %s %d: %d at %d"
                .formatted(
                    name,
                    one.getTopic(),
                    one.getPartition(),
                    one.getCommittedOffset(),
                    one.getCommittedUnixMs()),
            one.getWork().toBuilder().clearObstacle().clearReadyEvents());
      }
    }
    if (group.getWork()) {
      admin
          .call(WorkServiceGrpc.getListJobsMethod(), request)
          .getJobsList()
          .forEach(job -> add("job " + name, job));
    }
  }

  private void add(String what, MessageOrBuilder message) {
    String text = TextFormat.printer().emittingSingleLine(true).printToString(message);
    lines.add((what + " " + text).strip());
  }
}
