package io.flotilla.client.internal.admin;

import io.flotilla.client.Backups;
import io.flotilla.client.internal.common.Arguments;
import io.flotilla.client.internal.connection.UnaryCalls;
import io.flotilla.client.internal.connection.UnaryCalls.Repeat;
import io.flotilla.proto.v1.AcceptBackupRequest;
import io.flotilla.proto.v1.AcceptBackupResponse;
import io.flotilla.proto.v1.BackUpNowRequest;
import io.flotilla.proto.v1.Backup;
import io.flotilla.proto.v1.BackupPoint;
import io.flotilla.proto.v1.BackupServiceGrpc;
import io.flotilla.proto.v1.BackupServiceGrpc.BackupServiceBlockingStub;
import io.flotilla.proto.v1.BackupSource;
import io.flotilla.proto.v1.DescribeBackupRequest;
import io.flotilla.proto.v1.EvictTopicRequest;
import io.flotilla.proto.v1.ListBackupsRequest;
import io.flotilla.proto.v1.ListBackupsResponse;
import io.flotilla.proto.v1.ListRestoresRequest;
import io.flotilla.proto.v1.PromoteClusterRequest;
import io.flotilla.proto.v1.Restore;
import io.flotilla.proto.v1.RestoreClusterRequest;
import io.flotilla.proto.v1.RestoreTopicRequest;
import io.flotilla.proto.v1.StartBackupRequest;
import io.flotilla.proto.v1.StartBackupResponse;
import io.flotilla.proto.v1.StopBackupRequest;
import io.flotilla.proto.v1.VerifyBackupRequest;
import io.flotilla.proto.v1.VerifyBackupResponse;
import io.grpc.Status;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Implements {@link Backups} with gRPC calls in the caller's thread. Thread-safe. */
record BackupCalls(UnaryCalls unary, Duration timeout) implements Backups {

  @Override
  public StartBackupResponse start(
      String url, @Nullable Duration keep, @Nullable Duration interval) {
    Arguments.notNull("url", url);
    var request =
        StartBackupRequest.newBuilder()
            .setUrl(url)
            .setKeepMs(ms(keep))
            .setIntervalMs(ms(interval))
            .build();
    return idempotent(stub -> stub.startBackup(request), timeout);
  }

  /** A given duration never becomes 0, which means "unchanged". The cluster checks the range. */
  private static long ms(@Nullable Duration duration) {
    return duration == null ? 0 : Math.max(1, TimeUnit.MILLISECONDS.convert(duration));
  }

  @Override
  public Backup stop() {
    var request = StopBackupRequest.getDefaultInstance();
    return idempotent(stub -> stub.stopBackup(request), timeout).getBackup();
  }

  @Override
  public Backup describe() {
    var request = DescribeBackupRequest.getDefaultInstance();
    return call(stub -> stub.describeBackup(request), Repeat.READ, timeout).getBackup();
  }

  @Override
  public BackupPoint backUpNow(Duration within) {
    var request = BackUpNowRequest.getDefaultInstance();
    return idempotent(stub -> stub.backUpNow(request), within).getPoint();
  }

  @Override
  public ListBackupsResponse list(String url, String prefix) {
    Arguments.notNull("url", url);
    Arguments.notNull("prefix", prefix);
    var request = ListBackupsRequest.newBuilder().setUrl(url).setPrefix(prefix).build();
    // One attempt may take the whole timeout, since a large bucket is slow on every node.
    return idempotent(stub -> stub.listBackups(request), timeout);
  }

  @Override
  public VerifyBackupResponse verify(
      BackupSource source, Duration within, Consumer<VerifyBackupResponse> progress) {
    Arguments.notNull("source", source);
    Arguments.notNull("progress", progress);
    var request = VerifyBackupRequest.newBuilder().setSource(source).build();
    return idempotent(stub -> result(stub.verifyBackup(request), progress), within);
  }

  private static VerifyBackupResponse result(
      Iterator<VerifyBackupResponse> responses, Consumer<VerifyBackupResponse> progress) {
    VerifyBackupResponse last = VerifyBackupResponse.getDefaultInstance();
    while (responses.hasNext()) {
      last = responses.next();
      if (!last.getEnded()) {
        progress.accept(last);
      }
    }
    if (!last.getEnded()) { // Progress lists no problems, so it would look like a success.
      throw Status.INTERNAL
          .withDescription("the verification ended without a result")
          .asRuntimeException();
    }
    return last;
  }

  @Override
  public AcceptBackupResponse accept(boolean dryRun) {
    var request = AcceptBackupRequest.newBuilder().setValidateOnly(dryRun).build();
    return idempotent(stub -> stub.acceptBackup(request), timeout);
  }

  @Override
  public long evict(String topic, Duration within) {
    Arguments.notNull("topic", topic);
    var request = EvictTopicRequest.newBuilder().setTopic(topic).build();
    return idempotent(stub -> stub.evictTopic(request), within).getEvictedBytes();
  }

  @Override
  public Restore restoreTopic(RestoreTopicRequest request, Duration within) {
    Arguments.notNull("request", request);
    return idempotent(stub -> stub.restoreTopic(request), within).getRestore();
  }

  @Override
  public Restore restoreCluster(RestoreClusterRequest request, Duration within) {
    Arguments.notNull("request", request);
    return idempotent(stub -> stub.restoreCluster(request), within).getRestore();
  }

  @Override
  public List<Restore> listRestores() {
    var request = ListRestoresRequest.getDefaultInstance();
    return call(stub -> stub.listRestores(request), Repeat.READ, timeout).getRestoresList();
  }

  @Override
  public Restore promote(boolean partial, Duration within) {
    var request = PromoteClusterRequest.newBuilder().setPartial(partial).build();
    // Not retried after a lost response: the answer would be that this cluster is no standby.
    return call(stub -> stub.promoteCluster(request), Repeat.ONCE, within).getRestore();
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
