package io.flotilla.node.broker.read;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.node.broker.request.CallAccount;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.budget.ReadCapacity;
import io.flotilla.proto.types.v1.StoredBatch;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ReaderPermitTest {

  private static final int LARGE = 15 << 20;

  private final ReadCapacity.Limit limit = ReadCapacity.of(() -> 16 << 20).served();
  private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
  private final CallAccount charged = RequestContext.ofNode(Duration.ZERO, tasks::add).account();
  private final ReaderPermit first = new ReaderPermit(limit, charged, tasks::add, () -> {}, null);
  private final ReaderPermit second = new ReaderPermit(limit, charged, tasks::add, () -> {}, null);

  @Test
  void aBusyStreamGivesUpItsPermitOnceItsResponseHasLeft() throws InterruptedException {
    assertThat(first.take(LARGE)).isTrue();
    assertThat(second.take(100)).isTrue();
    assertThat(second.take(LARGE)).isFalse();

    first.releaseIfUsed();
    assertThat(first.take(LARGE)).isFalse();
    awaitPermit(second);

    assertThat(second.take(LARGE)).isTrue();
  }

  @Test
  void smallBatchesPassWhileAnotherStreamHasThePermit() {
    var batch = StoredBatch.newBuilder();
    batch.getBatchBuilder().setPayload(ByteString.copyFrom(new byte[30_000]));
    assertThat(first.take(LARGE)).isTrue();

    assertThat(second.takeSome(List.of(batch.build(), batch.build(), batch.build()))).hasSize(2);
    assertThat(second.waits()).isFalse();
  }

  @Test
  @Tag("campaign")
  void aStreamThatIsNotReadLosesItsPermit() throws InterruptedException {
    assertThat(first.take(LARGE)).isTrue();
    assertThat(second.take(LARGE)).isFalse();

    awaitPermit(second);

    assertThat(second.take(LARGE)).isTrue();
  }

  private void awaitPermit(ReaderPermit permit) throws InterruptedException {
    while (permit.waits()) {
      tasks.take().run();
    }
  }
}
