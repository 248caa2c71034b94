package io.flotilla.client.internal.admin;

import io.flotilla.client.BackupList;
import io.flotilla.client.BackupPoint;
import io.flotilla.client.BackupSource;
import io.flotilla.client.BackupStatus;
import io.flotilla.client.BackupVerification;
import io.flotilla.client.Backups;
import io.flotilla.client.ClusterRestore;
import io.flotilla.client.Restore;
import io.flotilla.client.TopicRestore;
import io.flotilla.client.internal.common.Arguments;
import io.flotilla.client.internal.connection.UnaryCalls;
import io.flotilla.client.internal.connection.UnaryCalls.Repeat;
import io.flotilla.proto.v1.AcceptBackupRequest;
import io.flotilla.proto.v1.BackUpNowRequest;
import io.flotilla.proto.v1.BackupServiceGrpc;
import io.flotilla.proto.v1.BackupServiceGrpc.BackupServiceBlockingStub;
import io.flotilla.proto.v1.DescribeBackupRequest;
import io.flotilla.proto.v1.EvictTopicRequest;
import io.flotilla.proto.v1.ListBackupsRequest;
import io.flotilla.proto.v1.ListRestoresRequest;
import io.flotilla.proto.v1.PromoteClusterRequest;
import io.flotilla.proto.v1.RestoreClusterRequest;
import io.flotilla.proto.v1.RestoreTopicRequest;
import io.flotilla.proto.v1.StartBackupRequest;
import io.flotilla.proto.v1.StopBackupRequest;
import io.flotilla.proto.v1.VerifyBackupRequest;
import io.flotilla.proto.v1.VerifyBackupResponse;
import io.grpc.Status;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Implements {@link Backups} with gRPC calls in the caller's thread. Thread-safe. */
record BackupCalls(UnaryCalls unary, Duration timeout) implements Backups {

  @Override
  public Started start(String url, @Nullable Duration keep, @Nullable Duration interval) {
    Arguments.notNull("url", url);
    var request =
        StartBackupRequest.newBuilder()
            .setUrl(url)
            .setKeepMs(BackupWire.ms(keep))
            .setIntervalMs(BackupWire.ms(interval))
            .build();
    var started = idempotent(stub -> stub.startBackup(request), timeout);
    return new Started(BackupWire.status(started.getBackup()), started.getWarningsList());
  }

  @Override
  public BackupStatus stop() {
    var request = StopBackupRequest.getDefaultInstance();
    return BackupWire.status(idempotent(stub -> stub.stopBackup(request), timeout).getBackup());
  }

  @Override
  public BackupStatus describe() {
    var request = DescribeBackupRequest.getDefaultInstance();
    return BackupWire.status(
        call(stub -> stub.describeBackup(request), Repeat.READ, timeout).getBackup());
  }

  @Override
  public BackupPoint backUpNow(Duration within) {
    var request = BackUpNowRequest.getDefaultInstance();
    return BackupWire.point(idempotent(stub -> stub.backUpNow(request), within).getPoint());
  }

  @Override
  public BackupList list(String url, String prefix) {
    Arguments.notNull("url", url);
    Arguments.notNull("prefix", prefix);
    var request = ListBackupsRequest.newBuilder().setUrl(url).setPrefix(prefix).build();
    // One attempt may take the whole timeout, since a large bucket is slow on every node.
    return BackupWire.list(idempotent(stub -> stub.listBackups(request), timeout));
  }

  @Override
  public BackupVerification verify(
      BackupSource source, Duration within, Consumer<BackupVerification> progress) {
    Arguments.notNull("source", source);
    Arguments.notNull("progress", progress);
    var request = VerifyBackupRequest.newBuilder().setSource(BackupWire.source(source)).build();
    return idempotent(stub -> result(stub.verifyBackup(request), progress), within);
  }

  private static BackupVerification result(
      Iterator<VerifyBackupResponse> responses, Consumer<BackupVerification> progress) {
    VerifyBackupResponse last = VerifyBackupResponse.getDefaultInstance();
    while (responses.hasNext()) {
      last = responses.next();
      if (!last.getEnded()) {
        progress.accept(BackupWire.verification(last));
      }
    }
    if (!last.getEnded()) { // Progress lists no problems, so it would look like a success.
      throw Status.INTERNAL
          .withDescription("the verification ended without a result")
          .asRuntimeException();
    }
    return BackupWire.verification(last);
  }

  @Override
  public ForeignPoints accept(boolean dryRun) {
    var request = AcceptBackupRequest.newBuilder().setValidateOnly(dryRun).build();
    var found = idempotent(stub -> stub.acceptBackup(request), timeout);
    return new ForeignPoints(
        found.getPointCount(),
        found.hasNewest() ? BackupWire.point(found.getNewest()) : null,
        found.getTopicsList(),
        BackupWire.time(found.getKeptUntilUnixMs()));
  }

  @Override
  public long evict(String topic, Duration within) {
    Arguments.notNull("topic", topic);
    var request = EvictTopicRequest.newBuilder().setTopic(topic).build();
    return idempotent(stub -> stub.evictTopic(request), within).getEvictedBytes();
  }

  @Override
  public Restore restoreTopic(TopicRestore wanted, Duration within) {
    Arguments.notNull("wanted", wanted);
    var request =
        RestoreTopicRequest.newBuilder()
            .setTopic(wanted.topic())
            .setTopicId(wanted.topicId())
            .setNewName(wanted.newName())
            .setSource(BackupWire.source(wanted.source()))
            .setPartial(wanted.partial())
            .setValidateOnly(wanted.validateOnly())
            .build();
    var begun = idempotent(stub -> stub.restoreTopic(request), within);
    return BackupWire.restore(begun.getRestore(), 0);
  }

  @Override
  public Restore restoreCluster(ClusterRestore wanted, Duration within) {
    Arguments.notNull("wanted", wanted);
    var request =
        RestoreClusterRequest.newBuilder()
            .setSource(BackupWire.source(wanted.source()))
            .setPartial(wanted.partial())
            .setFollow(wanted.follow())
            .setUsersAtUnixMs(BackupWire.unixMs(wanted.usersAt()))
            .setValidateOnly(wanted.validateOnly())
            .build();
    var begun = idempotent(stub -> stub.restoreCluster(request), within);
    return BackupWire.restore(begun.getRestore(), 0);
  }

  @Override
  public List<Restore> listRestores() {
    var request = ListRestoresRequest.getDefaultInstance();
    var all = call(stub -> stub.listRestores(request), Repeat.READ, timeout);
    return all.getRestoresList().stream()
        .map(one -> BackupWire.restore(one, all.getClockUnixMs()))
        .toList();
  }

  @Override
  public Restore promote(boolean partial, Duration within) {
    var request = PromoteClusterRequest.newBuilder().setPartial(partial).build();
    // Not retried after a lost response: the answer would be that this cluster is no standby.
    var promoted = call(stub -> stub.promoteCluster(request), Repeat.ONCE, within);
    return BackupWire.restore(promoted.getRestore(), 0);
  }

  private <T> T idempotent(Function<BackupServiceBlockingStub, T> request, Duration within) {
    return call(request, Repeat.IDEMPOTENT, within);
  }

  private <T> T call(
      Function<BackupServiceBlockingStub, T> request, Repeat repeat, Duration within) {
    Arguments.notNull("within", within);
    return unary.call(BackupServiceGrpc::newBlockingStub, request, repeat, within);
  }
}
