package io.flotilla.node.net;

import io.flotilla.node.budget.Account;
import io.flotilla.node.budget.Pool;
import io.flotilla.node.budget.ReadCapacity;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import java.util.concurrent.TimeUnit;

/**
 * A large request's turn to arrive. Many at once would overflow the buffers, and lose their
 * connections before one is complete. So a caller's other large requests are not read meanwhile.
 * They wait for a slow sender only while buffers are scarce, and never for a stalled one. Confined
 * to the event loop.
 */
public final class ArrivalTurn {
  private static final long CHECK_MS = 250;

  /** A turn lasts 30 s at most. */
  private static final int CHECKS_MAX = 120;

  private final Channel channel;
  private final Account account;
  private final ReadCapacity.Permit permit;
  private boolean begun;
  private boolean advanced;
  private boolean kept;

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
  public void advance() {
    advanced = true;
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

  /** Lets the next request arrive. The rest of this one needs no turn. */
  public void end() {
    begun = true;
    permit.close();
  }

  public boolean isOver() {
    return begun && !permit.isGranted();
  }
}
