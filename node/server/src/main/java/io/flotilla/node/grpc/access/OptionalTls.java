package io.flotilla.node.grpc.access;

import io.flotilla.node.net.ServerTls;
import io.grpc.netty.shaded.io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.ByteToMessageDecoder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.util.AsciiString;
import java.util.List;

/**
 * Accepts connections with and without TLS on the client port, in the mode {@code observe}. gRPC
 * has no public API for that. Runs on event loops.
 */
record OptionalTls(SslContext tls) implements ProtocolNegotiator {

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
    return new ByteToMessageDecoder() {
      @Override
      protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        ProtocolNegotiator chosen =
            in.getByte(in.readerIndex()) == ServerTls.HANDSHAKE
                ? InternalProtocolNegotiators.serverTls(tls)
                : InternalProtocolNegotiators.serverPlaintext();
        context.pipeline().addAfter(context.name(), null, chosen.newHandler(grpc));
        context.fireUserEventTriggered(InternalProtocolNegotiationEvent.getDefault());
        context.pipeline().remove(this);
      }
    };
  }

  @Override
  public AsciiString scheme() {
    return AsciiString.of("https");
  }

  @Override
  public void close() {}
}
