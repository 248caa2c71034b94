package io.flotilla.node.net;

import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;

/**
 * Sends an error to a gRPC client that a port cannot serve. Otherwise the connection would close
 * without an explanation. Lets a TLS handshake pass. Implements only as much of HTTP/2 (RFC 9113)
 * and its headers (RFC 7541) as that needs. One per connection, confined to its event loop.
 */
public final class GrpcNotice extends ChannelInboundHandlerAdapter {

  /** The size of the connection preface ("PRI * HTTP/2.0..."), which precedes the first frame. */
  private static final int PREFACE_BYTES = 24;

  private static final int HEAD_BYTES = 9;
  private static final int HEADERS = 1;
  private static final int SETTINGS = 4;
  private static final int END_OF_STREAM_AND_HEADERS = 0x5;
  private static final int STATUS_200 = 0x88;

  /** After this time the client has read the error and disconnected, or never will. */
  private static final long CLOSE_MS = 1_000;

  /** The header of the frame being received. The frame's payload is skipped. */
  private final ByteBuf head = Unpooled.buffer(HEAD_BYTES, HEAD_BYTES);

  private final Status.Code code;
  private final String text;
  private int skip = PREFACE_BYTES;
  private boolean plain;

  /** Each call fails with this code, and this text of at most 126 ASCII characters. */
  public GrpcNotice(Status.Code code, String text) {
    this.code = code;
    this.text = text;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object read) {
    if (read instanceof ByteBuf bytes && bytes.isReadable()) {
      if (!plain && bytes.getUnsignedByte(bytes.readerIndex()) == ServerTls.HANDSHAKE) {
        context.pipeline().remove(this);
        context.fireChannelRead(read);
        return;
      }
      if (!plain) {
        plain = true;
        var unused = context.writeAndFlush(frame(SETTINGS, 0, 0, Unpooled.EMPTY_BUFFER));
        Runnable close =
            () -> {
              var unusedToo = context.close();
            };
        var unusedTimer = context.executor().schedule(close, CLOSE_MS, TimeUnit.MILLISECONDS);
      }
      scanFrames(context, bytes);
    }
    ReferenceCountUtil.release(read);
  }

  private void scanFrames(ChannelHandlerContext context, ByteBuf bytes) {
    while (bytes.isReadable()) {
      int passed = Math.min(skip, bytes.readableBytes());
      bytes.skipBytes(passed);
      skip -= passed;
      head.writeBytes(bytes, Math.min(head.writableBytes(), bytes.readableBytes()));
      if (!head.isWritable()) {
        skip = head.readUnsignedMedium();
        int type = head.readByte();
        head.skipBytes(1);
        int stream = head.readInt();
        head.clear();
        if (type == HEADERS) {
          var unused = context.writeAndFlush(responseFor(stream));
        }
      }
    }
  }

  private ByteBuf responseFor(int stream) {
    ByteBuf headers = Unpooled.buffer().writeByte(STATUS_200);
    header(headers, "content-type", "application/grpc");
    header(headers, "grpc-status", Integer.toString(code.value()));
    header(headers, "grpc-message", text);
    return frame(HEADERS, END_OF_STREAM_AND_HEADERS, stream, headers);
  }

  /** Writes an HPACK literal without indexing. Name and value must be shorter than 127 bytes. */
  private static void header(ByteBuf headers, String name, String value) {
    headers.writeByte(0);
    for (String text : new String[] {name, value}) {
      headers.writeByte(text.length()).writeBytes(text.getBytes(StandardCharsets.US_ASCII));
    }
  }

  private static ByteBuf frame(int type, int flags, int stream, ByteBuf content) {
    return Unpooled.buffer()
        .writeMedium(content.readableBytes())
        .writeByte(type)
        .writeByte(flags)
        .writeInt(stream)
        .writeBytes(content);
  }
}
