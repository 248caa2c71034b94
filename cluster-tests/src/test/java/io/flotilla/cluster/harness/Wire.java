package io.flotilla.cluster.harness;

import io.flotilla.ca.ClusterFile;
import io.flotilla.proto.internal.v1.PeerServiceGrpc;
import io.flotilla.proto.types.v1.StartFrom;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.ClusterServiceGrpc;
import io.flotilla.proto.v1.ConsumerServiceGrpc;
import io.flotilla.proto.v1.GroupAdminServiceGrpc;
import io.flotilla.proto.v1.GroupConsumerServiceGrpc;
import io.flotilla.proto.v1.ListOffsetsRequest;
import io.flotilla.proto.v1.ListedOffset;
import io.flotilla.proto.v1.ProducerServiceGrpc;
import io.flotilla.proto.v1.WorkServiceGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.TlsChannelCredentials;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Generated stubs on one connection to one address, without any of the Java client's logic. Shows
 * what a user of a plain stub sees. Blocking calls have a deadline. Thread-safe.
 */
public final class Wire implements AutoCloseable {
  /** Deadline of a blocking call. */
  public static final Duration CALL_MAX = Duration.ofSeconds(10);

  /** Largest answer accepted. */
  private static final int INBOUND_BYTES_MAX = 16 << 20;

  private static final Metadata.Key<String> ROUTE =
      Metadata.Key.of("flotilla-route", Metadata.ASCII_STRING_MARSHALLER);

  private final ManagedChannel channel;

  private Wire(ManagedChannel channel) {
    this.channel = channel;
  }

  /** Connects, lazily, to a loopback port. */
  public static Wire to(int port) {
    return to("127.0.0.1", port);
  }

  /** Connects, lazily. */
  public static Wire to(String host, int port) {
    return new Wire(
        Grpc.newChannelBuilder(host + ":" + port, InsecureChannelCredentials.create())
            .maxInboundMessageSize(INBOUND_BYTES_MAX)
            .build());
  }

  /** Connects to a TLS node as an administrator. */
  public static Wire to(String host, int port, Path clusterFile) throws IOException {
    ClusterFile cluster = ClusterFile.read(clusterFile);
    return to(host, port, cluster, () -> cluster.adminToken("test", Instant.now()));
  }

  static Wire to(String host, int port, ClusterFile cluster, Supplier<String> tokens) {
    ClientInterceptor newToken =
        new ClientInterceptor() {
          @Override
          public <Q, A> ClientCall<Q, A> interceptCall(
              MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
            Metadata token = new Metadata();
            token.put(
                Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
                "Bearer " + tokens.get());
            return MetadataUtils.newAttachHeadersInterceptor(token)
                .interceptCall(method, options, next);
          }
        };
    return new Wire(
        Grpc.newChannelBuilder(
                host + ":" + port,
                TlsChannelCredentials.newBuilder().trustManager(cluster.trust()).build())
            .maxInboundMessageSize(INBOUND_BYTES_MAX)
            .intercept(newToken)
            .build());
  }

  /** To a node, whether it is open or secured. */
  public static Wire to(NodeProcess node) {
    Path clusterFile = node.clusterFile();
    try {
      return clusterFile == null
          ? to(node.host(), node.clientPort())
          : to(node.host(), node.clientPort(), clusterFile);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public ProducerServiceGrpc.ProducerServiceBlockingStub producer() {
    return inTime(ProducerServiceGrpc.newBlockingStub(channel));
  }

  public ProducerServiceGrpc.ProducerServiceStub producerAsync() {
    return ProducerServiceGrpc.newStub(channel);
  }

  public ConsumerServiceGrpc.ConsumerServiceBlockingStub consumer() {
    return inTime(ConsumerServiceGrpc.newBlockingStub(channel));
  }

  public ConsumerServiceGrpc.ConsumerServiceStub consumerAsync() {
    return ConsumerServiceGrpc.newStub(channel);
  }

  public AdminServiceGrpc.AdminServiceBlockingStub admin() {
    return inTime(AdminServiceGrpc.newBlockingStub(channel));
  }

  public ClusterServiceGrpc.ClusterServiceBlockingStub cluster() {
    return inTime(ClusterServiceGrpc.newBlockingStub(channel));
  }

  public GroupAdminServiceGrpc.GroupAdminServiceBlockingStub groups() {
    return inTime(GroupAdminServiceGrpc.newBlockingStub(channel));
  }

  public GroupConsumerServiceGrpc.GroupConsumerServiceBlockingStub offsets() {
    return inTime(GroupConsumerServiceGrpc.newBlockingStub(channel));
  }

  public GroupConsumerServiceGrpc.GroupConsumerServiceStub members() {
    return GroupConsumerServiceGrpc.newStub(channel);
  }

  public WorkServiceGrpc.WorkServiceBlockingStub work() {
    return inTime(WorkServiceGrpc.newBlockingStub(channel));
  }

  /** The internal service between nodes. */
  public PeerServiceGrpc.PeerServiceBlockingStub peers() {
    return inTime(PeerServiceGrpc.newBlockingStub(channel));
  }

  public HealthGrpc.HealthBlockingStub health() {
    return inTime(HealthGrpc.newBlockingStub(channel));
  }

  public ManagedChannel channel() {
    return channel;
  }

  /** The same stub, asking the node to answer by itself instead of forwarding. */
  public static <S extends AbstractStub<S>> S direct(S stub) {
    Metadata headers = new Metadata();
    headers.put(ROUTE, "direct");
    return stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  /** Forgets failed attempts to connect: the node may have been started meanwhile. */
  public Wire refreshed() {
    channel.resetConnectBackoff();
    return this;
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }

  private static <S extends AbstractStub<S>> S inTime(S stub) {
    return stub.withDeadlineAfter(CALL_MAX.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** The end offset of each partition. */
  public Map<Integer, Long> ends(String topic) {
    var request = ListOffsetsRequest.newBuilder().setTopic(topic);
    request.getPositionBuilder().setKind(StartFrom.START_FROM_LATEST);
    return consumer().listOffsets(request.build()).getOffsetsList().stream()
        .collect(Collectors.toMap(ListedOffset::getPartition, ListedOffset::getOffset));
  }
}
