package io.flotilla.node.grpc.call;

import com.google.common.util.concurrent.RateLimiter;
import io.flotilla.node.net.ChargedSocket;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs that a Kafka client has connected to the gRPC port. Its first bytes are a small length, and
 * it could not read any error. One per connection, confined to its event loop.
 */
final class WrongPortWarning extends ChannelInboundHandlerAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(WrongPortWarning.class);
  private static final RateLimiter WARNINGS = RateLimiter.create(0.1);

  @Override
  public void channelRead(ChannelHandlerContext context, Object read) {
    if (read instanceof ByteBuf bytes
        && bytes.readableBytes() >= Short.BYTES
        && bytes.getShort(bytes.readerIndex()) == 0
        && WARNINGS.tryAcquire()) {
      LOG.warn(
          "a Kafka client seems to use the gRPC port: set kafka.port, and connect there host={}",
          ChargedSocket.address(context.channel()));
    }
    context.pipeline().remove(this);
    context.fireChannelRead(read);
  }
}
