package io.flotilla.client;

import io.flotilla.client.internal.common.Arguments;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Selects a point of a backup. Start with {@link #OWN} or {@link #of}.
 *
 * @param url as in {@link Backups#start}; empty: that of this cluster's backup
 * @param clusterId the cluster that wrote it. Empty: this cluster if the URL is empty, otherwise
 *     the only other cluster at the URL
 * @param at takes the last point that ended by this time; null: the newest one
 * @param point a point's name, instead of a time. Required if two copies of a cluster have written
 */
public record BackupSource(String url, String clusterId, @Nullable Instant at, String point) {

  /** The newest point of this cluster's backup. */
  public static final BackupSource OWN = of("");

  public BackupSource {
    Arguments.notNull("url", url);
    Arguments.notNull("clusterId", clusterId);
    Arguments.notNull("point", point);
  }

  /** The newest point at a URL. */
  public static BackupSource of(String url) {
    return new BackupSource(url, "", null, "");
  }

  public BackupSource withClusterId(String id) {
    return new BackupSource(url, id, at, point);
  }

  public BackupSource withAt(@Nullable Instant time) {
    return new BackupSource(url, clusterId, time, point);
  }

  public BackupSource withPoint(String name) {
    return new BackupSource(url, clusterId, at, name);
  }
}
