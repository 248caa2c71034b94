package io.flotilla.client;

import org.jspecify.annotations.Nullable;

/**
 * A user's rate and stream limits, which apply per node. For each limit, the user's own value
 * applies, then the highest of its roles, then that of its longest prefix, then that for all users.
 * Null: not set. In {@link Access#changeQuota}, null leaves a limit as it is, and 0 removes it.
 *
 * @param publishRate bytes published per second; at least 1,000
 * @param readRate bytes read per second; at least 1,000
 * @param requestRate calls per second; a stream counts once
 * @param streams streams that are open at the same time
 */
public record Quota(
    @Nullable Long publishRate,
    @Nullable Long readRate,
    @Nullable Long requestRate,
    @Nullable Long streams) {

  /** No limit is set. */
  public static final Quota NONE = new Quota(null, null, null, null);

  /** A copy with this limit of bytes published per second. */
  public Quota withPublishRate(long limit) {
    return new Quota(limit, readRate, requestRate, streams);
  }

  /** A copy with this limit of bytes read per second. */
  public Quota withReadRate(long limit) {
    return new Quota(publishRate, limit, requestRate, streams);
  }

  /** A copy with this limit of calls per second. */
  public Quota withRequestRate(long limit) {
    return new Quota(publishRate, readRate, limit, streams);
  }

  /** A copy with this limit of open streams. */
  public Quota withStreams(long limit) {
    return new Quota(publishRate, readRate, requestRate, limit);
  }
}
