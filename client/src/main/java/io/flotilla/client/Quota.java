package io.flotilla.client;

import org.jspecify.annotations.Nullable;

/**
 * How much one user may use of each node. For each limit the user's own value holds, else the
 * highest of its roles, else that of everybody. Null: not set. In {@link Access#changeQuota}, null
 * leaves a limit as it is, and 0 removes it.
 *
 * @param publishRate bytes published a second; at least 1,000
 * @param readRate bytes read a second; at least 1,000
 * @param requestRate calls a second; a stream counts once
 * @param streams streams that are open at once
 */
public record Quota(
    @Nullable Long publishRate,
    @Nullable Long readRate,
    @Nullable Long requestRate,
    @Nullable Long streams) {

  /** No limit is set. */
  public static final Quota NONE = new Quota(null, null, null, null);

  /** The same, with so many bytes published a second. */
  public Quota withPublishRate(long limit) {
    return new Quota(limit, readRate, requestRate, streams);
  }

  /** The same, with so many bytes read a second. */
  public Quota withReadRate(long limit) {
    return new Quota(publishRate, limit, requestRate, streams);
  }

  /** The same, with so many calls a second. */
  public Quota withRequestRate(long limit) {
    return new Quota(publishRate, readRate, limit, streams);
  }

  /** The same, with so many open streams. */
  public Quota withStreams(long limit) {
    return new Quota(publishRate, readRate, requestRate, limit);
  }
}
