package io.flotilla.node.grpc.call;

import io.flotilla.node.metrics.RequestMeters;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import java.net.SocketAddress;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Limits the connections that have not authenticated yet. When there are too many, the oldest is
 * closed. When their estimated total memory exceeds a limit, the largest is closed if it is
 * unusually large, otherwise the oldest. Unauthenticated connections never cause a new connection
 * to be rejected, so they cannot lock users out. As an interceptor behind the {@link CallGate}, it
 * detects which connections have authenticated. Thread-safe.
 */
final class AnonymousConnections implements ServerInterceptor {

  private static final int CONNECTIONS_MAX = 1_000;
  private static final long BYTES_MAX = 32 << 20;

  /** A legitimate client's first calls may send this much before they are authenticated. */
  private static final long USUAL_BYTES_MAX = 2 << 20;

  /** The approximate heap use of an open HTTP/2 stream. A dozen bytes are enough to open one. */
  private static final long STREAM_BYTES = 4 << 10;

  /** The two addresses of a connection, by which a call identifies it. */
  private record Ends(@Nullable SocketAddress local, @Nullable SocketAddress remote) {}

  private final Map<Ends, Anonymous> open = new ConcurrentHashMap<>(); // written under this lock
  private final RequestMeters meters;
  private long accepted; // guarded by this
  private long bytes; // guarded by this

  AnonymousConnections(RequestMeters meters) {
    this.meters = meters;
  }

  /** Starts tracking a connection that was just accepted. */
  void watch(Channel connection) {
    connection.pipeline().addLast(new Anonymous(connection));
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Anonymous loggedIn =
        open.get(
            new Ends(
                call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR),
                call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)));
    if (loggedIn != null) {
      forget(loggedIn);
    }
    return next.startCall(call, headers);
  }

  /** Closes the oldest unauthenticated connection. Returns false if there is none. */
  boolean evictOldest() {
    return evict(each -> -each.number);
  }

  private synchronized boolean evict(ToLongFunction<Anonymous> highest) { // guards open
    if (open.isEmpty()) {
      return false;
    }
    Anonymous chosen = Collections.max(open.values(), Comparator.comparingLong(highest));
    forget(chosen);
    meters.evicted();
    chosen.close.run();
    return true;
  }

  private synchronized void add(Anonymous connection) { // guards open and accepted
    connection.number = accepted++;
    Anonymous closed = open.get(connection.ends); // Closed, but not yet reported by its event loop.
    if (closed != null) {
      forget(closed);
    }
    open.put(connection.ends, connection);
    if (open.size() > CONNECTIONS_MAX) {
      evictOldest();
    }
  }

  private synchronized void resize(Anonymous connection, long size) { // guards bytes
    if (!connection.forgotten) {
      bytes += size - connection.size;
      connection.size = size;
      while (bytes > BYTES_MAX) {
        evict(each -> each.size > USUAL_BYTES_MAX ? each.size : -each.number);
      }
    }
  }

  private synchronized void forget(Anonymous connection) { // guards open and bytes
    connection.forgotten = true;
    if (open.remove(connection.ends, connection)) {
      bytes -= connection.size;
    }
  }

  /** An unauthenticated connection. Receives its bytes before TLS does, on its event loop. */
  private final class Anonymous extends ChannelInboundHandlerAdapter {
    private final Ends ends;
    private Runnable close = () -> {};
    private long number;
    private long received;
    private long size;
    private volatile boolean forgotten;

    Anonymous(Channel connection) {
      this.ends = new Ends(connection.localAddress(), connection.remoteAddress());
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      close =
          () -> {
            var unused = context.close(); // Bypasses gRPC, which would wait for its calls.
          };
      add(this);
      var unused = context.channel().closeFuture().addListener(closed -> forget(this));
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object read) {
      received += ((ByteBuf) read).readableBytes();
      context.fireChannelRead(read);
      if (!forgotten && context.channel().isActive()) {
        Http2ConnectionHandler http2 = context.pipeline().get(Http2ConnectionHandler.class);
        int streams = http2 == null ? 0 : http2.connection().numActiveStreams();
        long unsent = Math.min(context.channel().bytesBeforeWritable(), BYTES_MAX);
        resize(this, received + streams * STREAM_BYTES + unsent);
      }
    }
  }
}
