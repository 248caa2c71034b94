package io.flotilla.node.backup;

import io.flotilla.proto.state.v1.RestoreJob;

/**
 * A restore, and what the metadata leader knows of it. Immutable.
 *
 * @param topicsLeft its topics that are not complete
 * @param topics all its topics
 * @param obstacle why it waits or has failed; empty = nothing is in the way
 * @param failed whether it needs the operator
 * @param checkedUnixMs when a standby last found that it has the newest point; 0 = never
 */
public record RestoreStatus(
    RestoreJob job,
    int topicsLeft,
    int topics,
    long bytesDone,
    String obstacle,
    boolean failed,
    long checkedUnixMs) {

  /** Its id as an operation. */
  public static String id(long number) {
    return "restore-" + number;
  }
}
