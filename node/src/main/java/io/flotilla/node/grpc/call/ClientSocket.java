package io.flotilla.node.grpc.call;

import io.flotilla.node.metrics.RequestMeters;
import io.grpc.ServerInterceptor;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollIoHandler;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.timeout.IdleStateEvent;
import io.grpc.netty.shaded.io.netty.handler.timeout.IdleStateHandler;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The socket of the client port. Counts its connections, and closes those beyond the limit as soon
 * as they are accepted. So clients never use up the file descriptors that the store and the Raft
 * log need. A rejected client gets UNAVAILABLE, and retries on another node or later.
 * Unauthenticated connections are evicted first. Also closes connections that have sent nothing for
 * too long, not even a response to a ping. Thread-safe.
 */
@ChannelHandler.Sharable
public final class ClientSocket extends ChannelInboundHandlerAdapter implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ClientSocket.class);
  private static final long END_SECONDS_MAX = 1;

  private final int max;
  private final Duration silenceMax;
  private final RequestMeters meters;
  private final boolean encrypted;
  private final AnonymousConnections anonymous;
  private final EventLoopGroup loops =
      new MultiThreadIoEventLoopGroup(
          new DefaultThreadFactory("flotilla-grpc-io", true),
          Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());

  /** Whether connections are being rejected. Logged once, and reset below 90 % of the limit. */
  private volatile boolean full;

  /**
   * @param max the limit on open connections
   * @param silenceMax a connection that receives nothing for this long is closed
   * @param encrypted whether TLS is required; plaintext clients then get an error
   */
  public ClientSocket(int max, Duration silenceMax, RequestMeters meters, boolean encrypted) {
    this.encrypted = encrypted;
    this.max = max;
    this.silenceMax = silenceMax;
    this.meters = meters;
    this.anonymous = new AnonymousConnections(meters);
  }

  /** Marks a call's connection as authenticated. Must run after the {@link CallGate}. */
  public ServerInterceptor logins() {
    return anonymous;
  }

  /** Makes the server listen on this socket. */
  public void serve(NettyServerBuilder server) {
    server.bossEventLoopGroup(loops).workerEventLoopGroup(loops).channelFactory(this::open);
  }

  private ServerChannel open() {
    ServerChannel socket =
        Epoll.isAvailable() ? new EpollServerSocketChannel() : new NioServerSocketChannel();
    socket.pipeline().addLast(this); // Runs before gRPC's handlers.
    return socket;
  }

  /** Handles an accepted connection. Always runs on the same event loop. */
  @Override
  public void channelRead(ChannelHandlerContext context, Object accepted) {
    Channel connection = (Channel) accepted;
    if (meters.connections() >= max && !anonymous.evictOldest()) {
      connection.unsafe().closeForcibly();
      if (!full) {
        full = true;
        LOG.warn(
            "rejecting new connections, {} are open; see grpc.connections-max, ulimit -n", max);
      }
      return;
    }
    meters.connected();
    var unused = connection.closeFuture().addListener(closed -> gone());
    connection.pipeline().addLast(new IdleCloser(silenceMax)); // Runs before gRPC's handlers.
    if (encrypted) {
      anonymous.watch(connection);
      connection.pipeline().addLast(new EncryptionNotice());
    }
    context.fireChannelRead(accepted);
  }

  /**
   * Closes an idle connection, which the client sees as UNAVAILABLE. gRPC's own mechanism would
   * cancel each call. A client that was only paused, as on a sleeping laptop, would then get
   * CANCELLED, which clients do not retry.
   */
  private static final class IdleCloser extends IdleStateHandler {
    IdleCloser(Duration silenceMax) {
      super(silenceMax.toMillis(), 0, 0, TimeUnit.MILLISECONDS);
    }

    /** Closes the socket directly, so that no later handler can send a final message. */
    @Override
    protected void channelIdle(ChannelHandlerContext context, IdleStateEvent event) {
      var unused = context.close();
    }
  }

  private void gone() {
    meters.disconnected();
    if (full && meters.connections() < max - max / 10) {
      full = false;
      LOG.info("connections are accepted again");
    }
  }

  /** Stops the event loops. Called after the server has stopped. */
  @Override
  public void close() {
    var unused = loops.shutdownGracefully(0, END_SECONDS_MAX, TimeUnit.SECONDS);
  }
}
