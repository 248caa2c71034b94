package io.flotilla.node.broker.kafka.read;

import io.flotilla.node.broker.group.ResumeCalls;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.router.Router;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * The offsets that this node has told readers with resume points. A fetch at that offset shows that
 * the answer has arrived. KafkaJS and franz-go send it on another connection. Thread-safe.
 */
final class Answers {
  /** About 3 MB. The points of a forgotten answer stay until they are overdue. */
  private static final int UNUSED_MAX = 20_000;

  private record Told(long offset, long version) {}

  private final Map<ReaderPartition, Told> unused;
  private final ResumeCalls leaders;

  Answers(Router router) {
    var waiting = ReaderPartition.waiting(router.clock()).maximumSize(UNUSED_MAX);
    unused = waiting.<ReaderPartition, Told>build().asMap();
    leaders = new ResumeCalls(router);
  }

  void add(long reader, PartitionId partition, long offset, long version) {
    unused.put(new ReaderPartition(reader, partition), new Told(offset, version));
  }

  /** Notes a fetch. Does not wait for the leader. */
  void fetches(LongSupplier reader, PartitionId partition, long offset) {
    if (unused.isEmpty()) {
      return;
    }
    var key = new ReaderPartition(reader.getAsLong(), partition);
    Told told = unused.get(key);
    if (told != null && told.offset == offset && unused.remove(key, told)) {
      leaders.used(partition, key.reader(), told.version);
    }
  }
}
