package io.flotilla.client;

import java.time.Instant;

/**
 * A state of a cluster that can be restored.
 *
 * @param name its name in the folder {@code points}
 * @param began if it is whole, it has all that was acknowledged before this time
 * @param ended it has nothing that happened after this time
 * @param whole false if a Raft group was behind
 */
public record BackupPoint(String name, Instant began, Instant ended, boolean whole) {}
