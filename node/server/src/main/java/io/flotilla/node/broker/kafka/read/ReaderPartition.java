package io.flotilla.node.broker.kafka.read;

import com.google.common.base.Ticker;
import com.google.common.cache.CacheBuilder;
import io.flotilla.node.broker.group.ResumeCalls;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.model.Time;

/** A consumer in a partition, on any of its connections; see {@link ResumeCalls#reader}. */
record ReaderPartition(long reader, PartitionId partition) {

  /** For entries that wait for their reader's next request, but not for ever. */
  static CacheBuilder<Object, Object> waiting(Time time) {
    Ticker ticker =
        new Ticker() {
          @Override
          public long read() {
            return time.nanos();
          }
        };
    return CacheBuilder.newBuilder().ticker(ticker).expireAfterWrite(ResumeCalls.WAIT_MAX);
  }
}
