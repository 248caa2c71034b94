package io.flotilla.node.simulation.work;

import com.google.common.collect.ImmutableSet;
import io.flotilla.node.simulation.work.World.Fault;

/** A deliberate bug. The simulation puts it between the production code and its surroundings. */
enum Mutant {
  FAILED_READ_COUNTS_AS_A_GAP(Invariant.NOTHING_IS_LOST, Fault.READ),
  CLAIM_FORGETS_THE_ORDER(Invariant.KEY_ORDER),
  ANSWER_NAMES_ONLY_THE_OFFSET(Invariant.LEASES_HOLD, Fault.STRAY_ANSWER, Fault.HANDLER),
  ATTACHMENT_OMITS_ITS_LEASES(Invariant.LEASES_HOLD, Fault.LINK, Fault.HANG),
  RESPONDS_BEFORE_THE_COMMIT(Invariant.LEASES_HOLD, Fault.PROPOSAL),
  NACK_HAS_NO_BACKOFF(Invariant.FAIR_RETRIES, Fault.HANDLER),
  EVERY_LOST_LEASE_IS_A_FAILURE(Invariant.FAIR_RETRIES, Fault.CRASH),
  FAILED_DEAD_LETTER_IS_SETTLED(Invariant.DEAD_LETTER_EXISTS, Fault.BAD_EVENT, Fault.DEAD_LETTER),
  ATTEMPTS_ARE_NOT_WRITTEN(Invariant.COUNTS, Fault.HANDLER),
  LEASES_AN_EVENT_TWICE(Invariant.COMMANDS_FIT),
  REPLICA_NUMBERS_ITS_OWN_VERSIONS(Invariant.REPLICAS_AGREE),
  OFFERS_ARE_LOST(Invariant.DRAINS),
  DISPATCHER_POLLS(Invariant.RESTS);

  final Invariant breaks;

  /** The only faults of its simulations, so that few seeds find it. */
  final ImmutableSet<Fault> needs;

  Mutant(Invariant breaks, Fault... needs) {
    this.breaks = breaks;
    this.needs = ImmutableSet.copyOf(needs);
  }
}
