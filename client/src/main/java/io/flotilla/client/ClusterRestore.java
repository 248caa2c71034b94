package io.flotilla.client;

import io.flotilla.client.internal.common.Arguments;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A cluster to restore. Start with {@link #of}.
 *
 * @param source the point; its URL is required
 * @param partial as in {@link TopicRestore}
 * @param follow become a standby: import each new point, until {@link Backups#promote}. A standby
 *     serves readers, but no producers or consumer groups
 * @param usersAt takes users and rules from the last point that ended by this time; null: from the
 *     newest point, so that revoked tokens stay revoked
 * @param validateOnly return the plan, change nothing
 */
public record ClusterRestore(
    BackupSource source,
    boolean partial,
    boolean follow,
    @Nullable Instant usersAt,
    boolean validateOnly) {

  public ClusterRestore {
    Arguments.notNull("source", source);
  }

  /** All of one point. */
  public static ClusterRestore of(BackupSource source) {
    return new ClusterRestore(source, false, false, null, false);
  }

  public ClusterRestore withPartial(boolean accepted) {
    return new ClusterRestore(source, accepted, follow, usersAt, validateOnly);
  }

  public ClusterRestore withFollow(boolean standby) {
    return new ClusterRestore(source, partial, standby, usersAt, validateOnly);
  }

  public ClusterRestore withUsersAt(@Nullable Instant time) {
    return new ClusterRestore(source, partial, follow, time, validateOnly);
  }

  public ClusterRestore withValidateOnly(boolean only) {
    return new ClusterRestore(source, partial, follow, usersAt, only);
  }
}
