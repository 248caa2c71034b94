package io.flotilla.node.simulation.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.node.coordinator.Shard;
import io.flotilla.node.coordinator.ShardContext;
import io.flotilla.node.coordinator.Timers;
import io.flotilla.node.core.Applied;
import io.flotilla.node.core.ShardMachine;
import io.flotilla.node.store.Keys;
import io.flotilla.node.store.Store;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.View;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.Trim;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The smallest shard that sends: it stores a job, sends it to another partition, and then stores
 * that it is done.
 *
 * <p>The protocol has no command for it, so it borrows {@link Trim}: the offset is the job, the
 * flag means "done", and the time is the term in which the command was decided.
 */
final class OutboxShard implements Shard {
  static final ShardMachine.Kind<Jobs> KIND =
      new ShardMachine.Kind<>(
          PartitionCommand.CommandCase.TRIM,
          (store, prefix) -> !Jobs.read(store, prefix).isEmpty(),
          (prefix, store, listener, meter) -> new Jobs(prefix, store, listener));

  /** With a login, commands wait in the coordinator's queue. */
  private static final long OWNER = 7;

  /** The state machine. It has a row for each job. */
  static final class Jobs implements ShardMachine {
    private final long prefix;
    private final Consumer<Collection<String>> listener;
    private final SortedMap<Long, Trim> rows;
    private final List<Trim> written = new ArrayList<>();

    Jobs(long prefix, Store store, Consumer<Collection<String>> listener) {
      this.prefix = prefix;
      this.listener = listener;
      this.rows = read(store, prefix);
    }

    static SortedMap<Long, Trim> read(View store, long prefix) {
      SortedMap<Long, Trim> rows = new TreeMap<>();
      try (View.Cursor cursor = store.scan(Table.DEFAULT, Keys.of(prefix), Keys.of(prefix + 1))) {
        while (cursor.next()) {
          Trim row = Trim.parseFrom(cursor.value());
          rows.put(row.getUpToOffset(), row);
        }
      } catch (InvalidProtocolBufferException e) {
        throw new AssertionError(e);
      }
      return rows;
    }

    @Override
    public List<AppendOutcome> apply(
        Applied at, List<PartitionCommand> commands, WriteBatch batch) {
      for (PartitionCommand command : commands) {
        Trim row = command.getTrim();
        batch.put(Table.DEFAULT, Keys.of(prefix, row.getUpToOffset()), row.toByteArray());
        written.add(row);
      }
      return Collections.nCopies(commands.size(), AppendOutcome.getDefaultInstance());
    }

    @Override
    public void makeVisible() {
      for (Trim row : written) {
        rows.put(row.getUpToOffset(), row);
        listener.accept(List.of(Long.toString(row.getUpToOffset())));
      }
      written.clear();
    }
  }

  private final ShardContext context;
  private final Supplier<@Nullable Jobs> machine;
  private final LongSupplier nodeTerm;
  private final boolean resumes;
  private final Timers retries;
  private long term; // 0 on a follower

  OutboxShard(
      ShardContext context,
      Supplier<@Nullable Jobs> machine,
      LongSupplier nodeTerm,
      boolean resumes) {
    this.context = context;
    this.machine = machine;
    this.nodeTerm = nodeTerm;
    this.resumes = resumes;
    this.retries = context.newTimers();
  }

  @Override
  public void lead() {
    term = nodeTerm.getAsLong();
    if (resumes) {
      unfinished().forEach(this::send);
    }
  }

  @Override
  public void follow() {
    term = 0;
  }

  @Override
  public void applied(Collection<String> jobs) {
    jobs.stream().map(Long::valueOf).filter(unfinished()::contains).forEach(this::send);
  }

  CompletableFuture<AppendOutcome> begin(long job) {
    return context.serve(OWNER, false, 0, () -> store(job, false));
  }

  CompletableFuture<Set<Long>> readJobs() {
    return context.serve(
        0, false, 0, () -> context.confirmedRead(0, () -> Set.copyOf(rows().keySet())));
  }

  List<Long> unfinished() {
    return rows().values().stream()
        .filter(row -> !row.getDeleteBeforeGap())
        .map(Trim::getUpToOffset)
        .toList();
  }

  private Map<Long, Trim> rows() {
    Jobs jobs = machine.get();
    return jobs == null ? Map.of() : jobs.rows;
  }

  private void send(long job) {
    var unused =
        context
            .send(List.of(command(job, false).build()), Duration.ofSeconds(1))
            .get(0)
            .thenCompose(delivered -> store(job, true))
            .whenComplete(
                (stored, fault) -> {
                  if (fault != null) {
                    retry(job);
                  }
                });
  }

  private void retry(long job) {
    long since = term;
    retries.after(
        100,
        Long.toString(job),
        () -> {
          assertThat(term).as("timers end with their leadership").isPositive().isEqualTo(since);
          send(job);
        });
  }

  private CompletableFuture<AppendOutcome> store(long job, boolean done) {
    PartitionCommand.Builder command = command(job, done);
    return context.propose(OWNER, Long.toString(job), 0, () -> command);
  }

  private PartitionCommand.Builder command(long job, boolean done) {
    return PartitionCommand.newBuilder()
        .setTrim(Trim.newBuilder().setUpToOffset(job).setDeleteBeforeGap(done).setTimeUnixMs(term));
  }
}
