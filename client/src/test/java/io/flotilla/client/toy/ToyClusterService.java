package io.flotilla.client.toy;

import io.flotilla.proto.v1.ClusterServiceGrpc;
import io.flotilla.proto.v1.DescribeClusterRequest;
import io.flotilla.proto.v1.DescribeClusterResponse;
import io.flotilla.proto.v1.Node;
import io.flotilla.proto.v1.NodeState;
import io.flotilla.proto.v1.Topic;
import io.flotilla.proto.v1.WatchTopologyRequest;
import io.flotilla.proto.v1.WatchTopologyResponse;
import io.grpc.stub.StreamObserver;
import java.util.List;

/**
 * A fake cluster service. A watch sends the topology once and no updates, so clients must rely on
 * hints.
 */
final class ToyClusterService extends ClusterServiceGrpc.ClusterServiceImplBase {

  private final ToyCluster cluster;

  ToyClusterService(ToyCluster cluster) {
    this.cluster = cluster;
  }

  @Override
  public void describeCluster(
      DescribeClusterRequest request, StreamObserver<DescribeClusterResponse> observer) {
    observer.onNext(
        DescribeClusterResponse.newBuilder()
            .setClusterId("toy")
            .setTopicCount(cluster.topics.size())
            .setTopicAutoCreate(cluster.topicAutoCreate)
            .addAllNodes(nodes())
            .build());
    observer.onCompleted();
  }

  @Override
  public void watchTopology(
      WatchTopologyRequest request, StreamObserver<WatchTopologyResponse> observer) {
    WatchTopologyResponse.Builder picture = WatchTopologyResponse.newBuilder().setRevision(1);
    picture.addAllNodes(nodes());
    List<Topic> lagging = request.getCatchUp() ? null : cluster.laggingTopics;
    (lagging == null ? cluster.topics.values() : lagging)
        .forEach(topic -> picture.addTopics(cluster.described(topic)));
    observer.onNext(picture.build());
    cluster.watches.incrementAndGet();
  }

  private List<Node> nodes() {
    return cluster.nodes().stream()
        .map(
            node ->
                Node.newBuilder()
                    .setNodeId(node.id)
                    .setHost("localhost")
                    .setPort(node.port())
                    .setState(NodeState.NODE_STATE_UP)
                    .build())
        .toList();
  }
}
