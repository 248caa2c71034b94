package io.flotilla.node.coordinator;

import java.util.Collection;

/**
 * The logic of one feature in one coordinator, such as its consumer groups. It proposes commands
 * through its {@link ShardContext}, and never changes stored state itself. All methods run on
 * flotilla-coordinator, and must not block.
 */
public interface Shard {

  /**
   * This node has become the leader, and has applied all earlier entries. The last leader's timers
   * and sends are lost, so the shard must resume all unfinished work from its stored state.
   */
  void lead();

  /** The leadership has ended, and the timers are cancelled. Fails the requests that still wait. */
  void follow();

  /** On the leader: an entry has changed the stored state of these keys. */
  void applied(Collection<String> keys);
}
