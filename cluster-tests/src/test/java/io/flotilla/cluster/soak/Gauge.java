package io.flotilla.cluster.soak;

/** A panel of the plot. */
enum Gauge {
  HEAP("heap (old generation), MB", 20, ""),
  RESIDENT("resident memory, MB", 40, ""),
  THREADS("threads", 15, ""),
  OPEN_FILES("open files", 30, "process_files_open_files"),
  FILES("files on the disk", 40, ""),
  DISK("disk, % full", 5, ""),
  BUCKET("bucket, MB", 150, ""),
  OBJECTS("objects in the bucket", 100, ""),
  P99("publish p99, ms", 300, ""),
  BACKUP_LAG("backup lag, s", 20, "flotilla_backup_lag_seconds"),
  BACKUP_WAITING("backup backlog, MB", 30, "flotilla_backup_waiting_bytes"),
  MAINTENANCE(
      "eviction, rewrites and checks behind, s", 30, "flotilla_backup_maintenance_lag_seconds"),
  COMPACTION("compaction backlog, MB", 10, "flotilla_compaction_backlog_bytes"),
  GARBAGE("garbage in the store, MB", 80, "flotilla_store_garbage_bytes"),
  STORE_PENDING("RocksDB's compaction backlog, MB", 50, "flotilla_store_compaction_pending_bytes"),
  EVENTS("events on the disk, MB", 40, ""),
  KEPT_LOG("Raft log kept for others, MB", 20, "flotilla_raft_log_kept_bytes"),
  APPLY_LAG("apply lag, entries", 20, "flotilla_raft_apply_lag_entries"),
  FOLLOWER_LAG("follower lag, entries", 20, "flotilla_raft_follower_lag_entries"),
  GROUP_LAG("lag of groups and workers, events", 100, "flotilla_group_lag_events"),
  OVERDUE("scheduled events overdue, s", 2, "flotilla_scheduled_overdue_seconds"),
  USED("disk, MB", Double.POSITIVE_INFINITY, ""),
  PUBLISHED("published in all, MB", Double.POSITIVE_INFINITY, ""),
  WRITTEN("written to the disk in all, MB", Double.POSITIVE_INFINITY, "");

  final String title;

  /** A rise up to this is not growth. Infinite if the gauge is not judged. */
  final double noise;

  /** The metric whose largest series it shows; empty if the {@link Sampler} calculates it. */
  final String metric;

  Gauge(String title, double noise, String metric) {
    this.title = title;
    this.noise = noise;
    this.metric = metric;
  }
}
