package io.flotilla.node.raft.group;

import java.util.List;

/**
 * A replica's last Raft log position and the group members that it knows, at one moment.
 *
 * @param led whether the replica knows the group's leader
 * @param members the group's members according to the replica's log
 * @param term the term of its last entry, applied or not
 * @param index the index of that entry; negative = the replica has no entry
 */
public record CopyState(boolean led, List<String> members, long term, long index) {

  public CopyState {
    members = List.copyOf(members);
  }
}
