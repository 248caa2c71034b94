package io.flotilla.node.kafka.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.kafka.wire.protocol.ApiKeys;
import io.flotilla.node.budget.Budget;
import io.flotilla.node.budget.Pool;
import io.flotilla.node.kafka.call.ParsingReceiver;
import io.flotilla.node.metrics.NodeMeters;
import io.flotilla.node.model.Time;
import io.flotilla.node.security.NodeSecurity;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A target of FuzzTest. No bytes make the splitting of frames or the parsing of requests throw, or
 * use up the heap.
 */
public final class FrameFuzzer {
  private static final Budget BUDGET =
      new Budget(new Budget.Limits(72 << 20, 9, 1, 1), new NodeMeters(), Time.SYSTEM);
  private static final NodeSecurity OPEN = NodeSecurity.none();

  private FrameFuzzer() {}

  public static List<byte[]> seeds() {
    List<byte[]> frames = new ArrayList<>();
    for (ApiKeys key : ApiKeys.clientApis()) {
      for (short version : List.of(key.oldestVersion(), key.latestVersion())) {
        // Zeros, or ones in flexible versions, are mostly empty strings and arrays.
        byte[] body = new byte[60];
        Arrays.fill(body, 1, body.length, (byte) (key.requestHeaderVersion(version) - 1));
        frames.add(
            ByteBuffer.allocate(74)
                .putInt(70)
                .putShort(key.id)
                .putShort(version)
                .putInt(1)
                .putShort((short) 0)
                .put(body)
                .array());
      }
    }
    return frames;
  }

  public static void fuzzerTestOneInput(byte[] input) {
    EmbeddedChannel channel = new EmbeddedChannel();
    ParsingReceiver receiver = new ParsingReceiver();
    FrameChannel frames = new FrameChannel(channel, BUDGET, 10);
    frames.chargeTo(null); // Otherwise the budget would delay the reads.
    frames.deliverTo(receiver, OPEN, null);
    int half = input.length / 2;
    channel.writeInbound(
        Unpooled.copiedBuffer(input, 0, half),
        Unpooled.copiedBuffer(input, half, input.length - half));

    assertThat(BUDGET.held(Pool.HEAP)).isZero();
    channel.finishAndReleaseAll();
    assertThat(receiver.receivedBytes).isLessThanOrEqualTo(input.length);
    assertThat(receiver.reasons)
        .allMatch(why -> why.startsWith("the client ") || why.startsWith("a request has "));
  }
}
