package io.flotilla.node.grpc.peer;

import io.flotilla.node.backup.Backups;
import io.flotilla.proto.internal.v1.BackupPeerServiceGrpc;
import io.flotilla.proto.internal.v1.RunBackupTaskRequest;
import io.flotilla.proto.internal.v1.RunBackupTaskResponse;
import io.grpc.stub.StreamObserver;

/** gRPC service for the backup's tasks between nodes. Runs on flotilla-call; thread-safe. */
public final class BackupPeerService extends BackupPeerServiceGrpc.BackupPeerServiceImplBase {

  private final Backups backups;

  public BackupPeerService(Backups backups) {
    this.backups = backups;
  }

  @Override
  public void runBackupTask(
      RunBackupTaskRequest request, StreamObserver<RunBackupTaskResponse> observer) {
    PeerService.respond(observer, backups.run(request));
  }
}
