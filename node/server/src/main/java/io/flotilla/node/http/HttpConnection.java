package io.flotilla.node.http;

import io.flotilla.node.budget.Account;
import io.flotilla.node.budget.Budget;
import io.flotilla.node.budget.Holding;
import io.flotilla.node.budget.Pool;
import io.flotilla.node.net.ChargedSocket;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.SimpleChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.ChannelInputShutdownEvent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpDecoderConfig;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpObject;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseStatus;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpServerCodec;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpUtil;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import io.grpc.netty.shaded.io.netty.handler.codec.http.LastHttpContent;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the requests of one HTTP connection, and passes each to the handler when it is complete. So
 * a slow request holds no thread. Request bodies and failed logins are charged to the connection's
 * account. Confined to the event loop.
 */
final class HttpConnection extends SimpleChannelInboundHandler<HttpObject> {

  private static final Logger LOG = LoggerFactory.getLogger(HttpConnection.class);

  /** The rest of a body is dropped. The console rejects a body of this size. */
  private static final int BODY_BYTES_MAX = (2 << 20) + 1;

  private static final int HEAD_BYTES_MAX = 64 << 10;

  /** Header objects take far more heap than the bytes that were sent. */
  private static final int HEADERS_MAX = 200;

  /** The request that is being handled, and those that a client may send ahead. */
  private static final int EXCHANGES_MAX = 2;

  /** How long the next complete request may take. Longer than common scrape intervals. */
  private static final long REQUEST_SECONDS_MAX = 40;

  /** In the form of the console's errors, since only the console takes bodies. */
  private static final byte[] NO_CAPACITY =
      "{\"message\":\"this node has no memory for this request now: try again later\"}"
          .getBytes(StandardCharsets.UTF_8);

  private final Channel channel;
  private final Account account;
  private final HttpPort.Service service;
  private final Executor threads;
  private final Holding heap;
  private final Deque<NettyExchange> exchanges = new ArrayDeque<>();
  private byte @Nullable [] body; // null if it has no room, and is dropped
  private int bodyBytes;
  private @Nullable HttpRequest head;
  private Future<?> timeout;
  private int headers;
  private boolean inputEnded;

  HttpConnection(Channel channel, Account account, HttpPort.Service service, Executor threads) {
    this.channel = channel;
    this.account = account;
    this.service = service;
    this.threads = threads;
    this.heap = account.hold(Pool.HEAP);
    this.timeout = startTimeout(channel);
  }

  private static Future<?> startTimeout(Channel channel) {
    return channel
        .eventLoop()
        .schedule(() -> ChargedSocket.disconnect(channel), REQUEST_SECONDS_MAX, TimeUnit.SECONDS);
  }

  /** The handler that must come before this one. */
  HttpServerCodec codec() {
    DefaultHttpHeadersFactory standard = DefaultHttpHeadersFactory.headersFactory();
    DefaultHttpHeadersFactory counted =
        standard.withNameValidator(
            name -> {
              standard.getNameValidator().validateName(name);
              if (++headers > HEADERS_MAX) {
                throw new IllegalArgumentException("the request has too many headers");
              }
            });
    return new HttpServerCodec(
        new HttpDecoderConfig()
            .setMaxInitialLineLength(HEAD_BYTES_MAX)
            .setMaxHeaderSize(HEAD_BYTES_MAX)
            .setHeadersFactory(counted)
            .setTrailersFactory(counted));
  }

  String address() {
    return ChargedSocket.address(channel);
  }

  /** Whether a request is being handled. */
  boolean isBusy() {
    return !exchanges.isEmpty();
  }

  void disconnect() {
    account.close();
    ChargedSocket.disconnect(channel);
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, HttpObject part)
      throws IOException, URISyntaxException {
    if (account.isClosed()) {
      return;
    }
    if (part instanceof HttpRequest request) {
      head = request;
    }
    HttpRequest request = Objects.requireNonNull(head);
    if (part.decoderResult().isFailure() || exchanges.size() == EXCHANGES_MAX) {
      throw new ProtocolException("the request is malformed, or exceeds a limit");
    }
    if (part instanceof HttpRequest) {
      body = allocateBody(request);
    }
    if (part instanceof HttpContent content && body != null) {
      int size = Math.min(content.content().readableBytes(), body.length - bodyBytes);
      content.content().readBytes(body, bodyBytes, size);
      bodyBytes += size;
    }
    if (part instanceof LastHttpContent) {
      long charged = body == null ? 0 : body.length;
      var input = body == null ? null : new ByteArrayInputStream(body, 0, bodyBytes);
      exchanges.add(new NettyExchange(channel, request, input, () -> finished(charged)));
      body = null;
      bodyBytes = 0;
      headers = 0;
      timeout.cancel(false);
      if (exchanges.size() == 1) {
        start(exchanges.element());
      }
    }
  }

  /** Charges a whole body at once. Bodies that grew side by side would close each other. */
  private byte @Nullable [] allocateBody(HttpRequest request) {
    int size =
        HttpUtil.isTransferEncodingChunked(request)
            ? BODY_BYTES_MAX
            : (int) Math.min(HttpUtil.getContentLength(request, 0L), BODY_BYTES_MAX);
    return size == 0 || heap.tryAdd(size) ? new byte[size] : null;
  }

  private void start(NettyExchange exchange) {
    if (service.probes().contains(exchange.getRequestURI().getPath())) {
      handle(exchange);
      return;
    }
    try {
      threads.execute(() -> handle(exchange));
    } catch (RejectedExecutionException noThread) {
      disconnect();
    }
  }

  /** May run on any thread. */
  private void handle(NettyExchange exchange) {
    long before = Budget.threadNanos();
    try {
      if (exchange.bodyFits()) {
        service.handler().handle(exchange);
      } else {
        refuse(exchange);
      }
    } catch (IOException e) {
      LOG.debug("an HTTP client has disconnected", e);
      disconnect();
    } catch (RuntimeException e) {
      LOG.warn("an HTTP request failed", e);
      disconnect();
    }
    if (exchange.getResponseCode() >= HttpResponseStatus.BAD_REQUEST.code()) {
      var unused = account.spend(Budget.threadNanos() - before);
    }
  }

  private static void refuse(NettyExchange exchange) throws IOException {
    try (exchange) {
      exchange.getResponseHeaders().set("Content-Type", "application/json");
      exchange.sendResponseHeaders(
          HttpResponseStatus.SERVICE_UNAVAILABLE.code(), NO_CAPACITY.length);
      exchange.getResponseBody().write(NO_CAPACITY);
    }
  }

  private void finished(long charged) {
    heap.add(-charged);
    exchanges.remove();
    if (isBusy()) {
      start(exchanges.element());
    } else if (inputEnded) {
      disconnect();
    } else if (channel.isActive()) {
      timeout = startTimeout(channel);
    }
  }

  /** Tools such as netcat close their output, and then wait for the response. */
  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    inputEnded |= event instanceof ChannelInputShutdownEvent;
    if (inputEnded && !isBusy()) {
      disconnect();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    timeout.cancel(false);
    heap.close();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    LOG.debug("closing an HTTP connection", cause);
    if (!isBusy() && (cause instanceof ProtocolException || cause instanceof URISyntaxException)) {
      var unused =
          context.writeAndFlush(
              new DefaultFullHttpResponse(HttpVersion.HTTP_1_0, HttpResponseStatus.BAD_REQUEST));
    }
    disconnect();
  }
}
