package io.flotilla.node.grpc.call;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.budget.Budget;
import io.flotilla.node.metrics.NodeMeters;
import io.flotilla.node.model.Time;
import io.flotilla.node.net.ChargedSocket;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sixteen large requests arrive slowly, and together they are twice as large as the buffers. */
class SlowArrivalsTest {
  private static final int REQUEST_BYTES = 15 << 20;
  private static final int STEP_MS = 10;
  private static final int STEPS_MAX = 60_000;

  private int closed;

  @ParameterizedTest
  @ValueSource(ints = {16 << 10, 64 << 10})
  void allArriveAndNoConnectionIsClosed(int bytesPerStep) {
    var limits = new Budget.Limits(120 << 20, 99, 1, 2);
    try (Budget budget = new Budget(limits, new NodeMeters(), Time.SYSTEM)) {
      List<Sender> senders = Stream.generate(() -> new Sender(budget)).limit(16).toList();
      byte[] frame = new byte[bytesPerStep];
      for (int step = 0; step < STEPS_MAX && !senders.stream().allMatch(Sender::isDone); step++) {
        senders.forEach(sender -> sender.step(frame));
      }

      assertThat(closed).as("closed connections").isZero();
      assertThat(senders).allMatch(Sender::isDone);
    }
  }

  /** A connection with one request. Its clock moves only in steps. */
  private final class Sender {
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final LargeMessages.Progress stream = new LargeMessages.Progress();
    private final ChargedSocket socket;
    private final LargeMessages messages;
    private int sent;

    Sender(Budget budget) {
      channel.freezeTime();
      socket = new ChargedSocket(budget.user("anna", () -> closed++), false);
      messages = new LargeMessages(channel, socket);
      messages.received(stream, Unpooled.buffer().writeByte(0).writeInt(REQUEST_BYTES));
    }

    void step(byte[] frame) {
      channel.advanceTimeBy(STEP_MS, TimeUnit.MILLISECONDS);
      channel.runScheduledPendingTasks();
      if (channel.config().isAutoRead() && !isDone()) {
        sent += frame.length;
        socket.buffers().add(frame.length);
        messages.received(stream, Unpooled.wrappedBuffer(frame));
        socket.buffers().add(isDone() ? -sent : 0);
      }
    }

    boolean isDone() {
      return sent == REQUEST_BYTES;
    }
  }
}
