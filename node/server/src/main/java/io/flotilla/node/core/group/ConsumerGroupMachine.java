package io.flotilla.node.core.group;

import com.google.protobuf.Parser;
import io.flotilla.node.core.Applied;
import io.flotilla.node.core.ShardMachine;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Messages;
import io.flotilla.node.model.Owners;
import io.flotilla.node.store.Keys;
import io.flotilla.node.store.Store;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.View;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.ConsumerGroupOutcome;
import io.flotilla.proto.state.v1.ConsumerGroupState;
import io.flotilla.proto.state.v1.CoordinatorCounters;
import io.flotilla.proto.state.v1.JoinMember;
import io.flotilla.proto.state.v1.KafkaGroup;
import io.flotilla.proto.state.v1.MemberState;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.UpdateTopics;
import io.flotilla.proto.state.v1.WorkKind;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of a group coordinator: consumer groups, their members, and the partitions
 * assigned to each. The assignor runs once for each changed group, after all commands of a Raft
 * entry are applied. A rejected command changes nothing, but its minimum generation applies.
 * Confined to the apply thread, except {@link #images}.
 */
public final class ConsumerGroupMachine implements ShardMachine {

  public static final ShardMachine.Kind<ConsumerGroupMachine> KIND =
      new ShardMachine.Kind<>(
          PartitionCommand.CommandCase.CONSUMER_GROUP,
          ConsumerGroupMachine::hasRows,
          ConsumerGroupMachine::new);

  private final long coordinator;
  private final Consumer<Collection<String>> listener;
  private final ObjLongConsumer<Runnable> meter;
  private final SortedMap<String, ConsumerGroup> groups = new TreeMap<>();
  private final Map<String, Set<String>> written = new HashMap<>(); // group → members with a row
  private final SortedSet<String> changed = new TreeSet<>();
  private final GroupMemory memory = new GroupMemory();
  private volatile long generationFloor;
  private volatile long heapBytes;
  private volatile Map<String, GroupImage> images = Map.of();

  /** See {@link Loader#load}. */
  public ConsumerGroupMachine(
      long coordinator,
      Store store,
      Consumer<Collection<String>> listener,
      ObjLongConsumer<Runnable> meter) {
    this.meter = meter;
    this.coordinator = coordinator;
    this.listener = listener;
    open(store);
    groups.forEach(memory::measure);
    Map<String, GroupImage> first = new HashMap<>();
    groups.forEach((name, group) -> first.put(name, group.image()));
    images = Collections.unmodifiableMap(first);
    heapBytes = memory.total();
  }

  private static boolean hasRows(View view, long coordinator) {
    try (View.Cursor rows =
        view.scan(Table.GROUPS, Keys.of(coordinator), GroupKeys.to(coordinator))) {
      return rows.next();
    }
  }

  private void open(View view) {
    byte[] counters = view.get(Table.GROUPS, GroupKeys.counters(coordinator));
    if (counters != null) {
      generationFloor = parse(CoordinatorCounters.parser(), counters).getGenerationFloor();
    }
    view.forEach(
        Table.GROUPS,
        Keys.of(coordinator, GroupKeys.GROUPS),
        Keys.of(coordinator, GroupKeys.MEMBERS),
        (_, value) -> {
          ConsumerGroupState row = parse(ConsumerGroupState.parser(), value);
          groups.put(row.getName(), new ConsumerGroup(row));
          written.put(row.getName(), new HashSet<>());
        });
    try (View.Cursor rows =
        view.scan(
            Table.GROUPS, Keys.of(coordinator, GroupKeys.MEMBERS), GroupKeys.to(coordinator))) {
      while (rows.next()) {
        Member member = Member.stored(parse(MemberState.parser(), rows.value()));
        String name = GroupKeys.groupOf(rows.key());
        ConsumerGroup group = groups.get(name);
        if (group == null) {
          throw new IllegalStateException("a member without its consumer group " + name);
        }
        group.members.put(member.id(), member);
        written.computeIfAbsent(name, any -> new HashSet<>()).add(member.id());
      }
    }
  }

  static <T> T parse(Parser<T> parser, byte[] row) {
    return Messages.parse(parser, row, "a row of a consumer group");
  }

  /** The consumer groups by name, as last published. Safe to call from any thread. */
  public Map<String, GroupImage> images() {
    return images;
  }

  /** The estimated heap of all consumer groups. Safe to call from any thread. */
  public long heapBytes() {
    return heapBytes;
  }

  /** The generation in which a new group would be born. Safe to call from any thread. */
  public long nextBornGeneration() {
    return generationFloor + 1;
  }

  @Override
  public List<AppendOutcome> apply(Applied at, List<PartitionCommand> entry, WriteBatch batch) {
    long timeMs = entry.get(entry.size() - 1).getAgreedTimeUnixMs();
    List<ConsumerGroupCommand> commands =
        entry.stream().map(PartitionCommand::getConsumerGroup).toList();
    List<ConsumerGroupOutcome.Builder> outcomes = new ArrayList<>();
    SortedMap<String, Long> touched = new TreeMap<>(); // group → owner of its last command
    for (ConsumerGroupCommand one : commands) {
      meter.accept(() -> outcomes.add(apply(at, timeMs, one, touched, batch)), one.getOwner());
    }
    touched.forEach((name, owner) -> meter.accept(() -> assign(name, timeMs, batch), owner));
    changed.addAll(touched.keySet());
    List<AppendOutcome> response = new ArrayList<>();
    for (int i = 0; i < outcomes.size(); i++) {
      ConsumerGroupOutcome.Builder outcome = outcomes.get(i);
      ConsumerGroup group = groups.get(commands.get(i).getGroup());
      if (group != null && outcome.getError() == ErrorReason.ERROR_REASON_UNSPECIFIED) {
        outcome
            .setGeneration(group.row().getGeneration())
            .setWork(group.row().hasWork())
            .setBornGeneration(group.row().getBornGeneration());
      }
      response.add(AppendOutcome.newBuilder().setConsumerGroup(outcome).build());
    }
    return response;
  }

  private void assign(String name, long timeMs, WriteBatch batch) {
    ConsumerGroup group = groups.get(name);
    if (group != null) {
      group.share(timeMs);
    }
    write(name, group, batch);
    memory.measure(name, group);
  }

  private ConsumerGroupOutcome.Builder apply(
      Applied at,
      long timeMs,
      ConsumerGroupCommand command,
      Map<String, Long> touched,
      WriteBatch batch) {
    ConsumerGroupOutcome.Builder outcome = ConsumerGroupOutcome.newBuilder();
    ConsumerGroup group = groups.get(command.getGroup());
    if (group != null && group.skipTo(command.getGenerationMin(), timeMs)) {
      touched.put(command.getGroup(), command.getOwner());
    }
    if (group != null) {
      group.keepsPositions = command.getKeepsPositions();
      group.settled &= command.hasRelease();
    }
    try {
      execute(at, timeMs, command, batch);
      touched.put(command.getGroup(), command.getOwner());
    } catch (FlotillaException rejection) {
      outcome.setError(rejection.reason()).setMessage(String.valueOf(rejection.getMessage()));
    }
    return outcome;
  }

  private void execute(Applied at, long timeMs, ConsumerGroupCommand command, WriteBatch batch) {
    String name = command.getGroup();
    switch (command.getCommandCase()) {
      case JOIN -> {
        ConsumerGroup group = existingOrNew(command, timeMs);
        JoinMember join = command.getJoin();
        long bytes = GroupMemory.growth(group, join);
        GroupLimits.requireCapacity(group, groups.values(), join);
        memory.require(join.getOwner(), bytes);
        boolean listed = group.row().getListsAllTopics();
        KafkaCommands.join(group, join, timeMs);
        if (listed && group.keepsPositions) { // Workers record their topics, too.
          group.change(row -> row.setListsAllTopics(true));
        }
        memory.charge(name, join.getOwner(), bytes);
        groups.put(name, group);
      }
      case REMOVE -> {
        ConsumerGroup group = groups.get(name);
        if (group != null) {
          group.remove(command.getRemove(), timeMs);
        }
      }
      case RELEASE -> existing(name).release(command.getRelease());
      case UPDATE_TOPICS -> update(name, command.getUpdateTopics(), timeMs);
      case OPEN -> {
        ConsumerGroup group = existingOrNew(command, timeMs);
        if (!group.row().hasWork()) { // The outcome tells a committer the kind.
          group.requireEmpty();
          new KafkaCommands(group, groups, memory)
              .record(command.getOpen().getTopicsList(), timeMs);
        }
        group.touch(timeMs);
        if (!command.getOpen().getForReset() && command.getOpen().getTopicsCount() == 0) {
          group.change(ConsumerGroupState.Builder::clearListsAllTopics);
        }
        groups.put(name, group);
      }
      case RESTORE -> {
        long generation = command.getRestore().getGeneration();
        boolean lost = generation > generationFloor && generation < command.getGenerationMin();
        groups.put(name, lost ? existingOrNew(command, timeMs) : existing(name));
        LostGenerations.skip(existing(name), command.getRestore(), timeMs);
      }
      case COMPLETE_ROUND, NOTE_TOPICS -> {
        ConsumerGroup group = existingOrNew(command, timeMs);
        new KafkaCommands(group, groups, memory).apply(command, timeMs);
        groups.put(name, group);
      }
      case IMPORT_GROUP -> {
        ConsumerGroup group = existingOrNew(command, timeMs);
        SavedGroups.restore(
            command.getImportGroup(), group, !groups.containsKey(name), memory, timeMs);
        groups.put(name, group);
      }
      case FENCE -> {
        ConsumerGroup group = existing(name);
        group.requireEmpty();
        memory.require(group.row().getOwner(), command.getFence().getSerializedSize());
        group.fence(command.getFence(), timeMs);
      }
      case CONFIGURE_SHARE -> {
        ConsumerGroup group = existingOrNew(command, timeMs);
        memory.require(group.row().getOwner(), command.getConfigureShare().getSerializedSize());
        WorkGroups.configure(group, command.getConfigureShare());
        groups.put(name, group);
      }
      case PAUSE -> WorkGroups.pause(existing(name), command.getPause(), timeMs);
      case FORGET_TOPICS -> existing(name).forget(command.getForgetTopics());
      case DELETE -> delete(name, command.getDelete().getIfIdleSinceBeforeUnixMs(), batch);
      case COMMAND_NOT_SET ->
          throw new IllegalStateException(
              "a coordinator cannot apply " + at + ": its command is of a newer version");
    }
  }

  /** Any member may get the new partitions, so the user of each needs capacity for them. */
  private void update(String name, UpdateTopics news, long timeMs) {
    ConsumerGroup group = existing(name);
    long bytes = GroupMemory.growth(group, news.getTopicsList());
    List<Long> owners =
        group.members.values().stream().map(member -> member.row().getOwner()).distinct().toList();
    try {
      owners.forEach(owner -> memory.require(owner, bytes));
    } catch (FlotillaException full) {
      if (news.getGoneCount() == 0) {
        throw full;
      }
      // Deleted topics free memory. The coordinator proposes the others again.
      group.update(news.toBuilder().clearTopics().build(), timeMs);
      return;
    }
    group.update(news, timeMs);
    owners.forEach(owner -> memory.charge(name, owner, bytes / owners.size()));
  }

  private ConsumerGroup existing(String name) {
    ConsumerGroup group = groups.get(name);
    if (group == null) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_GROUP_NOT_FOUND, "there is no consumer group \"" + name + "\"");
    }
    return group;
  }

  private ConsumerGroup existingOrNew(ConsumerGroupCommand command, long timeMs) {
    String name = command.getGroup();
    ConsumerGroup group = groups.get(name);
    if (group != null) {
      return group;
    }
    // A user's share depends on the order in which groups are created, which a restore changes.
    long owner = command.hasImportGroup() ? 0 : creator(command);
    LongStream owners = groups.values().stream().mapToLong(each -> each.row().getOwner());
    if (!Owners.hasCapacity(owner, groups.size(), GroupLimits.GROUPS_MAX, owners)) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_GROUP_LIMIT,
          "its coordinator has "
              + groups.size()
              + GroupLimits.TOO_MANY
              + GroupLimits.GROUPS_MAX
              + GroupLimits.share(owner));
    }
    memory.require(owner, name.length());
    // It is born below the minimum, so the committed offsets of a lost group belong to it.
    ConsumerGroup created =
        ConsumerGroup.create(name, creator(command), generationFloor + 1, timeMs);
    if (command.hasNoteTopics() || command.getJoin().hasKafka()) {
      var simple = KafkaGroup.newBuilder().setClassic(true);
      created.change(row -> row.setKafka(simple).setListsAllTopics(true));
    } else if (command.getOpen().getForReset()) {
      created.change(row -> row.setListsAllTopics(true));
    }
    if (command.getRestore().hasWork()) {
      WorkGroups.become(created, command.getRestore().getWork());
    } else if (command.hasConfigureShare()) {
      WorkGroups.become(created, WorkKind.newBuilder().setUnordered(true).build());
    }
    created.keepsPositions = command.getKeepsPositions();
    if (created.keepsPositions && !command.hasImportGroup() && !command.hasRestore()) {
      created.change(row -> row.setListsAllTopics(true));
    }
    created.skipTo(command.getGenerationMin(), timeMs);
    return created;
  }

  private static long creator(ConsumerGroupCommand command) {
    return switch (command.getCommandCase()) {
      case JOIN -> command.getJoin().getOwner();
      case NOTE_TOPICS -> command.getNoteTopics().getOwner();
      case COMPLETE_ROUND, CONFIGURE_SHARE -> command.getOwner();
      case IMPORT_GROUP -> command.getImportGroup().getOwner();
      default -> command.getOpen().getOwner();
    };
  }

  private void delete(String name, long ifIdleSinceBefore, WriteBatch batch) {
    ConsumerGroup group = existing(name);
    long idleSince = group.row().getIdleSinceUnixMs();
    if (ifIdleSinceBefore > 0 && (idleSince == 0 || idleSince >= ifIdleSinceBefore)) {
      return;
    }
    group.requireEmpty();
    groups.remove(name);
    generationFloor = Math.max(generationFloor, group.row().getGeneration());
    batch.put(
        Table.GROUPS,
        GroupKeys.counters(coordinator),
        CoordinatorCounters.newBuilder().setGenerationFloor(generationFloor).build().toByteArray());
  }

  /** Writes a group's changes, and deletes the rows that are no longer needed. */
  private void write(String name, @Nullable ConsumerGroup group, WriteBatch batch) {
    Set<String> rows = written.computeIfAbsent(name, any -> new HashSet<>());
    for (String memberId : new TreeSet<>(rows)) {
      if (group == null || !group.members.containsKey(memberId)) {
        rows.remove(memberId);
        batch.delete(Table.GROUPS, GroupKeys.member(coordinator, name, memberId));
      }
    }
    if (group == null) {
      written.remove(name);
      batch.delete(Table.GROUPS, GroupKeys.group(coordinator, name));
      return;
    }
    batch.put(Table.GROUPS, GroupKeys.group(coordinator, name), group.row().toByteArray());
    for (Member member : group.members.values()) {
      rows.add(member.id());
      if (member.refreshRow()) {
        batch.put(
            Table.GROUPS,
            GroupKeys.member(coordinator, name, member.id()),
            member.row().toByteArray());
      }
    }
  }

  @Override
  public void makeVisible() {
    if (changed.isEmpty()) {
      return;
    }
    Map<String, GroupImage> next = new HashMap<>(images);
    for (String name : changed) {
      ConsumerGroup group = groups.get(name);
      if (group == null) {
        next.remove(name);
      } else {
        next.put(name, group.image());
      }
    }
    images = Collections.unmodifiableMap(next);
    heapBytes = memory.total();
    List<String> names = List.copyOf(changed);
    changed.clear();
    listener.accept(names);
  }
}
