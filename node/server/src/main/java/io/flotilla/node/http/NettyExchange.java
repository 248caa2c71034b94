package io.flotilla.node.http;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpContext;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpPrincipal;
import io.flotilla.node.net.ChargedSocket;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpObject;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseStatus;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpUtil;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import io.grpc.netty.shaded.io.netty.handler.codec.http.LastHttpContent;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.channels.ClosedChannelException;
import java.time.Instant;
import java.util.Date;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * One HTTP request and its response, on a Netty channel. A write blocks until the socket has taken
 * it, except on the event loop. Written by one thread at a time; {@link #close} may come from any.
 */
final class NettyExchange extends HttpExchange {

  private static final int WRITE_BYTES_MAX = 64 << 10;

  /** A client that reads nothing for this long is disconnected. */
  private static final long STALL_SECONDS_MAX = 30;

  private final Channel channel;
  private final HttpRequest request;
  private final URI uri;
  private final Headers requestHeaders = new Headers();
  private final Headers responseHeaders = new Headers();
  private final @Nullable InputStream requestBody;
  private final Runnable finished;
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile int code = -1;

  /**
   * @param body null if there was no room for it
   * @param finished runs on the event loop when the connection is ready for the next response
   */
  NettyExchange(Channel channel, HttpRequest request, @Nullable InputStream body, Runnable finished)
      throws URISyntaxException {
    this.channel = channel;
    this.request = request;
    this.uri = new URI(request.uri());
    if (uri.getPath() == null || !uri.getPath().startsWith("/")) {
      throw new URISyntaxException(request.uri(), "the path must start with a slash");
    }
    this.requestBody = body;
    this.finished = finished;
    request.headers().forEach(header -> requestHeaders.add(header.getKey(), header.getValue()));
  }

  boolean bodyFits() {
    return requestBody != null;
  }

  /** Without chunks, only the end of the connection can mark the end of a response. */
  private boolean keepsAlive() {
    return request.protocolVersion().equals(HttpVersion.HTTP_1_1) && HttpUtil.isKeepAlive(request);
  }

  @Override
  public void sendResponseHeaders(int status, long length) throws IOException {
    if (code != -1) {
      throw new IOException("the response has begun already");
    }
    code = status;
    HttpResponse response =
        new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status));
    responseHeaders.forEach((name, values) -> response.headers().add(name, values));
    response.headers().set("Date", Date.from(Instant.now()));
    HttpUtil.setKeepAlive(response, keepsAlive());
    if (length == 0) {
      HttpUtil.setTransferEncodingChunked(response, keepsAlive());
    } else if (!getRequestMethod().equals("HEAD")
        && status != HttpURLConnection.HTTP_NOT_MODIFIED) {
      HttpUtil.setContentLength(response, Math.max(0, length));
    }
    send(response);
  }

  private void send(HttpObject part) throws IOException {
    if (closed.get() || !channel.isActive()) {
      throw new ClosedChannelException();
    }
    ChannelFuture written = channel.writeAndFlush(part);
    try {
      if (channel.eventLoop().inEventLoop()
          || (written.await(STALL_SECONDS_MAX, TimeUnit.SECONDS) && written.isSuccess())) {
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    ChargedSocket.disconnect(channel);
    throw new IOException("the client did not take the response", written.cause());
  }

  @Override
  public OutputStream getResponseBody() {
    return new OutputStream() {
      @Override
      public void write(int one) throws IOException {
        write(new byte[] {(byte) one});
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        for (int done = 0; done < length; done += WRITE_BYTES_MAX) {
          int size = Math.min(WRITE_BYTES_MAX, length - done);
          send(new DefaultHttpContent(Unpooled.copiedBuffer(bytes, offset + done, size)));
        }
      }
    };
  }

  @Override
  public void close() {
    if (closed.getAndSet(true) || !channel.isActive()) {
      return;
    }
    if (code == -1) {
      ChargedSocket.disconnect(channel);
      return;
    }
    ChannelFutureListener next =
        keepsAlive() ? written -> finished.run() : ChannelFutureListener.CLOSE;
    var unused = channel.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT).addListener(next);
  }

  @Override
  public Headers getRequestHeaders() {
    return requestHeaders;
  }

  @Override
  public Headers getResponseHeaders() {
    return responseHeaders;
  }

  @Override
  public URI getRequestURI() {
    return uri;
  }

  @Override
  public String getRequestMethod() {
    return request.method().name();
  }

  @Override
  public InputStream getRequestBody() {
    return Objects.requireNonNull(requestBody);
  }

  @Override
  public InetSocketAddress getRemoteAddress() {
    return (InetSocketAddress) channel.remoteAddress();
  }

  @Override
  public InetSocketAddress getLocalAddress() {
    return (InetSocketAddress) channel.localAddress();
  }

  @Override
  public int getResponseCode() {
    return code;
  }

  @Override
  public String getProtocol() {
    return request.protocolVersion().text();
  }

  @Override
  public @Nullable HttpPrincipal getPrincipal() {
    return null;
  }

  @Override
  public HttpContext getHttpContext() {
    throw new UnsupportedOperationException("this server has no contexts or filters");
  }

  @Override
  public Object getAttribute(String name) {
    throw new UnsupportedOperationException("this server has no contexts or filters");
  }

  @Override
  public void setAttribute(String name, Object value) {
    throw new UnsupportedOperationException("this server has no contexts or filters");
  }

  @Override
  public void setStreams(InputStream in, OutputStream out) {
    throw new UnsupportedOperationException("this server has no contexts or filters");
  }
}
