package io.flotilla.node.broker.kafka.read;

import com.google.common.base.Ticker;
import com.google.common.cache.CacheBuilder;
import io.flotilla.node.broker.group.ResumeCalls;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.model.Time;
import java.util.Map;

/** A consumer in a partition, on any of its connections; see {@link ResumeCalls#reader}. */
record ReaderPartition(long reader, PartitionId partition) {

  /** A thread-safe map whose entries wait for their reader's next request, but not for ever. */
  static <V> Map<ReaderPartition, V> waiting(Time time, int entriesMax) {
    Ticker ticker =
        new Ticker() {
          @Override
          public long read() {
            return time.nanos();
          }
        };
    return CacheBuilder.newBuilder()
        .ticker(ticker)
        .expireAfterWrite(ResumeCalls.WAIT_MAX)
        .maximumSize(entriesMax)
        .<ReaderPartition, V>build()
        .asMap();
  }
}
