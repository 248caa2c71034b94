package io.flotilla.nodes.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Iterators;
import com.google.protobuf.ByteString;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.config.ClusterNode;
import io.flotilla.node.config.ConfigLoader;
import io.flotilla.node.config.GrpcConfig;
import io.flotilla.node.config.PartitionConfig;
import io.flotilla.node.config.TopicConfig;
import io.flotilla.node.config.TracingConfig;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.store.Folders;
import io.flotilla.nodes.fixture.LocalCluster;
import io.flotilla.nodes.fixture.Requests;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.Position;
import io.flotilla.proto.types.v1.ReceivedEvent;
import io.flotilla.proto.types.v1.StartFrom;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import io.flotilla.proto.v1.AlterTopicRequest;
import io.flotilla.proto.v1.BackUpNowRequest;
import io.flotilla.proto.v1.Backup;
import io.flotilla.proto.v1.BackupPoint;
import io.flotilla.proto.v1.BackupServiceGrpc;
import io.flotilla.proto.v1.BackupServiceGrpc.BackupServiceBlockingStub;
import io.flotilla.proto.v1.BackupSource;
import io.flotilla.proto.v1.ClusterServiceGrpc;
import io.flotilla.proto.v1.CommitOffsetsRequest;
import io.flotilla.proto.v1.CommittedOffset;
import io.flotilla.proto.v1.ConsumerGroup;
import io.flotilla.proto.v1.ConsumerServiceGrpc;
import io.flotilla.proto.v1.DeleteGroupRequest;
import io.flotilla.proto.v1.DeleteTopicRequest;
import io.flotilla.proto.v1.DescribeBackupRequest;
import io.flotilla.proto.v1.DescribeClusterRequest;
import io.flotilla.proto.v1.DescribeGroupRequest;
import io.flotilla.proto.v1.DescribeTopicRequest;
import io.flotilla.proto.v1.FetchOffsetsRequest;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.FetchResponse;
import io.flotilla.proto.v1.GroupAdminServiceGrpc;
import io.flotilla.proto.v1.GroupConsumerServiceGrpc;
import io.flotilla.proto.v1.ListOffsetsRequest;
import io.flotilla.proto.v1.ListRestoresRequest;
import io.flotilla.proto.v1.ListTopicsRequest;
import io.flotilla.proto.v1.ProducerServiceGrpc;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.Replica;
import io.flotilla.proto.v1.Restore;
import io.flotilla.proto.v1.RestoreClusterRequest;
import io.flotilla.proto.v1.RestoreState;
import io.flotilla.proto.v1.RestoreTopicRequest;
import io.flotilla.proto.v1.StartBackupRequest;
import io.flotilla.proto.v1.StopBackupRequest;
import io.flotilla.proto.v1.Topic;
import io.flotilla.proto.v1.TopicSettings;
import io.flotilla.proto.v1.TrimPartitionRequest;
import io.flotilla.proto.v1.VerifyBackupRequest;
import io.flotilla.proto.v1.VerifyBackupResponse;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** A cluster, and the steps that the stories about its backup are made of. */
final class BackedCluster implements AutoCloseable {

  static final Duration PATIENCE = Duration.ofSeconds(40);

  final LocalCluster nodes;

  BackedCluster(int size, Path dir) throws Exception {
    TopicConfig usual = TopicConfig.defaults();
    nodes =
        LocalCluster.of(
            size,
            dir,
            GrpcConfig.defaults(),
            PartitionConfig.defaults(),
            TracingConfig.defaults(),
            new TopicConfig(
                usual.retentionTime(), usual.retentionBytes(), Duration.ofMillis(100), false, 1));
  }

  /** One node. The settings are variables such as {@code FLOTILLA_BACKUP_URL}. */
  BackedCluster(Path dir, Map<String, String> settings) throws Exception {
    List<ClusterNode> self = LocalCluster.addresses(1);
    Map<String, String> all = new HashMap<>(settings);
    all.putIfAbsent("FLOTILLA_BACKUP_KEEP_DELAY", "0s");
    all.put("FLOTILLA_NODE_ID", "1");
    all.put("FLOTILLA_NODE_DIR", dir.toString());
    all.put("FLOTILLA_CLUSTER_NODES", self.get(0).toString());
    all.put("FLOTILLA_DISK_RESERVE_BYTES", "1MiB");
    nodes = LocalCluster.of(self, any -> ConfigLoader.read(null, all).config());
  }

  /** The first node that runs. */
  Channel channel() {
    return nodes.channel(IntStream.rangeClosed(1, 9).filter(nodes::runs).findFirst().orElseThrow());
  }

  BackupServiceBlockingStub backup() {
    return BackupServiceGrpc.newBlockingStub(channel())
        .withDeadlineAfter(PATIENCE.toSeconds(), TimeUnit.SECONDS);
  }

  AdminServiceBlockingStub admin() {
    return AdminServiceGrpc.newBlockingStub(channel())
        .withDeadlineAfter(PATIENCE.toSeconds(), TimeUnit.SECONDS);
  }

  void start(Object url, Duration keep) {
    backup()
        .startBackup(
            StartBackupRequest.newBuilder()
                .setUrl(url.toString())
                .setKeepMs(keep.toMillis())
                .setIntervalMs(200)
                .build());
  }

  /** Runs the command line, and returns its output. */
  String run(int exitCode, String line) {
    return nodes.flotilla(exitCode, line.split(" ", -1));
  }

  void stop() {
    backup().stopBackup(StopBackupRequest.getDefaultInstance());
  }

  BackupPoint now() {
    return backup().backUpNow(BackUpNowRequest.getDefaultInstance()).getPoint();
  }

  Backup status() {
    return backup().describeBackup(DescribeBackupRequest.getDefaultInstance()).getBackup();
  }

  /** What a restore of the newest point would lack. */
  List<String> verify() {
    Iterator<VerifyBackupResponse> reports =
        backup().verifyBackup(VerifyBackupRequest.getDefaultInstance());
    return Objects.requireNonNull(Iterators.getLast(reports)).getProblemsList();
  }

  void create(String topic, int partitions, TopicSettings.Builder settings) {
    admin().createTopic(Requests.createTopic(topic, partitions).setSettings(settings).build());
  }

  void create(String topic) {
    create(topic, 1, TopicSettings.newBuilder());
  }

  void delete(String topic) {
    admin().deleteTopic(DeleteTopicRequest.newBuilder().setTopic(topic).build());
  }

  void trim(String topic, long before) {
    admin()
        .trimPartition(
            TrimPartitionRequest.newBuilder().setTopic(topic).setBeforeOffset(before).build());
  }

  Topic topic(String name) {
    return admin()
        .describeTopic(DescribeTopicRequest.newBuilder().setTopic(name).build())
        .getTopic();
  }

  /** Stops the backup, and deletes all topics. */
  void clear() {
    stop();
    admin()
        .listTopics(ListTopicsRequest.getDefaultInstance())
        .getTopicsList()
        .forEach(one -> delete(one.getName()));
  }

  void publish(String topic, int partition, Event.Builder event) {
    ProducerServiceGrpc.newBlockingStub(channel())
        .withDeadlineAfter(PATIENCE.toSeconds(), TimeUnit.SECONDS)
        .publish(
            PublishRequest.newBuilder()
                .setTopic(topic)
                .setPartition(partition)
                .addEvents(event)
                .build());
  }

  /** Publishes each value as a batch of partition 0. */
  void publish(String topic, String... values) {
    for (String value : values) {
      publish(topic, 0, Event.newBuilder().setValue(ByteString.copyFromUtf8(value)));
    }
  }

  Schedules schedules() {
    return new Schedules(this);
  }

  /** Publishes events of 256 KiB that do not shrink. */
  void publishLarge(String topic, int count) {
    SplittableRandom random = new SplittableRandom(count);
    for (int i = 0; i < count; i++) {
      byte[] value = new byte[256 << 10];
      random.nextBytes(value);
      publish(topic, 0, Event.newBuilder().setValue(ByteString.copyFrom(value)));
    }
  }

  /** All events of a partition, from its leader's log start to its end. */
  List<ReceivedEvent> events(String topic, int partition) {
    var reader =
        ConsumerServiceGrpc.newBlockingStub(channel())
            .withDeadlineAfter(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    long end = offset(topic, partition, StartFrom.START_FROM_LATEST);
    List<ReceivedEvent> events = new ArrayList<>();
    for (long next = offset(topic, partition, StartFrom.START_FROM_EARLIEST); next < end; ) {
      FetchResponse read =
          reader.fetch(
              FetchRequest.newBuilder()
                  .setTopic(topic)
                  .setPartition(partition)
                  .setOffset(next)
                  .setMaxWaitMs(100)
                  .build());
      events.addAll(read.getEventsList());
      next = read.getNextOffset();
    }
    return events;
  }

  void alter(String topic, TopicSettings.Builder set, String... reset) {
    admin()
        .alterTopic(
            AlterTopicRequest.newBuilder()
                .setTopic(topic)
                .setSet(set)
                .addAllResetSettings(List.of(reset))
                .build());
  }

  ConsumerServiceGrpc.ConsumerServiceBlockingStub consumer() {
    return ConsumerServiceGrpc.newBlockingStub(channel())
        .withDeadlineAfter(PATIENCE.toSeconds(), TimeUnit.SECONDS);
  }

  /** The replicas of partition 0. */
  List<Replica> replicas(String topic) {
    return ClusterServiceGrpc.newBlockingStub(channel())
        .describeCluster(DescribeClusterRequest.newBuilder().setIncludeReplicas(true).build())
        .getReplicasList()
        .stream()
        .filter(one -> one.getTopic().equals(topic) && one.getPartition() == 0)
        .toList();
  }

  private long offset(String topic, int partition, StartFrom kind) {
    ListOffsetsRequest request =
        ListOffsetsRequest.newBuilder()
            .setTopic(topic)
            .addPartitions(partition)
            .setPosition(Position.newBuilder().setKind(kind))
            .build();
    return ConsumerServiceGrpc.newBlockingStub(channel())
        .listOffsets(request)
        .getOffsets(0)
        .getOffset();
  }

  /** The events of partition 0 as OFFSET=VALUE. */
  List<String> values(String topic) {
    return events(topic, 0).stream()
        .map(one -> one.getOffset() + "=" + one.getEvent().getValue().toStringUtf8())
        .toList();
  }

  void commit(String group, String topic, long offset) {
    CommitOffsetsRequest.Builder request = CommitOffsetsRequest.newBuilder().setGroup(group);
    request.addOffsetsBuilder().setTopic(topic).setOffset(offset);
    GroupConsumerServiceGrpc.newBlockingStub(channel()).commitOffsets(request.build());
  }

  ConsumerGroup group(String name) {
    return GroupAdminServiceGrpc.newBlockingStub(channel())
        .describeGroup(DescribeGroupRequest.newBuilder().setGroup(name).build())
        .getGroup();
  }

  void deleteGroup(String name) {
    GroupAdminServiceGrpc.newBlockingStub(channel())
        .deleteGroup(DeleteGroupRequest.newBuilder().setGroup(name).build());
  }

  /** A group's committed offset in partition 0; -1 if it has none. */
  long committed(String group, String topic) {
    CommittedOffset found =
        GroupConsumerServiceGrpc.newBlockingStub(channel())
            .fetchOffsets(FetchOffsetsRequest.newBuilder().setGroup(group).setTopic(topic).build())
            .getOffsets(0);
    return found.hasOffset() ? found.getOffset() : -1;
  }

  Restore restore(RestoreTopicRequest.Builder request) {
    return until(backup().restoreTopic(request.build()).getRestore().getId());
  }

  Restore restore(RestoreClusterRequest.Builder request) {
    return until(backup().restoreCluster(request.build()).getRestore().getId());
  }

  static RestoreClusterRequest.Builder clusterAt(Object url) {
    return RestoreClusterRequest.newBuilder()
        .setSource(BackupSource.newBuilder().setUrl(url.toString()));
  }

  /** Waits until a restore has ended, has failed, or follows. */
  Restore until(String id) {
    return eventually(
        () -> restore(id), one -> one.getState() != RestoreState.RESTORE_STATE_RUNNING);
  }

  Restore restore(String id) {
    return backup()
        .listRestores(ListRestoresRequest.getDefaultInstance())
        .getRestoresList()
        .stream()
        .filter(one -> one.getId().equals(id))
        .findAny()
        .orElseThrow();
  }

  static <T> T eventually(Callable<T> read, Predicate<T> wanted) {
    return await()
        .atMost(PATIENCE)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(30))
        .ignoreExceptions()
        .until(read, wanted);
  }

  /** Asserts that a call is rejected for a reason, and returns the message. */
  static String rejected(ErrorReason reason, Runnable call) {
    Throwable thrown = catchThrowable(call::run);
    assertThat(thrown).isInstanceOf(StatusRuntimeException.class);
    FlotillaException why = StatusMapper.fromPeer(thrown);
    assertThat(why.reason()).as(why.getMessage()).isEqualTo(reason);
    return String.valueOf(why.getMessage());
  }

  /** The files below a folder whose names begin with a prefix, in order. */
  static List<Path> files(Path folder, String prefix) {
    return Folders.files(folder).stream()
        .filter(file -> file.getFileName().toString().startsWith(prefix))
        .toList();
  }

  @Override
  public void close() {
    nodes.close();
  }
}
