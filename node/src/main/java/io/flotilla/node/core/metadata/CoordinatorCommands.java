package io.flotilla.node.core.metadata;

import io.flotilla.node.model.Coordinators;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.CoordinatorPlacement;
import io.flotilla.proto.state.v1.CreateCoordinators;
import io.flotilla.proto.state.v1.RaftGroupState;
import java.util.List;

/**
 * Applies commands that create coordinator groups, which are never removed. Confined to the apply
 * thread.
 */
record CoordinatorCommands(MetadataState state) {

  void create(CreateCoordinators command, WriteBatch batch) {
    command.getCoordinatorsList().forEach(CoordinatorCommands::check);
    boolean changed = false;
    for (CoordinatorPlacement placement : command.getCoordinatorsList()) {
      if (!state.groups().containsKey(placement.getRaftGroup())) {
        RaftGroupState row =
            RaftGroupState.newBuilder()
                .setRaftGroup(placement.getRaftGroup())
                .addAllPeers(placement.getReplicas().getPeersList())
                .build();
        state.putGroup(row, List.of(), batch);
        changed = true;
      }
    }
    if (changed) {
      state.raiseRevision(batch);
    }
  }

  private static void check(CoordinatorPlacement placement) {
    if (!Coordinators.isCoordinator(placement.getRaftGroup())) {
      throw FlotillaException.invalid(
          "group " + placement.getRaftGroup() + " is not a coordinator");
    }
    if (placement.getReplicas().getPeersCount() == 0) {
      throw FlotillaException.invalid("group " + placement.getRaftGroup() + " has no replicas");
    }
    NewRaftGroups.nodeIds(placement.getReplicas());
  }
}
