package io.flotilla.node.raft.interceptor;

import io.flotilla.node.disk.DiskBudget;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * Backpressure for a follower that applies entries more slowly than it receives them. Ratis 3.3
 * keeps each entry on the heap until it is applied, without a limit. This class stops reading a
 * leader's stream while too many of its bytes wait to be applied. Heartbeats have their own stream,
 * and continue.
 *
 * <p>Entries that the others have committed already arrive only as fast as they are applied. If the
 * log caught up first, each new entry would come in its own request, and take processor time from
 * applying.
 *
 * <p>It also pauses a replay before it fills the disk. Other entries may delete events, so they
 * wait only after a large request, and only while the next flush would hardly fit. A follower that
 * falls behind meanwhile needs a replay. Thread-safe.
 */
public final class ApplyBacklogInterceptor implements ServerInterceptor {

  private static final Executor NEXT_CHECK =
      CompletableFuture.delayedExecutor(5, TimeUnit.MILLISECONDS, Runnable::run);

  /** About the heap that an entry takes besides its bytes. */
  private static final int ENTRY_OVERHEAD_BYTES = 512;

  private static final int UNAPPLIED_ENTRIES_MAX = 256;

  /**
   * A request is part of a replay if it is this large, and this far or 8 MiB behind the commit
   * index.
   */
  private static final int REPLAY_BYTES_MIN = 8 << 10;

  private static final int REPLAY_ENTRIES_MIN = 32;

  /** A replay that lacks less, such as that of the metadata, does not wait for the others. */
  private static final long SHORT_REPLAY_BYTES = 4 << 20;

  /** By then a flush and a purge have freed what they can. A deletion needs a rebuild to arrive. */
  private static final long PAUSE_NANOS_MAX = TimeUnit.MINUTES.toNanos(1);

  private final LongAdder received = new LongAdder();
  private final Set<Backlog> streams = ConcurrentHashMap.newKeySet();
  private final Set<Backlog> replays = ConcurrentHashMap.newKeySet();
  private final DiskSpace space;
  private final DiskBudget budget;
  private final Function<RaftGroupId, @Nullable Progress> progress;
  private final LongSupplier bytesMax;

  /** The indexes of a replica's last applied and last committed entries. */
  public record Progress(long applied, long committed) {}

  /** The disk space for replays. */
  public interface DiskSpace {
    /** Takes the bytes of all replays: those that wait to be applied, and those still to come. */
    boolean isLacking(long unappliedBytes, long missingBytes);
  }

  /**
   * @param progress of a group's local replica; null if it is not open
   * @param bytesMax the unapplied bytes of one stream above which it is paused
   */
  public ApplyBacklogInterceptor(
      Function<RaftGroupId, @Nullable Progress> progress,
      LongSupplier bytesMax,
      DiskSpace space,
      DiskBudget budget) {
    this.progress = progress;
    this.bytesMax = bytesMax;
    this.space = space;
    this.budget = budget;
  }

  /** The bytes of all entries that have arrived, repeated ones included. */
  public long receivedBytes() {
    return received.sum();
  }

  /** The bytes that have arrived on open streams, and are not applied yet. */
  public long unappliedBytes() {
    return streams.stream().mapToLong(Backlog::unappliedBytes).sum();
  }

  /** Whether a group's replay waits for disk space, or another stream has for a minute. */
  public boolean lacksSpace(RaftGroupId group) {
    return streams.stream().anyMatch(stream -> stream.lacksSpace && group.equals(stream.group));
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Backlog backlog = new Backlog();
    ServerCall<Q, A> pausing =
        new SimpleForwardingServerCall<>(call) {
          // gRPC calls this after each message, to get the next one.
          @Override
          public void request(int messages) {
            if (backlog.isFull() && !isCancelled()) {
              NEXT_CHECK.execute(() -> request(messages));
            } else {
              super.request(messages);
            }
          }
        };
    return new SimpleForwardingServerCallListener<>(next.startCall(pausing, headers)) {
      @Override
      public void onMessage(Q message) {
        if (message instanceof AppendEntriesRequestProto append && append.getEntriesCount() > 0) {
          backlog.add(append);
          streams.add(backlog);
        }
        super.onMessage(message);
      }

      @Override
      public void onCancel() {
        streams.remove(backlog);
        replays.remove(backlog);
        super.onCancel();
      }

      @Override
      public void onComplete() {
        streams.remove(backlog);
        replays.remove(backlog);
        super.onComplete();
      }
    };
  }

  /** The entries that one stream has delivered, and that are not applied yet. */
  private final class Backlog {
    private final NavigableMap<Long, Integer> sizeByIndex = new TreeMap<>();
    private volatile long bytes;
    private volatile long missingBytes;
    private volatile boolean lacksSpace;
    private long committed;
    private long arrivedNanos;

    /** Whether the last request began with a committed entry. */
    private boolean late;

    /** Whether the last request had at least {@link #REPLAY_BYTES_MIN}. */
    private boolean large;

    private volatile @Nullable RaftGroupId group;

    synchronized void add(AppendEntriesRequestProto append) {
      group = ProtoUtils.toRaftGroupId(append.getServerRequest().getRaftGroupId());
      forget(sizeByIndex.tailMap(append.getEntries(0).getIndex(), true)); // They are sent again.
      for (LogEntryProto entry : append.getEntriesList()) {
        int size = entry.getSerializedSize() + ENTRY_OVERHEAD_BYTES;
        sizeByIndex.put(entry.getIndex(), size);
        bytes += size;
        received.add(entry.getSerializedSize());
      }
      // The request's own commit index ends at its last entry.
      committed =
          append.getCommitInfosList().stream()
              .mapToLong(CommitInfoProto::getCommitIndex)
              .max()
              .orElse(0);
      late = committed >= append.getEntries(0).getIndex();
      long missing = committed - sizeByIndex.lastKey();
      missingBytes = Math.max(0, missing) * (append.getSerializedSize() / append.getEntriesCount());
      arrivedNanos = System.nanoTime();
      budget.charge(append.getSerializedSize());
      large = append.getSerializedSize() >= REPLAY_BYTES_MIN;
      if (large && (missing >= REPLAY_ENTRIES_MIN || missingBytes >= 2 * SHORT_REPLAY_BYTES)) {
        replays.add(this);
      } else {
        replays.remove(this);
      }
    }

    synchronized long unappliedBytes() {
      Progress now = group == null || bytes == 0 ? null : progress.apply(group);
      if (now == null) {
        return 0;
      }
      forget(sizeByIndex.headMap(now.applied(), true));
      return bytes;
    }

    synchronized boolean isFull() {
      Progress now = group == null ? null : progress.apply(group);
      if (now == null) {
        lacksSpace = false;
        return false;
      }
      forget(sizeByIndex.headMap(now.applied(), true));
      if (now.applied() >= committed) { // A rebuild may have overtaken the replay.
        replays.remove(this);
      }
      lacksSpace =
          replays.contains(this)
              && space.isLacking(
                  sum(replay -> replay.bytes),
                  missingBytes < SHORT_REPLAY_BYTES
                      ? missingBytes
                      : sum(replay -> replay.missingBytes));
      if (lacksSpace) {
        return true;
      }
      if (large && budget.isSpent()) {
        lacksSpace = System.nanoTime() - arrivedNanos > PAUSE_NANOS_MAX;
        return true;
      }
      // With nothing to apply, the replica needs the next message for its commit index.
      long unapplied = now.committed() - now.applied();
      return (bytes > bytesMax.getAsLong() && unapplied > 0)
          || (late && unapplied > UNAPPLIED_ENTRIES_MAX);
    }

    private long sum(ToLongFunction<Backlog> size) {
      return replays.stream().mapToLong(size).sum();
    }

    private synchronized void forget(NavigableMap<Long, Integer> entries) {
      for (int size : entries.values()) {
        bytes -= size;
      }
      entries.clear();
    }
  }
}
