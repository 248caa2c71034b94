package io.flotilla.node.broker.member;

import io.flotilla.proto.internal.v1.OpenSessionResponse;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Passes a coordinator's messages to a member's serial executor. Assignments could pile up there
 * while the user is throttled. Each lists all of the member's partitions, so only the newest is
 * kept. Thread-safe.
 */
public final class NewestAssignment {

  private final AtomicReference<@Nullable OpenSessionResponse> waiting = new AtomicReference<>();
  private final Executor serial;
  private final Consumer<OpenSessionResponse> receiver;

  public NewestAssignment(Executor serial, Consumer<OpenSessionResponse> receiver) {
    this.serial = serial;
    this.receiver = receiver;
  }

  public void offer(OpenSessionResponse news) {
    if (!news.hasAssignment()) {
      serial.execute(() -> receiver.accept(news));
    } else if (waiting.getAndSet(news) == null) {
      serial.execute(() -> receiver.accept(Objects.requireNonNull(waiting.getAndSet(null))));
    }
  }
}
