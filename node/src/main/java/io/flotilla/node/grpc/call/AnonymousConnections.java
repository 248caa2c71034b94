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
 * Bounds the connections on which nobody has logged in yet. When they are too many, the oldest is
 * closed. When they may hold too much memory together, a very large one is closed, or else the
 * oldest. A new connection is never refused for their sake, so they keep no user out. As an
 * interceptor behind the {@link CallGate} it learns who has logged in. Thread-safe.
 */
final class AnonymousConnections implements ServerInterceptor {

  private static final int CONNECTIONS_MAX = 1_000;
  private static final long BYTES_MAX = 32 << 20;

  /** A user's first calls may bring this much before they are authenticated. */
  private static final long USUAL_BYTES_MAX = 2 << 20;

  /** About what an open HTTP/2 stream takes of the heap; a dozen bytes are enough to open one. */
  private static final long STREAM_BYTES = 4 << 10;

  /** All that a call knows of its connection. */
  private record Ends(@Nullable SocketAddress local, @Nullable SocketAddress remote) {}

  private final Map<Ends, Anonymous> open = new ConcurrentHashMap<>(); // changed under this
  private final RequestMeters meters;
  private long accepted; // guarded by this
  private long bytes; // guarded by this

  AnonymousConnections(RequestMeters meters) {
    this.meters = meters;
  }

  /** Follows a connection that was just accepted. */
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

  /** Makes room for another connection; false if all have logged in. */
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
    Anonymous closed = open.get(connection.ends); // Its event loop has not said so yet.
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

  /** One of them. Sees its bytes before TLS does, on its event loop. */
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
            var unused = context.close(); // From here outwards: gRPC would wait for its calls.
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
