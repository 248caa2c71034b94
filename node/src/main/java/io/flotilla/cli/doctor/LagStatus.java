package io.flotilla.cli.doctor;

import java.util.Locale;

/** What the lag of a consumer group in one partition means, the worst first. */
enum LagStatus {
  UNTOLD("GroupUntold"),
  NO_MEMBERS("GroupWithoutMembers"),
  OWNER_LOST("OwnerLost"),
  NOT_COMMITTING("OwnerNotCommitting"),
  NO_OWNER("PartitionWithoutOwner"),
  FALLING_BEHIND("GroupLagging"),
  EVENTS_DELETED("EventsDeleted"),
  CATCHING_UP(""),
  NEVER_COMMITTED(""),
  KEEPING_UP(""),
  CAUGHT_UP("");

  private final String cause;

  LagStatus(String cause) {
    this.cause = cause;
  }

  /** Its name as a cause; empty: it is none, for nothing is wrong. */
  String cause() {
    return cause;
  }

  boolean isWrong() {
    return !cause.isEmpty();
  }

  String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
