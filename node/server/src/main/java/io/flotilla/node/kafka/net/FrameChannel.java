package io.flotilla.node.kafka.net;

import io.flotilla.node.broker.request.Caller;
import io.flotilla.node.budget.Account;
import io.flotilla.node.budget.Budget;
import io.flotilla.node.budget.Holding;
import io.flotilla.node.budget.Pool;
import io.flotilla.node.kafka.call.Connection;
import io.flotilla.node.kafka.call.Transport;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.net.ChargedSocket;
import io.flotilla.proto.types.v1.ErrorReason;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.ByteToMessageDecoder;
import io.grpc.netty.shaded.io.netty.handler.timeout.IdleStateEvent;
import io.grpc.netty.shaded.io.netty.handler.timeout.IdleStateHandler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The socket of one Kafka client. It splits the input into frames, and charges buffers and frames
 * to the caller. A frame gets its heap only when all of it has arrived, so a false length costs
 * nothing. While the caller has no room for a frame, reading pauses. Confined to the event loop,
 * except as {@link Transport} says.
 */
final class FrameChannel extends ByteToMessageDecoder implements Transport {
  private static final int FRAME_BYTES_MAX = 16 << 20;
  private static final int ANONYMOUS_FRAME_BYTES_MAX = 512 << 10;

  /** The estimated heap of a request without its frame and its fields. */
  private static final int CALL_BYTES = 4 << 10;

  private static final long ROOM_PAUSE_MS = 20;

  /** Kafka's default of {@code connections.max.idle.ms}. */
  private static final Duration IDLE_MAX = Duration.ofMinutes(10);

  /** How long the last responses may take to leave. */
  private static final Duration CLOSING_MAX = Duration.ofSeconds(5);

  private final Channel channel;
  private final Budget budget;
  private final Account anonymous;
  private final Holding asNew;
  private final ChargedSocket socket;
  private volatile boolean loggedIn;
  private @Nullable Connection connection;
  private long chargedBytes;
  private boolean paused;
  private boolean awaitsRoom;
  private boolean closing;

  /**
   * @param newMax the limit on connections without a login, including this one
   */
  FrameChannel(Channel channel, Budget budget, int newMax) {
    this.channel = channel;
    this.budget = budget;
    this.anonymous = budget.anonymous("kafka", ChargedSocket.address(channel), this::disconnect);
    this.asNew = anonymous.hold(Pool.NEW_CONNECTIONS);
    this.socket = new ChargedSocket(anonymous, true);
    anonymous.shrinkTo(Pool.NEW_CONNECTIONS, newMax - 1L);
    asNew.add(1);
  }

  void deliverTo(Connection receiver) {
    connection = receiver;
    var idle = new IdleStateHandler(0, 0, IDLE_MAX.toMillis(), TimeUnit.MILLISECONDS);
    channel.pipeline().addLast(socket, idle, this);
    var unused = channel.closeFuture().addListener(closed -> closed());
  }

  private Connection connection() {
    return Objects.requireNonNull(connection);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object read) throws Exception {
    super.channelRead(context, read);
    long held = internalBuffer().capacity();
    socket.buffers().add(held - chargedBytes);
    chargedBytes = held;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    if (closing) {
      in.skipBytes(in.readableBytes());
    }
    if (paused || awaitsRoom || in.readableBytes() < Integer.BYTES) {
      return;
    }
    int length = in.getInt(in.readerIndex());
    int max = loggedIn ? FRAME_BYTES_MAX : ANONYMOUS_FRAME_BYTES_MAX;
    if (length < Connection.FRAME_BYTES_MIN || length > max) {
      connection().close(describe(length, max));
    } else if (in.readableBytes() - Integer.BYTES >= length) {
      Holding heap = account().hold(Pool.HEAP);
      if (heap.tryAdd((long) length + CALL_BYTES)) {
        byte[] frame = new byte[length];
        in.skipBytes(Integer.BYTES).readBytes(frame);
        connection().receive(ByteBuffer.wrap(frame), heap);
      } else {
        awaitRoom(true);
        var unused =
            channel
                .eventLoop()
                .schedule(() -> awaitRoom(false), ROOM_PAUSE_MS, TimeUnit.MILLISECONDS);
      }
    }
  }

  private static String describe(int length, int max) {
    int first = length >>> 24;
    if (first == 0x16) {
      return "the client uses TLS, and this port does not";
    }
    return first >= 'A' && first <= 'Z'
        ? "the client speaks HTTP or gRPC, and this port is for Kafka clients"
        : "a request has %d bytes; at most %d are allowed".formatted(length, max);
  }

  private void awaitRoom(boolean waits) {
    awaitsRoom = waits;
    readingChanged();
  }

  @Override
  public void pause(boolean now) {
    if (paused != now) {
      paused = now;
      readingChanged();
    }
  }

  private void readingChanged() {
    socket.pause(channel, paused || awaitsRoom);
    if (!paused && !awaitsRoom) {
      execute(this::decodeBuffered);
    }
  }

  private void decodeBuffered() {
    ChannelHandlerContext context = channel.pipeline().context(this);
    try {
      if (context != null && !closing) {
        channelRead(context, Unpooled.EMPTY_BUFFER);
      }
    } catch (Exception e) {
      exceptionCaught(context, e);
    }
  }

  @Override
  public void send(List<ByteBuffer> parts) {
    int length = parts.stream().mapToInt(ByteBuffer::remaining).sum();
    socket.buffers().add(length);
    ByteBuf frame = channel.alloc().ioBuffer(Integer.BYTES + length).writeInt(length);
    parts.forEach(part -> frame.writeBytes(part.duplicate()));
    var unused = channel.writeAndFlush(frame).addListener(sent -> socket.buffers().add(-length));
  }

  @Override
  public boolean isWritable() {
    return channel.isWritable();
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (channel.isWritable()) {
      execute(connection()::pump);
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof IdleStateEvent) {
      disconnect();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable thrown) {
    if (thrown instanceof IOException) {
      disconnect(); // The client has gone.
    } else {
      connection().close(String.valueOf(thrown));
    }
  }

  @Override
  public void execute(Runnable task) {
    try {
      channel.eventLoop().execute(task);
    } catch (RejectedExecutionException stopped) {
      // The event loop has closed its channels.
    }
  }

  @Override
  public String host() {
    return ChargedSocket.address(channel);
  }

  @Override
  public Account account() {
    return socket.account();
  }

  @Override
  public synchronized void loggedIn(Caller caller) {
    if (loggedIn || anonymous.isClosed()) {
      return;
    }
    Account own =
        caller.standsForMany()
            ? budget.unlimited("anybody", this::disconnect)
            : budget.user(caller.name(), this::disconnect);
    if (!own.hold(Pool.CONNECTIONS).tryAdd(1)) {
      own.close();
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_CONNECTION_LIMIT,
          "this node has reached its limit of connections (grpc.connections-max)");
    }
    asNew.close();
    own.payForLogin(anonymous);
    socket.chargeTo(own);
    loggedIn = true;
  }

  @Override
  public void close() {
    if (!closing) {
      closing = true;
      var unused =
          channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
      if (channel.isOpen()) {
        var unusedToo =
            channel
                .eventLoop()
                .schedule(this::disconnect, CLOSING_MAX.toMillis(), TimeUnit.MILLISECONDS);
      }
    }
  }

  private void disconnect() {
    ChargedSocket.disconnect(channel);
  }

  private synchronized void closed() {
    closing = true;
    connection().closed();
    anonymous.close();
    account().close();
  }
}
