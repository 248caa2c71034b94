package io.flotilla.node.broker.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.model.Isolation;
import io.flotilla.node.partition.PartitionSetFixture;
import io.flotilla.proto.v1.FetchStreamResponse;
import io.flotilla.proto.v1.ListedOffset;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class LocalFetchTest extends PartitionSetFixture {

  @Test
  void aReplicaThatLagsBehindTheStartNamesTheLeadersHistoryForIt() {
    publishMetadata(topic(true));
    ListedOffset start = ListedOffset.newBuilder().setOffset(5).setHistory(77).build();
    var charged = RequestContext.ofNode(Duration.ZERO, Runnable::run).account();
    var permit =
        new ReaderPermit(charged.readCapacity().served(), charged, Runnable::run, () -> {}, null);
    var fetch =
        new LocalFetch(
            1,
            led(),
            start,
            ReadFormat.EVENT_LISTS,
            Isolation.READ_COMMITTED,
            RequestContext.ofNode(Duration.ZERO, Runnable::run),
            Integer.MAX_VALUE,
            permit,
            Runnable::run,
            () -> {});

    FetchStreamResponse first = Objects.requireNonNull(fetch.next(100));

    assertThat(first.getStartedAt()).isEqualTo(5);
    assertThat(first.getHighWatermark()).isEqualTo(5);
    assertThat(first.getHistory()).isEqualTo(77);
    assertThat(fetch.next(100)).isNull();
  }
}
