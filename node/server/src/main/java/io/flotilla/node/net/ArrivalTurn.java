package io.flotilla.node.net;

import io.flotilla.node.budget.Account;
import io.flotilla.node.budget.Pool;
import io.flotilla.node.budget.ReadCapacity;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import java.util.concurrent.TimeUnit;

/**
 * A large request's turn to arrive. Many at once would overflow the buffers, and lose their
 * connections before one is complete. So a caller's other large requests are not read meanwhile.
 * They wait for a slow sender only while buffers are scarce, and never for a stalled one. A request
 * that has lost its turn needs another once buffers are scarce. Confined to the event loop.
 */
public final class ArrivalTurn {
  private static final long CHECK_MS = 250;

  /** A turn lasts 30 s at most. */
  private static final int CHECKS_MAX = 120;

  /** So much may always arrive between two turns, with the pings and calls in between. */
  private static final long BETWEEN_TURNS_BYTES = 512 << 10;

  private final Channel channel;
  private final Account account;
  private final ReadCapacity.Permit permit;
  private boolean begun;
  private boolean advanced;
  private boolean kept;
  private long bytesSinceEnd;

  public ArrivalTurn(Channel channel, Account account, long bytes) {
    this.channel = channel;
    this.account = account;
    this.permit = account.readCapacity().arriving().request(bytes, () -> {});
  }

  /** Whether the request may be read. Ask again until it may, or {@link #end} the turn. */
  public boolean hasBegun() {
    if (!begun && permit.isGranted()) {
      begun = true;
      checkSoon(CHECKS_MAX);
    }
    return begun;
  }

  /** Records that more bytes have arrived. */
  public void advance(int bytes) {
    advanced = true;
    bytesSinceEnd += isOver() ? bytes : 0;
  }

  /** Whether the rest of the request must wait for a new turn. */
  public boolean isNeededAgain() {
    return bytesSinceEnd >= BETWEEN_TURNS_BYTES && account.holdsMost(Pool.BUFFERS);
  }

  /** Keeps the turn of a request that is complete, but still in the buffers. */
  public void keep() {
    kept = true;
  }

  private void checkSoon(int left) {
    Runnable check =
        () -> {
          if (left > 0
              && permit.isGranted()
              && (kept || (advanced && account.holdsMost(Pool.BUFFERS)))) {
            advanced = false;
            checkSoon(left - 1);
          } else {
            end();
          }
        };
    var unused = channel.eventLoop().schedule(check, CHECK_MS, TimeUnit.MILLISECONDS);
  }

  /** Lets the next request arrive. */
  public void end() {
    begun = true;
    permit.close();
  }

  public boolean isOver() {
    return begun && !permit.isGranted();
  }
}
