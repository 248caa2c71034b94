package io.flotilla.node.backup;

import io.flotilla.node.backup.restore.SavedCluster;
import org.jspecify.annotations.Nullable;

/**
 * What another copy of this cluster has written to its folder.
 *
 * @param newest null if there is no such point
 * @param keptUntilUnixMs when they may be deleted, once they are accepted
 */
public record ForeignPoints(long count, @Nullable SavedCluster newest, long keptUntilUnixMs) {}
