package io.flotilla.node.http;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.sun.net.httpserver.HttpHandler;
import io.flotilla.node.budget.Account;
import io.flotilla.node.budget.Budget;
import io.flotilla.node.net.ChargedSocket;
import io.flotilla.task.TaskThread;
import io.grpc.netty.shaded.io.netty.bootstrap.ServerBootstrap;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpServerExpectContinueHandler;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * The server and the threads of an HTTP port. A new connection is always accepted. At the limit it
 * replaces another, so that no client can keep probes out. The JDK's server cannot do that, so this
 * is Netty behind the JDK's handler interface. Handlers may block: each request gets its own
 * thread.
 */
final class HttpPort implements AutoCloseable {

  /** Each connection uses a file descriptor, and the store needs those too. */
  private static final int CONNECTIONS_MAX = 100;

  /**
   * What a port serves.
   *
   * @param probes paths whose handling never blocks; they need no thread
   * @param tls creates the engine of a connection; null for plain HTTP
   */
  record Service(HttpHandler handler, Set<String> probes, @Nullable Supplier<SSLEngine> tls) {}

  private final String name;
  private final Budget budget;
  private final ExecutorService threads;

  /** Oldest first. Confined to the event loop. */
  private final Set<HttpConnection> open = new LinkedHashSet<>();

  private @Nullable EventLoopGroup loop;
  private @Nullable Channel listener;

  HttpPort(String name, Budget budget) {
    this.name = name;
    this.budget = budget;
    this.threads = TaskThread.pool(TaskThread.daemons("flotilla-" + name), CONNECTIONS_MAX, 0);
  }

  /** Starts listening. The key is the setting of the port, for the error message. */
  void serve(String host, String key, int port, Service service) {
    loop =
        new MultiThreadIoEventLoopGroup(
            1,
            new DefaultThreadFactory("flotilla-" + name + "-io", true),
            NioIoHandler.newFactory());
    ChannelFuture bound =
        new ServerBootstrap()
            .group(loop)
            .channel(NioServerSocketChannel.class)
            .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    accept(channel, service);
                  }
                })
            .bind(new InetSocketAddress(host, port))
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw new UncheckedIOException(
          "cannot listen on http.host " + host + ", " + key + " " + port,
          bound.cause() instanceof IOException e ? e : new IOException(bound.cause()));
    }
    listener = bound.channel();
  }

  private void accept(Channel channel, Service service) {
    if (open.size() >= CONNECTIONS_MAX) {
      Multiset<String> addresses = HashMultiset.create();
      open.forEach(each -> addresses.add(each.address()));
      HttpConnection leastUseful =
          Collections.min(
              open,
              Comparator.<HttpConnection>comparingInt(each -> -addresses.count(each.address()))
                  .thenComparing(HttpConnection::isBusy));
      open.remove(leastUseful);
      leastUseful.disconnect();
    }
    Account account =
        budget.anonymous(
            name, ChargedSocket.address(channel), () -> ChargedSocket.disconnect(channel));
    HttpConnection connection = new HttpConnection(channel, account, service, threads);
    open.add(connection);
    var unused =
        channel
            .closeFuture()
            .addListener(closed -> {
              open.remove(connection);
              account.close();
            });
    Supplier<SSLEngine> tls = service.tls;
    channel.pipeline().addLast(new ChargedSocket(account, tls != null));
    if (tls != null) {
      channel.pipeline().addLast(new SslHandler(tls.get()));
    }

    channel
        .pipeline()
        .addLast(connection.codec(), new HttpServerExpectContinueHandler(), connection);
  }

  @Override
  public void close() {
    // An event loop that is told to stop while it runs a task may leave its channels open.
    if (listener != null && listener.isOpen()) {
      var unused = listener.close().awaitUninterruptibly();
      listener.eventLoop().execute(() -> open.forEach(HttpConnection::disconnect));
    }
    if (loop != null) {
      var unused =
          loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
    }
    threads.shutdownNow();
    TaskThread.end(threads, "flotilla-" + name);
  }
}
