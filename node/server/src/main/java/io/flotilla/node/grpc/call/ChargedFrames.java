package io.flotilla.node.grpc.call;

import io.flotilla.node.budget.Holding;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufHolder;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelOutboundBuffer;
import io.grpc.netty.shaded.io.netty.channel.ChannelOutboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelPipeline;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Connection;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Error;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Headers;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Charges what a connection holds in gRPC's transport: messages that are not complete or not yet
 * asked for, and responses that the client does not read. gRPC limits these for each stream only.
 * Also creates the {@link ChargedCall} of each stream. Confined to the event loop.
 */
final class ChargedFrames extends Http2FrameListenerDecorator {

  /**
   * The estimated size of the objects for one frame, and for a stream that has no call any more.
   */
  static final int OBJECT_BYTES = 512;

  /** Headers and TLS records that are not complete. Netty closes a connection that has more. */
  private static final int PARTIAL_BYTES_MAX = 128 << 10;

  /** gRPC asks for a stream's tracer while it reads the headers, and does not name the stream. */
  private static final ThreadLocal<@Nullable ChargedCall> OPENING = new ThreadLocal<>();

  /** Makes each stream's {@link ChargedCall} its tracer. */
  static final ServerStreamTracer.Factory TRACERS =
      new ServerStreamTracer.Factory() {
        @Override
        public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
          ChargedCall call = Objects.requireNonNull(OPENING.get());
          OPENING.set(null);
          return call.tracer();
        }
      };

  private final ClientConnection connection;
  private final Holding buffers;
  private final Http2Connection http2;
  private final Http2Connection.PropertyKey callKey;
  private final LargeMessages largeMessages;
  private long partialBytes;

  /** What {@link Writes} has charged. The socket's queue holds a part of the same bytes. */
  private long responseBytes;

  /** The size of the DATA frames that the current read has completed. */
  private int deliveredBytes;

  private ChargedFrames(ClientConnection connection, Http2ConnectionHandler grpc) {
    super(grpc.decoder().frameListener());
    this.connection = connection;
    this.buffers = connection.socket().buffers();
    this.largeMessages = new LargeMessages(connection.channel(), connection.socket());
    this.http2 = grpc.connection();
    this.callKey = http2.newKey();
  }

  /** Starts charging. Called when HTTP/2 has begun, before the first stream. */
  static void install(ClientConnection connection) {
    connection.ready();
    ChannelPipeline pipeline = connection.channel().pipeline();
    Http2ConnectionHandler grpc = pipeline.get(Http2ConnectionHandler.class);
    ChargedFrames frames = new ChargedFrames(connection, grpc);
    grpc.decoder().frameListener(frames);
    pipeline.addBefore(pipeline.context(grpc).name(), null, frames.new Reads());
    pipeline.addLast(frames.new Writes());
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext context,
      int id,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean exclusive,
      int padding,
      boolean last)
      throws Http2Exception {
    partialBytes = 0;
    Http2Stream stream = http2.stream(id);
    if (stream.getProperty(callKey)
        != null) { // gRPC would start a second call, and lose the first.
      throw Http2Exception.connectionError(Http2Error.PROTOCOL_ERROR, "a request has no trailers");
    }
    ChargedCall call = new ChargedCall(connection);
    stream.setProperty(callKey, call);
    OPENING.set(call);
    try {
      super.onHeadersRead(context, id, headers, dependency, weight, exclusive, padding, last);
    } finally {
      if (OPENING.get() != null) { // gRPC has rejected the headers, and drops the stream's data.
        call.unparsed().close();
      }
      OPENING.set(null);
    }
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean last)
      throws Http2Exception {
    partialBytes = 0;
    int size = data.readableBytes();
    deliveredBytes += size;
    ChargedCall call = http2.stream(id).getProperty(callKey);
    boolean first = call != null && call.takeFirstFrame() && size >= UnparsedFrames.PREFIX_BYTES;
    if (call != null && first) {
      call.announced(data.getUnsignedInt(data.readerIndex() + 1));
    }
    if (call == null || !call.isRequestRejected()) {
      return pass(context, id, data, padding, last);
    }
    // The frames of a rejected request are dropped, and an empty message takes its place at the
    // end.
    // An earlier error would make the client reset the stream, and many resets close a connection.
    // Flow control counts the dropped bytes here, and the prefix when gRPC has read that message.
    int dropped = size + padding - (first ? UnparsedFrames.PREFIX_BYTES : 0);
    ByteBuf empty = Unpooled.wrappedBuffer(new byte[UnparsedFrames.PREFIX_BYTES]);
    return dropped + (last ? pass(context, id, empty, 0, true) : 0);
  }

  /**
   * Copies the frame. It is a slice of a larger buffer, all of which one byte could keep in memory.
   */
  private int pass(ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean last)
      throws Http2Exception {
    int size = data.readableBytes();
    ChargedCall call = http2.stream(id).getProperty(callKey);
    if (call != null) {
      call.unparsed().received(size);
      if (call.arriving != null) {
        largeMessages.received(call.arriving, data);
      }
    }
    ByteBuf copy = context.alloc().ioBuffer(size, size).writeBytes(data, data.readerIndex(), size);
    try {
      return super.onDataRead(context, id, copy, padding, last);
    } finally {
      copy.release();
    }
  }

  @Override
  public void onPingAckRead(ChannelHandlerContext context, long data) throws Http2Exception {
    partialBytes = 0;
    super.onPingAckRead(context, data);
  }

  /** After each read, estimates what the connection holds outside its messages. */
  private final class Reads extends ChannelInboundHandlerAdapter {

    private long charged;

    @Override
    public void channelRead(ChannelHandlerContext context, Object read) {
      int size = ((ByteBuf) read).readableBytes();
      deliveredBytes = 0;
      context.fireChannelRead(read);
      partialBytes = Math.min(PARTIAL_BYTES_MAX, partialBytes + Math.max(0, size - deliveredBytes));
      ChannelOutboundBuffer unsent = context.channel().unsafe().outboundBuffer();
      if (unsent != null) {
        long now =
            partialBytes
                + ((long) http2.numActiveStreams() + unsent.size()) * OBJECT_BYTES
                + Math.max(0, unsent.totalPendingWriteBytes() - responseBytes);
        buffers.add(now - charged);
        charged = now;
      }
    }
  }

  /** Charges each part of a response until the socket has taken it. */
  private final class Writes extends ChannelOutboundHandlerAdapter {

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
      if (message instanceof ByteBufHolder frame) {
        long size = (long) frame.content().capacity() + OBJECT_BYTES;
        charge(size);
        var unused = promise.addListener(written -> charge(-size));
      }
      var unused = context.write(message, promise);
    }

    private void charge(long bytes) {
      responseBytes += bytes;
      buffers.add(bytes);
    }
  }
}
