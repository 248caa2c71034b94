package io.flotilla.client.internal.admin;

import io.flotilla.client.ClusterDescription;
import io.flotilla.client.ClusterOperation;
import io.flotilla.client.ClusterRecovery;
import io.flotilla.client.FeatureLevels;
import io.flotilla.client.NodeDescription.Mark;
import io.flotilla.client.NodeDrain;
import io.flotilla.client.PartitionVerification;
import io.flotilla.client.ReplicaMove;
import io.flotilla.client.internal.connection.UnaryCalls;
import io.flotilla.client.internal.connection.UnaryCalls.Repeat;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.BalanceReplicasRequest;
import io.flotilla.proto.v1.CancelOperationRequest;
import io.flotilla.proto.v1.ClusterServiceGrpc;
import io.flotilla.proto.v1.ClusterServiceGrpc.ClusterServiceBlockingStub;
import io.flotilla.proto.v1.DescribeClusterRequest;
import io.flotilla.proto.v1.DrainNodesRequest;
import io.flotilla.proto.v1.DrainNodesResponse;
import io.flotilla.proto.v1.ListOperationsRequest;
import io.flotilla.proto.v1.MarkNodeRequest;
import io.flotilla.proto.v1.RecoverClusterRequest;
import io.flotilla.proto.v1.RemoveNodeRequest;
import io.flotilla.proto.v1.UpgradeClusterRequest;
import io.flotilla.proto.v1.UpgradeClusterResponse;
import io.flotilla.proto.v1.VerifyPartitionRequest;
import io.flotilla.proto.v1.VerifyPartitionResponse;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;

/** The part of {@link AdminCalls} that is about nodes and replica placement. */
record ClusterAdminCalls(UnaryCalls unary, Duration timeout) {

  ClusterDescription describe(boolean includeReplicas) {
    DescribeClusterRequest request =
        DescribeClusterRequest.newBuilder().setIncludeReplicas(includeReplicas).build();
    return Wire.cluster(read(stub -> stub.describeCluster(request)));
  }

  ClusterRecovery recover(List<Integer> lostNodes, boolean dryRun) {
    RecoverClusterRequest request =
        RecoverClusterRequest.newBuilder()
            .addAllLostNodes(lostNodes)
            .setValidateOnly(dryRun)
            .build();
    return Wire.recovery(cluster(stub -> stub.recoverCluster(request)));
  }

  PartitionVerification verify(
      String topic, int partition, Duration within, PartitionVerification.Progress progress) {
    VerifyPartitionRequest request =
        VerifyPartitionRequest.newBuilder().setTopic(topic).setPartition(partition).build();
    VerifyPartitionResponse result =
        unary.call(
            AdminServiceGrpc::newBlockingStub,
            stub -> last(stub.verifyPartition(request), progress),
            UnaryCalls.Repeat.IDEMPOTENT,
            within);
    return Wire.verification(topic, partition, result);
  }

  private static VerifyPartitionResponse last(
      Iterator<VerifyPartitionResponse> responses, PartitionVerification.Progress progress) {
    VerifyPartitionResponse last = VerifyPartitionResponse.getDefaultInstance();
    while (responses.hasNext()) {
      last = responses.next();
      progress.reached(last.getFromOffset(), last.getReachedOffset(), last.getEndOffset());
    }
    return last;
  }

  void remove(int nodeId) {
    RemoveNodeRequest request = RemoveNodeRequest.newBuilder().setNodeId(nodeId).build();
    var unused = cluster(stub -> stub.removeNode(request));
  }

  void mark(int nodeId, Mark mark) {
    MarkNodeRequest.Builder request = MarkNodeRequest.newBuilder().setNodeId(nodeId);
    if (!mark.equals(Mark.AUTO)) {
      request.setDegraded(mark == Mark.DEGRADED);
    }
    var unused = cluster(stub -> stub.markNode(request.build()));
  }

  List<ReplicaMove> balance(boolean dryRun) {
    BalanceReplicasRequest request =
        BalanceReplicasRequest.newBuilder().setValidateOnly(dryRun).build();
    return cluster(stub -> stub.balanceReplicas(request)).getMovesList().stream()
        .map(
            move ->
                new ReplicaMove(
                    move.getWhat(),
                    move.getFromNodesList(),
                    move.getToNodesList(),
                    move.getUnderWay(),
                    move.getObstacle(),
                    move.getReplicaBytes()))
        .toList();
  }

  List<ClusterOperation> operations() {
    ListOperationsRequest request = ListOperationsRequest.getDefaultInstance();
    return read(stub -> stub.listOperations(request)).getOperationsList().stream()
        .map(
            operation ->
                new ClusterOperation(
                    operation.getId(),
                    operation.getGoal(),
                    operation.getRaftGroupCount(),
                    operation.getReplicaBytes(),
                    operation.getWaiting(),
                    operation.getObstacle(),
                    Duration.ofMillis(operation.getTimeLeftMs())))
        .toList();
  }

  void cancel(String id) {
    CancelOperationRequest request = CancelOperationRequest.newBuilder().setId(id).build();
    var unused = cluster(stub -> stub.cancelOperation(request));
  }

  FeatureLevels upgrade(boolean dryRun) {
    UpgradeClusterRequest request =
        UpgradeClusterRequest.newBuilder().setValidateOnly(dryRun).build();
    UpgradeClusterResponse levels = cluster(stub -> stub.upgradeCluster(request));
    return new FeatureLevels(levels.getFeatureLevel(), levels.getKnownFeatureLevel());
  }

  private <T> T read(Function<ClusterServiceBlockingStub, T> request) {
    return unary.call(ClusterServiceGrpc::newBlockingStub, request, Repeat.READ, timeout);
  }

  /** Makes an idempotent call that changes the cluster. */
  private <T> T cluster(Function<ClusterServiceBlockingStub, T> request) {
    return unary.call(ClusterServiceGrpc::newBlockingStub, request, Repeat.IDEMPOTENT, timeout);
  }

  NodeDrain drain(DrainNodesRequest.Builder request) {
    DrainNodesResponse left = cluster(stub -> stub.drainNodes(request.build()));
    return new NodeDrain(
        left.getNodeIdsList(),
        left.getRaftGroupCount(),
        left.getReplicaCount(),
        left.getObstaclesList(),
        left.getDraining());
  }
}
