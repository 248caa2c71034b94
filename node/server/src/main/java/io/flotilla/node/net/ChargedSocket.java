package io.flotilla.node.net;

import io.flotilla.node.budget.Account;
import io.flotilla.node.budget.Budget;
import io.flotilla.node.budget.Holding;
import io.flotilla.node.budget.Pool;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.socket.ChannelInputShutdownEvent;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Charges the CPU time of reading a connection: the TLS handshake, decryption and framing. While
 * the account is delayed, each read waits for its turn, and TCP holds the client back. Must come
 * before those handlers in the pipeline. Confined to the event loop, unless a method says
 * otherwise.
 */
public final class ChargedSocket extends ChannelDuplexHandler {

  /** One TLS record. More would let a connection keep its turn for long. */
  private static final int TURN_BYTES_MAX = 16 << 10;

  /** The least that a turn costs. It is paid in advance, so that turns do not all begin at once. */
  private static final long TURN_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  private final Deque<ByteBuf> waiting = new ArrayDeque<>(2);
  private final Holding buffers;
  private volatile Account account;
  private boolean delayed;
  private boolean served;
  private boolean paused;
  private boolean inputEnded;

  /**
   * @param firstReadWaits false if a connection's first bytes are cheap, and must never wait
   */
  public ChargedSocket(Account account, boolean firstReadWaits) {
    this.account = account;
    this.buffers = account.hold(Pool.BUFFERS);
    this.delayed = firstReadWaits && account.spend(0);
  }

  /**
   * Closes a registered channel from any thread. Bypasses its handlers, which may wait for calls.
   */
  public static void disconnect(Channel channel) {
    try {
      channel.eventLoop().execute(() -> channel.unsafe().close(channel.newPromise()));
    } catch (RejectedExecutionException stopped) {
      // The event loop has closed its channels.
    }
  }

  /** The address of the channel's client, without the port. */
  public static String address(Channel channel) {
    return channel.remoteAddress() instanceof InetSocketAddress at ? at.getHostString() : "";
  }

  /** The account that pays. Thread-safe. */
  public Account account() {
    return account;
  }

  /** What the connection holds in the transport. Thread-safe. */
  public Holding buffers() {
    return buffers;
  }

  /** Charges another account from now on. Thread-safe. */
  public void chargeTo(Account other) {
    account = other;
    buffers.moveTo(other);
  }

  /** Stops or resumes reading, for a later handler that has no room. */
  public void pause(Channel channel, boolean now) {
    paused = now;
    channel.config().setAutoRead(mayRead());
  }

  /** Netty closes a channel that reads again after the end of its input. */
  private boolean mayRead() {
    return !paused && waiting.isEmpty() && !inputEnded;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object read) {
    ByteBuf bytes = (ByteBuf) read;
    if (!delayed && waiting.isEmpty()) {
      pass(context, bytes, 0);
      return;
    }
    buffers.add(bytes.capacity());
    waiting.add(bytes);
    if (waiting.size() == 1) {
      context.channel().config().setAutoRead(false);
      awaitTurn(context);
    }
  }

  private void pass(ChannelHandlerContext context, ByteBuf bytes, long paidNanos) {
    Account payer = account;
    if (payer.isClosed()) {
      bytes.release();
      return;
    }
    if (!served) { // After a long wait it is the oldest, and would be closed during its login.
      served = true;
      payer.renew();
    }
    long before = Budget.threadNanos();
    context.fireChannelRead(bytes);
    delayed = payer.spend(Math.max(0, Budget.threadNanos() - before - paidNanos));
  }

  /** A permitted caller gets whole reads at their real cost. Otherwise it could not catch up. */
  private void awaitTurn(ChannelHandlerContext context) {
    Account payer = account;
    payer.execute(
        () -> {
          if (!payer.isClosed()) {
            boolean whole = payer.isPermitted();
            var unused = payer.spend(whole ? 0 : TURN_NANOS);
            context.executor().execute(() -> takeTurn(context, whole));
          }
        });
  }

  private void takeTurn(ChannelHandlerContext context, boolean whole) {
    ByteBuf first = waiting.peek();
    if (first == null) {
      return;
    }
    int size = first.readableBytes();
    ByteBuf part = first.readRetainedSlice(whole ? size : Math.min(size, TURN_BYTES_MAX));
    if (!first.isReadable()) {
      buffers.add(-first.capacity());
      waiting.remove().release();
    }
    pass(context, part, whole ? 0 : TURN_NANOS);
    context.fireChannelReadComplete();
    if (waiting.isEmpty()) {
      context.channel().config().setAutoRead(mayRead());
      if (inputEnded) {
        context.fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
      }
    } else {
      awaitTurn(context);
    }
  }

  /** The end of the input must not overtake the bytes that wait. */
  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    boolean end = event instanceof ChannelInputShutdownEvent;
    inputEnded |= end;
    if (!end || waiting.isEmpty()) {
      context.fireUserEventTriggered(event);
    }
  }

  /** Decoders ask for more bytes by themselves when automatic reading is off. */
  @Override
  public void read(ChannelHandlerContext context) {
    if (mayRead()) {
      context.read();
    }
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    waiting.forEach(ByteBuf::release);
    waiting.clear();
    buffers.close();
  }
}
