package io.flotilla.node.router;

import io.flotilla.certs.NodeTls;
import io.flotilla.node.security.NodeSecurity;
import io.grpc.ChannelCredentials;
import io.grpc.ClientInterceptor;
import io.grpc.ConnectivityState;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC channels to the client ports of the other nodes. Each node has one shared channel.
 * Streams are numerous and long-lived, so they use other channels, called lanes: a few for the
 * sessions of consumer group members, and one for events. Thread-safe.
 */
public final class PeerChannels implements AutoCloseable {

  private static final long KEEP_ALIVE_SECONDS = 10;
  private static final long KEEP_ALIVE_TIMEOUT_SECONDS = 5;
  private static final long PLAINTEXT_GRACE_SECONDS = 5;

  /** The number of session channels per node. One connection allows too few concurrent calls. */
  private static final int SESSION_LANES = 8;

  /** The lane for forwarded publish and fetch streams. */
  public static final int EVENT_LANE = SESSION_LANES;

  private final int messageBytesMax;
  private final NodeSecurity security;
  private final List<ClientInterceptor> headers;
  private final Map<String, PeerEncryption> encryption = new ConcurrentHashMap<>();
  private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();

  private volatile boolean closed;

  /**
   * @param headers adds the identity; a node that asks to join has none yet
   */
  public PeerChannels(int messageBytesMax, NodeSecurity security, SenderHeaders... headers) {
    this.headers = List.of(headers);
    this.messageBytesMax = messageBytesMax;
    this.security = security;
  }

  /** The channel to an address; connects when first used. */
  public ManagedChannel to(String host, int port) {
    return channel(host + ":" + port, host, port);
  }

  /** One of the lanes for sessions. The same key always gets the same lane. */
  public static int sessionLane(String key) {
    return Math.floorMod(key.hashCode(), SESSION_LANES);
  }

  /** The channel of a lane; connects when first used. */
  public ManagedChannel lane(String host, int port, int lane) {
    return channel(laneKey(host, port, lane), host, port);
  }

  private static String laneKey(String host, int port, int lane) {
    return host + ":" + port + "/" + lane;
  }

  private ManagedChannel channel(String key, String host, int port) {
    PeerEncryption peer =
        encryption.computeIfAbsent(
            host + ":" + port, address -> new PeerEncryption(address, security));
    NodeTls tls = peer.encrypted() ? security.tls() : null;
    if (tls != null && security.observes()) {
      closeLater(channels.remove(host + ":" + port));
      for (int lane = 0; lane <= EVENT_LANE; lane++) {
        closeLater(channels.remove(laneKey(host, port, lane)));
      }
    }
    ManagedChannel channel =
        channels.computeIfAbsent(
            tls == null ? key : key + "/tls", missing -> open(host, port, tls, peer));
    if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      // Callers have their own backoff. gRPC's backoff would grow to two minutes, and a node that
      // is back would appear unreachable for that long.
      channel.resetConnectBackoff();
    }
    return channel;
  }

  /**
   * Lets unary calls finish, then ends the plaintext streams. Their owners reopen them with TLS.
   */
  private static void closeLater(@Nullable ManagedChannel plain) {
    if (plain != null) {
      CompletableFuture.delayedExecutor(PLAINTEXT_GRACE_SECONDS, TimeUnit.SECONDS)
          .execute(plain::shutdownNow);
    }
  }

  private ManagedChannel open(String host, int port, @Nullable NodeTls tls, PeerEncryption peer) {
    ChannelCredentials credentials =
        tls == null
            ? InsecureChannelCredentials.create()
            : TlsChannelCredentials.newBuilder()
                .keyManager(tls.keys())
                .trustManager(tls.trust())
                .build();
    return NettyChannelBuilder.forAddress(host, port, credentials)
        .intercept(peer)
        .intercept(headers)
        .maxInboundMessageSize(messageBytesMax)
        .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
        .keepAliveTimeout(KEEP_ALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .keepAliveWithoutCalls(true)
        .build();
  }

  /** Whether each channel needs responses to Hello, to choose between TLS and plaintext. */
  boolean learnsEncryption() {
    return security.observes();
  }

  /** Whether the channels are closed, so that no more calls may be made. */
  public boolean closed() {
    return closed;
  }

  @Override
  public void close() {
    closed = true;
    channels.values().forEach(ManagedChannel::shutdownNow);
  }
}
