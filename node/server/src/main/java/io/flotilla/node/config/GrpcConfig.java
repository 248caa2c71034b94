package io.flotilla.node.config;

import com.google.common.primitives.Longs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * How this node serves clients and other nodes. Keys {@code grpc.*}.
 *
 * @param host Address to listen on for clients and other nodes. They connect to the host that
 *     {@code cluster.nodes} names. Default: {@code 0.0.0.0}, every interface; the loopback
 *     interface if {@code cluster.nodes} names that. Set it to listen on one interface only.
 * @param port Port to listen on; 0 = any free one. Default: the gRPC port in {@code cluster.nodes};
 *     for a node that joins, {@code node.grpc-port} or else 9095. Set it if the port that clients
 *     connect to is mapped to another one, as with containers.
 * @param messageBytesMax Largest message with events that is received, after decompression. Default
 *     16 MiB. Raise it for larger unary publishes; one caller may then take more memory. Keep it
 *     above the largest event.
 * @param headerBytesMax Maximum size of a call's metadata (headers). A call that far exceeds it
 *     closes its connection. Default 64 KiB. Raise it if a proxy or service mesh adds long tokens
 *     or certificates.
 * @param callThreads Threads that run calls. A call blocks one while it reads from disk, or waits
 *     for newer metadata. Default: two for each processor, at least 4. Raise it if such calls delay
 *     others.
 * @param connectionsMax Maximum number of open connections from clients and nodes. Further ones are
 *     rejected with CONNECTION_LIMIT, so that the store and the Raft logs never lack file
 *     descriptors. Default: 0, which means: as many as {@code ulimit -n} allows after the store and
 *     the logs, at most one for each 32 KiB of heap. Lower it to reserve memory for other work.
 * @param connectionAgeMax Age at which clients are asked to reconnect, so that they spread over new
 *     nodes. Default 60 min. Lower it to spread load sooner behind a load balancer.
 * @param firstMessageMax a stream whose client has sent nothing for this long after opening it is
 *     closed; not a key of its own
 * @param publishWindowBatches batches in flight on one PublishStream; not a key of its own
 * @param publishBytesMax Maximum bytes of the batches in flight on all PublishStreams of this node,
 *     forwarded ones included. If there are too many streams for full windows, each window is
 *     halved as often as needed, down to 64 KiB. Default: 0, which means: an eighth of the heap, at
 *     most 256 MiB, at least 8 MiB. All calls together may hold twice as much. Raise it for many
 *     producers on a node with a large heap.
 * @param streamSilenceMax Idle time after which the node sends an empty keepalive message on a
 *     stream, so that proxies do not close it. Default 8 s. Raise it to send fewer; it must stay
 *     below the idle timeout of every proxy (nginx: 60 s).
 */
public record GrpcConfig(
    String host,
    int port,
    int messageBytesMax,
    int headerBytesMax,
    int callThreads,
    int connectionsMax,
    Duration connectionAgeMax,
    Duration firstMessageMax,
    int publishWindowBatches,
    long publishBytesMax,
    Duration streamSilenceMax) {

  /**
   * How long the streams of an expired connection may continue, to get their events acknowledged.
   */
  public static final Duration CONNECTION_GRACE = Duration.ofMinutes(10);

  /** Bytes of the batches in flight on one PublishStream. A single batch may be larger. */
  public static final long PUBLISH_WINDOW_BYTES = 8L << 20;

  /** Three quarters of this fit a request of 16 MiB with 34 MiB of objects. */
  private static final long CALL_BYTES_MIN = 72 << 20;

  public static GrpcConfig defaults() {
    return ConfigLoader.DEFAULTS.grpc();
  }

  /** The heap for all calls: full publish windows beside other calls, or the largest request. */
  public long callBytesMax() {
    return Longs.max(2 * publishBytesMax, 4L * messageBytesMax, CALL_BYTES_MIN);
  }

  /** Returns a copy with another listen address. */
  public GrpcConfig at(String otherHost, int otherPort) {
    return with(otherHost, otherPort, publishBytesMax, connectionsMax);
  }

  /** Returns a copy with the derived limits filled in. */
  public GrpcConfig within(long publishBytes, int connections) {
    return with(host, port, publishBytes, connections);
  }

  private GrpcConfig with(
      String otherHost, int otherPort, long otherPublishBytesMax, int otherConnectionsMax) {
    return new GrpcConfig(
        otherHost,
        otherPort,
        messageBytesMax,
        headerBytesMax,
        callThreads,
        otherConnectionsMax,
        connectionAgeMax,
        firstMessageMax,
        publishWindowBatches,
        otherPublishBytesMax,
        streamSilenceMax);
  }

  /** Returns all validation errors; empty if there are none. */
  public List<String> validate() {
    List<String> faults = new ArrayList<>();
    check(faults, !host.isBlank(), "host must not be empty");
    check(faults, port >= 0 && port <= 65_535, "port must be 0 to 65535");
    check(
        faults,
        messageBytesMax >= 2 << 20 && messageBytesMax <= 256 << 20,
        "message-bytes-max must be 2MiB to 256MiB");
    check(
        faults,
        headerBytesMax >= 1 << 10 && headerBytesMax <= 1 << 20,
        "header-bytes-max must be 1KiB to 1MiB");
    check(faults, callThreads >= 1 && callThreads <= 1024, "call-threads must be 1 to 1024");
    check(faults, connectionsMax >= 0, "connections-max must not be negative");
    positive(faults, connectionAgeMax, "connection-age-max");
    positive(faults, streamSilenceMax, "stream-silence-max");
    check(
        faults,
        publishBytesMax == 0 || publishBytesMax >= PUBLISH_WINDOW_BYTES,
        "publish-bytes-max must be 0 or at least 8MiB");
    return faults;
  }

  private static void check(List<String> faults, boolean holds, String fault) {
    if (!holds) {
      faults.add("grpc." + fault);
    }
  }

  private static void positive(List<String> faults, Duration value, String key) {
    check(faults, value.compareTo(Duration.ofMillis(1)) >= 0, key + " must be positive");
  }
}
