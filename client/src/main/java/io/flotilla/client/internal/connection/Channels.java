package io.flotilla.client.internal.connection;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import io.grpc.stub.MetadataUtils;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * HTTP/2 connections to each node, opened on first use and shared by everything the client does:
 * one, and another for each {@link #CALLS_PER_CONNECTION} calls that are open at once, since a node
 * lets only so many of them run on a connection, and the rest would wait for streams that never
 * end. Thread-safe.
 */
public final class Channels implements AutoCloseable {

  /** Larger answers than this are refused; batches of a cluster are far smaller. */
  static final int INBOUND_BYTES_MAX = 16 << 20;

  /** Far below the 1,000 that nodes allow. */
  static final int CALLS_PER_CONNECTION = 100;

  /** A host that swallows connection attempts is given up after this. */
  static final int CONNECT_TIMEOUT_MS = 3_000;

  private static final int CLOSE_MS_MAX = 500;
  private static final int TERMINATION_SECONDS_MAX = 30;
  private static final int KEEPALIVE_SECONDS = 10;
  private static final int KEEPALIVE_TIMEOUT_SECONDS = 5;

  private static final Metadata.Key<String> CLIENT =
      Metadata.Key.of("flotilla-client", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> ROUTE =
      Metadata.Key.of("flotilla-route", Metadata.ASCII_STRING_MARSHALLER);

  private final ClientInterceptor proxied;
  private final ClientInterceptor direct;
  private final Credentials credentials;
  private final EventLoopGroup loops;
  private final Class<? extends io.grpc.netty.shaded.io.netty.channel.Channel> socketType;
  private final Map<Address, Pool> pools = new HashMap<>();

  /** Also the connections to nodes that have left the cluster, while calls are open on them. */
  private final Set<ManagedChannel> opened = ConcurrentHashMap.newKeySet();

  private final CallbackThreads callbacks = new CallbackThreads();
  private volatile boolean closed;

  /**
   * @param credentials whom this client trusts, and who it is
   */
  Channels(String clientHeader, Credentials credentials) {
    this.credentials = credentials;
    Metadata headers = new Metadata();
    headers.put(CLIENT, clientHeader);
    this.proxied = MetadataUtils.newAttachHeadersInterceptor(headers);
    Metadata withRoute = new Metadata();
    withRoute.merge(headers);
    withRoute.put(ROUTE, "direct");
    this.direct = MetadataUtils.newAttachHeadersInterceptor(withRoute);
    // Our own, to be gone when the client is closed: the loops that all gRPC channels share linger
    // for a second, and a JVM that exits waits 300 ms for threads that wait for the network.
    ThreadFactory threads = new DefaultThreadFactory("flotilla-client-io", true);
    this.loops = loops(threads);
    this.socketType = Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class;
  }

  /** As Netty 4.1 has them, too, which older versions of gRPC carry. */
  @SuppressWarnings("deprecation")
  private static EventLoopGroup loops(ThreadFactory threads) {
    if (Epoll.isAvailable()) { // A conditional expression would name what both extend: Netty 4.2's.
      return new EpollEventLoopGroup(threads);
    }
    return new NioEventLoopGroup(threads);
  }

  /** A channel for calls to this node. */
  public Channel to(ServerRoute route) {
    return ClientInterceptors.intercept(pool(route.address()), route.direct() ? direct : proxied);
  }

  // synchronized: guards pools
  private synchronized Pool pool(Address address) {
    if (closed) {
      throw new IllegalStateException("the client is closed");
    }
    return pools.computeIfAbsent(address, Pool::new);
  }

  /** Ends connections to nodes that are no longer part of the cluster. */
  synchronized void retain(Collection<Address> wanted) {
    pools
        .entrySet()
        .removeIf(
            entry -> {
              boolean gone = !wanted.contains(entry.getKey());
              if (gone) {
                entry.getValue().all().forEach(ManagedChannel::shutdown);
              }
              return gone;
            });
  }

  private ManagedChannel open(Address address) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(address.host(), address.port(), credentials.ofConnection())
            .eventLoopGroup(loops)
            .channelType(socketType)
            .executor(callbacks)
            .proxyDetector(target -> null) // https.proxyHost is for the world outside
            .maxInboundMessageSize(INBOUND_BYTES_MAX)
            .keepAliveTime(KEEPALIVE_SECONDS, TimeUnit.SECONDS)
            .keepAliveTimeout(KEEPALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
            .disableRetry()
            .build();
    opened.removeIf(ManagedChannel::isTerminated);
    opened.add(channel);
    return closed ? channel.shutdownNow() : channel; // close() may not have seen it.
  }

  /**
   * Ends the connections, then the callbacks of their calls, then the event loops. Each needs the
   * next one until it has ended. Waits {@link #CLOSE_MS_MAX} at most; the rest goes on in the
   * background.
   */
  @Override
  public void close() {
    closed = true;
    opened.forEach(ManagedChannel::shutdownNow);
    callbacks.execute(this::endCallbacksAfterConnections);
    loops.terminationFuture().awaitUninterruptibly(CLOSE_MS_MAX);
  }

  private void endCallbacksAfterConnections() {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TERMINATION_SECONDS_MAX);
    try {
      for (ManagedChannel channel : opened) {
        channel.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    callbacks.shutdown();
  }

  /**
   * Runs gRPC's callbacks, with as many threads as gRPC's shared executor would have. A callback
   * may use an event loop after its connection has ended, so the loops end after the last one. A
   * call that starts later fails at once, in the caller's thread.
   */
  private final class CallbackThreads extends ThreadPoolExecutor {
    CallbackThreads() {
      super(
          0,
          Integer.MAX_VALUE,
          1,
          TimeUnit.MINUTES,
          new SynchronousQueue<>(),
          new DefaultThreadFactory("flotilla-client-callback", true),
          (late, pool) -> late.run());
    }

    @Override
    protected void terminated() {
      var unused = loops.shutdownGracefully(0, CLOSE_MS_MAX, TimeUnit.MILLISECONDS);
    }
  }

  /** A connection, and how many calls are open on it. */
  private record Connection(ManagedChannel channel, AtomicInteger calls) {}

  /** All connections to a node, seen as one. */
  private final class Pool extends Channel {
    private final Address address;
    private final List<Connection> connections = new ArrayList<>(); // guarded by this

    Pool(Address address) {
      this.address = address;
    }

    synchronized List<ManagedChannel> all() {
      return connections.stream().map(Connection::channel).toList();
    }

    /** The first with room; kept, for who had many calls open will have them again. */
    private synchronized Connection pick() {
      for (Connection connection : connections) {
        if (connection.calls().get() < CALLS_PER_CONNECTION) {
          return connection;
        }
      }
      Connection another = new Connection(open(address), new AtomicInteger());
      connections.add(another);
      return another;
    }

    @Override
    public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
      Connection connection = pick();
      ManagedChannel channel = connection.channel();
      ConnectivityState state = channel.getState(false);
      if (state == ConnectivityState.TRANSIENT_FAILURE) {
        // The pause between attempts is ours; gRPC's own would grow to two minutes.
        channel.resetConnectBackoff();
      } else if (state == ConnectivityState.IDLE) {
        // Looks the name up again. gRPC would first wait for the address that the node had when
        // the connection ended; a pod that was restarted has another one.
        channel.enterIdle();
      }
      return new SimpleForwardingClientCall<>(channel.newCall(method, credentials.with(options))) {
        @Override
        public void start(Listener<A> listener, Metadata headers) {
          connection.calls().incrementAndGet();
          super.start(
              new SimpleForwardingClientCallListener<>(listener) {
                @Override
                public void onClose(Status status, Metadata trailers) {
                  connection.calls().decrementAndGet();
                  super.onClose(credentials.explain(status), trailers);
                }
              },
              headers);
        }
      };
    }

    @Override
    public String authority() {
      return address.toString();
    }
  }
}
