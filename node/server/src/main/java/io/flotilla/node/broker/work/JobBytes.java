package io.flotilla.node.broker.work;

import io.flotilla.node.broker.read.ReaderPermit;
import io.flotilla.node.broker.request.CallAccount;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.stream.SerialExecutor;
import io.flotilla.node.budget.ReadCapacity;
import io.flotilla.node.model.FlotillaException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Reserves the memory of a response with jobs before they are read, and keeps it until the call has
 * ended. Large responses take turns with the caller's other large reads. Thread-safe; used once.
 */
final class JobBytes {
  private final CompletableFuture<Void> reserved = new CompletableFuture<>();
  private final CallAccount account;
  private final Executor serial;
  private final ReaderPermit permit;
  private volatile int bytes;

  JobBytes(CallAccount account, ReadCapacity.Limit limit) {
    this.account = account;
    this.serial = new SerialExecutor(account, reserved::completeExceptionally, () -> {});
    this.permit = new ReaderPermit(limit, account, serial, this::takePermit, null);
  }

  /** Fails with THROTTLED if the caller has no room even for a small response. */
  CompletableFuture<Void> reserve(int wanted) {
    if (wanted <= ReaderPermit.FREE_BYTES_MAX) {
      try {
        account.reserve(wanted);
        bytes = wanted;
        reserved.complete(null);
      } catch (FlotillaException noRoom) {
        reserved.completeExceptionally(noRoom);
      }
    } else {
      bytes = wanted;
      serial.execute(this::takePermit);
      account.whenEnded(this::release);
    }
    return reserved;
  }

  private void takePermit() {
    if (permit.take(bytes)) {
      reserved.complete(null);
    }
  }

  /** Gives the memory back before the call ends. */
  void release() {
    if (bytes <= ReaderPermit.FREE_BYTES_MAX) {
      account.release(bytes);
      bytes = 0;
    } else {
      serial.execute(permit::release);
    }
    if (!reserved.isDone()) {
      reserved.completeExceptionally(RequestContext.ended());
    }
  }
}
