package io.flotilla.node.core.group;

import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.GroupTopic;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Balances partitions over all topics, and moves as few as possible. A member keeps its partitions
 * while it subscribes to them. Unassigned ones go to the member with the fewest. Then partitions
 * move from the most loaded member to the least loaded subscriber, while that improves the balance.
 *
 * <p>With racks, an unassigned or moving partition goes to a member whose rack has a replica of it,
 * unless that member already has its fair share. Balance has priority over racks (Kafka's KIP-881),
 * and no partition moves only because of a rack. Stateless; the result does not depend on hash
 * order.
 */
final class StickyAssignor implements PartitionAssignor {

  private final boolean byRack;

  StickyAssignor(boolean byRack) {
    this.byRack = byRack;
  }

  /** A member and its assigned partitions. Ordered by their count, then by member id. */
  private static final class Load implements Comparable<Load> {
    final Member member;
    final SortedSet<PartitionId> share = new TreeSet<>();
    final List<Pool> pools = new ArrayList<>();

    Load(Member member) {
      this.member = member;
    }

    @Override
    public int compareTo(Load other) {
      int bySize = Integer.compare(share.size(), other.share.size());
      return bySize != 0 ? bySize : member.id().compareTo(other.member.id());
    }
  }

  /** The subscribers of a topic. Topics with the same subscribers share one pool. */
  private static final class Pool {
    final TreeSet<Load> loads = new TreeSet<>();
  }

  @Override
  public Map<String, SortedSet<PartitionId>> assign(
      SortedMap<String, Member> members, Collection<GroupTopic> topics) {
    return new Sharing(members, topics).share();
  }

  /** The state of one assignment run. Confined to one thread. */
  private final class Sharing {
    private final SortedMap<String, Load> loads = new TreeMap<>();
    private final Map<Integer, Pool> poolOf = new HashMap<>(); // looked up by topic id only
    private final Map<Integer, GroupTopic> topicOf = new HashMap<>(); // never iterated
    private final List<PartitionId> all = new ArrayList<>();

    Sharing(SortedMap<String, Member> members, Collection<GroupTopic> topics) {
      members.values().forEach(member -> loads.put(member.id(), new Load(member)));
      Map<List<String>, Pool> pools = new HashMap<>(); // never iterated
      for (GroupTopic topic : topics) {
        List<String> wanting = new ArrayList<>();
        for (Load load : loads.values()) {
          if (load.member.wants(topic.getName())) {
            wanting.add(load.member.id());
          }
        }
        if (!wanting.isEmpty()) {
          poolOf.put(topic.getTopicId(), pools.computeIfAbsent(wanting, this::pool));
          topicOf.put(topic.getTopicId(), topic);
          for (int i = 0; i < topic.getPartitions(); i++) {
            all.add(new PartitionId(topic.getTopicId(), i));
          }
        }
      }
    }

    private Pool pool(List<String> ids) {
      Pool pool = new Pool();
      Set<String> wanting = new HashSet<>(ids);
      for (Load load : loads.values()) {
        if (wanting.contains(load.member.id())) {
          load.pools.add(pool);
          pool.loads.add(load);
        }
      }
      return pool;
    }

    Map<String, SortedSet<PartitionId>> share() {
      Set<PartitionId> kept = keep();
      int fair = (all.size() + loads.size() - 1) / Math.max(1, loads.size());
      for (PartitionId id : all) {
        if (!kept.contains(id)) {
          give(id, choose(id, fair));
        }
      }
      boolean moved = level();
      while (moved) { // A member that gave up partitions may now receive others.
        moved = level();
      }
      Map<String, SortedSet<PartitionId>> shares = new TreeMap<>();
      loads.forEach((member, load) -> shares.put(member, load.share));
      return shares;
    }

    private Set<PartitionId> keep() {
      Set<PartitionId> wanted = new HashSet<>(all);
      Set<PartitionId> kept = new HashSet<>();
      for (Load load : loads.values()) {
        for (PartitionId id : load.member.target) {
          Pool pool = poolOf.get(id.topicId());
          if (pool != null && load.pools.contains(pool) && wanted.contains(id) && kept.add(id)) {
            give(id, load);
          }
        }
      }
      return kept;
    }

    private void give(PartitionId id, Load to) {
      change(to, () -> to.share.add(id));
    }

    /** Changes a load. It is taken out of its pools meanwhile, because they are sorted by load. */
    private void change(Load load, Runnable how) {
      load.pools.forEach(pool -> pool.loads.remove(load));
      how.run();
      load.pools.forEach(pool -> pool.loads.add(load));
    }

    /**
     * Returns the least loaded subscriber in the same rack as a replica, if its load is below the
     * bound. Otherwise returns the least loaded of all subscribers.
     */
    private Load choose(PartitionId id, int below) {
      Pool pool = poolOf.get(id.topicId());
      if (pool == null) {
        throw new IllegalStateException("no member subscribes to " + id);
      }
      if (byRack) {
        for (Load load : pool.loads) {
          if (load.share.size() >= below) {
            break;
          }
          if (isNear(id, load)) {
            return load;
          }
        }
      }
      return pool.loads.first();
    }

    private boolean isNear(PartitionId id, Load load) {
      GroupTopic topic = topicOf.get(id.topicId());
      String rack = load.member.row().getRack();
      return topic != null
          && !rack.isEmpty()
          && id.partition() < topic.getRacksCount()
          && topic.getRacks(id.partition()).getRacksList().contains(rack);
    }

    /**
     * Moves partitions from the most to the least loaded members, while that improves the balance.
     */
    private boolean level() {
      boolean moved = false;
      TreeSet<Load> fullest = new TreeSet<>(Comparator.<Load>reverseOrder());
      fullest.addAll(loads.values());
      while (!fullest.isEmpty()) {
        Load from = fullest.first();
        PartitionId id = movable(from);
        if (id == null) {
          fullest.remove(from);
          continue;
        }
        Load to = choose(id, from.share.size() - 1);
        fullest.remove(from);
        boolean counted = fullest.remove(to);
        change(from, () -> from.share.remove(id));
        give(id, to);
        moved = true;
        fullest.add(from);
        if (counted) {
          fullest.add(to);
        }
      }
      return moved;
    }

    /** The partition to move first; null if no subscriber has at least two partitions fewer. */
    private @Nullable PartitionId movable(Load from) {
      PartitionId best = null;
      for (PartitionId id : from.share) {
        Pool pool = poolOf.get(id.topicId());
        boolean helps = pool != null && pool.loads.first().share.size() + 1 < from.share.size();
        if (helps && (best == null || !byRack || !isNear(id, from))) {
          best = id;
        }
      }
      return best;
    }
  }
}
