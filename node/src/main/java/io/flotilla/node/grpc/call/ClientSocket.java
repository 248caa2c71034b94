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
 * The socket of the port for clients. Counts its connections and closes those beyond the limit as
 * soon as they are accepted, so that clients never take the files that store and Raft log need;
 * whoever is turned away sees UNAVAILABLE, and tries another node or later. Connections that have
 * not logged in make room first. Closes also those from which nothing came for too long, not even
 * an answer to a ping. Thread-safe.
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

  /** Whether connections are being turned away; said once, until a tenth of them has gone. */
  private volatile boolean full;

  /**
   * @param max connections that may be open
   * @param silenceMax a connection from which nothing came for so long is closed
   * @param encrypted others are told that they have to be
   */
  public ClientSocket(int max, Duration silenceMax, RequestMeters meters, boolean encrypted) {
    this.encrypted = encrypted;
    this.max = max;
    this.silenceMax = silenceMax;
    this.meters = meters;
    this.anonymous = new AnonymousConnections(meters);
  }

  /**
   * Belongs behind the {@link CallGate}: the connection of a call that gets there has logged in.
   */
  public ServerInterceptor logins() {
    return anonymous;
  }

  /** Has the server listen on this socket. */
  public void serve(NettyServerBuilder server) {
    server.bossEventLoopGroup(loops).workerEventLoopGroup(loops).channelFactory(this::open);
  }

  private ServerChannel open() {
    ServerChannel socket =
        Epoll.isAvailable() ? new EpollServerSocketChannel() : new NioServerSocketChannel();
    socket.pipeline().addLast(this); // Ahead of what gRPC adds.
    return socket;
  }

  /** A connection was accepted; always on the same event loop. */
  @Override
  public void channelRead(ChannelHandlerContext context, Object accepted) {
    Channel connection = (Channel) accepted;
    if (meters.connections() >= max && !anonymous.evictOldest()) {
      connection.unsafe().closeForcibly();
      if (!full) {
        full = true;
        LOG.warn("connections are refused, {} are open: grpc.connections-max, ulimit -n", max);
      }
      return;
    }
    meters.connected();
    var unused = connection.closeFuture().addListener(closed -> gone());
    connection.pipeline().addLast(new SilenceWatch(silenceMax)); // Ahead of what gRPC adds.
    if (encrypted) {
      anonymous.watch(connection);
      connection.pipeline().addLast(new EncryptionNotice());
    }
    context.fireChannelRead(accepted);
  }

  /**
   * gRPC's own way would cancel each call, and a client that was only stopped for a while, as on a
   * laptop that slept, would be told CANCELLED, which nobody retries. A connection that is gone is
   * UNAVAILABLE.
   */
  private static final class SilenceWatch extends IdleStateHandler {
    SilenceWatch(Duration silenceMax) {
      super(silenceMax.toMillis(), 0, 0, TimeUnit.MILLISECONDS);
    }

    /** Closes from here on outwards: no handler says a last word. */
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

  /** Ends the event loops, when the server has ended. */
  @Override
  public void close() {
    var unused = loops.shutdownGracefully(0, END_SECONDS_MAX, TimeUnit.SECONDS);
  }
}
