package io.flotilla.node.raft.ratis;

import io.flotilla.node.config.RaftConfig;
import io.flotilla.node.raft.interceptor.PeerServiceInterceptor;
import java.io.File;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.impl.JoiningReplica;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ServerTransportFilter;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/**
 * Sets every important Ratis setting explicitly, because the defaults only suit a demo. They put
 * data in a temporary directory, cache hundreds of megabytes per group, and never purge the log.
 */
public final class RatisSettings {

  /** Smaller segments would roll over too often. */
  private static final long SEGMENT_BYTES_MIN = 1 << 20;

  /** The parent of the groups' folders. It must contain nothing else. */
  private static final String GROUPS = "groups";

  private RatisSettings() {}

  public static RaftProperties of(RaftConfig config, File dir) {
    RaftProperties p = new RaftProperties();
    storage(p, dir);
    log(p, config);
    timing(p, config);
    limits(p);
    transport(p, config);
    return p;
  }

  /** The number of groups on disk, which Ratis opens at startup. */
  public static int groupsOnDisk(RaftProperties p) {
    int groups = 0;
    for (File folder : RaftServerConfigKeys.storageDir(p)) {
      String[] names = folder.list();
      groups += names == null ? 0 : names.length;
    }
    return groups;
  }

  /** Where the groups' logs are, under the server's folder. */
  public static File groups(File dir) {
    return new File(dir, GROUPS);
  }

  private static void storage(RaftProperties p, File dir) {
    RaftServerConfigKeys.setStorageDir(p, List.of(groups(dir)));
    // Unused, since removed groups are deleted; set because the default is a temporary directory.
    RaftServerConfigKeys.setRemovedGroupsDir(p, new File(dir, "removed"));
    // DiskGuard checks free space. A node with a full disk must still start, for reads and trims.
    RaftServerConfigKeys.setStorageFreeSpaceMin(p, SizeInBytes.valueOf("0"));
    // Store checkpoints trigger the snapshots of all groups together, by bytes and time.
    RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(p, false);
    RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(p, false);
    RaftServerConfigKeys.Snapshot.setTriggerWhenRemoveEnabled(p, false);
  }

  private static void log(RaftProperties p, RaftConfig config) {
    // Small, because it is written as zeros. Large enough that most syncs do not grow the file.
    RaftServerConfigKeys.Log.setPreallocatedSize(p, SizeInBytes.valueOf("1MB"));
    int entry = config.requestBytesMax();
    // Direct memory of each group; must hold one append request.
    RaftServerConfigKeys.Log.setWriteBufferSize(
        p, SizeInBytes.valueOf(config.directBytesPerGroup()));
    // Also limits entry size. A larger entry makes the leader step down, so sizes are checked
    // first.
    RaftServerConfigKeys.Log.Appender.setBufferByteLimit(p, SizeInBytes.valueOf(entry));
    // A follower can pause a replay only between requests.
    RaftServerConfigKeys.Log.Appender.setBufferElementLimit(p, 256);
    // Segments cached per group besides the open one. Older ones are reread when needed.
    RaftServerConfigKeys.Log.setSegmentCacheNumMax(p, 1);
    RaftServerConfigKeys.Log.setQueueElementLimit(p, 1024);
    RaftServerConfigKeys.Log.setQueueByteLimit(p, SizeInBytes.valueOf("16MB"));
    // An acknowledged entry must be synced, so both flush shortcuts are off.
    RaftServerConfigKeys.Log.setUnsafeFlushEnabled(p, false);
    RaftServerConfigKeys.Log.setAsyncFlushEnabled(p, false);
    // Otherwise each advance of the commit index costs one more replicated, synced entry.
    RaftServerConfigKeys.Log.setLogMetadataEnabled(p, false);
    // Never start with a truncated log: the replica would have lost entries that it acknowledged.
    RaftServerConfigKeys.Log.setCorruptionPolicy(
        p, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
    // If enabled, a follower can acknowledge entries that it never had. That happens when an append
    // that is still being written is resent with more entries after a broken connection.
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(p, false);
    // Purge whole segments, exactly as far as LogPurge allows.
    RaftServerConfigKeys.Log.setPurgeGap(p, 1);
    RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(p, true);
    // Ratis must not send snapshots, because all groups share the store's files.
    RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(p, false);
    // With the default, a node that was down for ten seconds waits up to 2 x 7.5 s more for
    // entries. The first attempt after its return fails on the old connection.
    RaftServerConfigKeys.Log.Appender.setRetryPolicy(p, "1ms,10, 500ms,1000000");
    // The default sleeps a millisecond between appends.
    RaftServerConfigKeys.Log.Appender.setWaitTimeMin(p, TimeDuration.ZERO);
  }

  /**
   * Divides the heap for Raft logs by the number of groups. Applies to logs opened from now on.
   * While a follower is down, Ratis caches two segments of each log, with no overall limit.
   */
  public static void divide(RaftProperties p, RaftConfig config, int groups) {
    long bytes = segmentBytes(config, groups);
    RaftServerConfigKeys.Log.setSegmentSizeMax(p, SizeInBytes.valueOf(bytes));
    RaftServerConfigKeys.Log.setSegmentCacheSizeMax(p, SizeInBytes.valueOf(2 * bytes));
  }

  /** The size of a log file if the node has this many groups. */
  public static long segmentBytes(RaftConfig config, int groups) {
    if (config.cacheBytes() == 0) {
      return config.segmentBytes();
    }
    long share = config.cacheBytes() / 2 / Math.max(1, groups);
    return Math.min(config.segmentBytes(), Math.max(SEGMENT_BYTES_MIN, share));
  }

  private static void timing(RaftProperties p, RaftConfig config) {
    TimeDuration min = millis(config.electionTimeoutMin());
    TimeDuration max = millis(config.electionTimeoutMax());
    RaftServerConfigKeys.Rpc.setTimeoutMin(p, min);
    RaftServerConfigKeys.Rpc.setTimeoutMax(p, max);
    // There is no leader yet, so an early election disrupts nothing.
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(p, TimeDuration.valueOf(150, MS));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
        p, TimeDuration.valueOf(Math.min(800, config.electionTimeoutMax().toMillis()), MS));
    // An append that waits for a slow sync must not reset the stream and send everything again.
    RaftServerConfigKeys.Rpc.setRequestTimeout(p, TimeDuration.valueOf(10, TimeUnit.SECONDS));
    RaftServerConfigKeys.LeaderElection.setPreVote(p, true);
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
        p, TimeDuration.valueOf(10, TimeUnit.SECONDS));
    RaftServerConfigKeys.setStagingCatchupGap(p, JoiningReplica.GAP_ENTRIES);
    // Timers run late on a busy machine. A shorter delay still counts as an election timeout.
    RaftServerConfigKeys.setSleepDeviationThreshold(p, TimeDuration.valueOf(1, TimeUnit.SECONDS));
    // A longer pause closes the server. Set high, so that a suspended laptop can resume.
    RaftServerConfigKeys.setCloseThreshold(p, TimeDuration.valueOf(1, TimeUnit.DAYS));
    // Duplicates are recognised by producer id and sequence; this cache only costs memory.
    RaftServerConfigKeys.RetryCache.setExpiryTime(p, TimeDuration.valueOf(2, TimeUnit.SECONDS));
    RaftServerConfigKeys.Read.ReadAfterWriteConsistent.setWriteIndexCacheExpiryTime(
        p, TimeDuration.valueOf(1, TimeUnit.SECONDS));
  }

  /**
   * Ends the short first-election timeouts, once the groups found on disk are open. In a new group
   * they would make all members compete with the preferred leader. A candidate also abandons its
   * election after that timeout, so on a busy machine it never won.
   */
  public static void started(RaftProperties p) {

    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(p, RaftServerConfigKeys.Rpc.timeoutMax(p));
    // Set after the maximum, so that no group ever reads a minimum above the maximum.
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(p, RaftServerConfigKeys.Rpc.timeoutMin(p));
  }

  private static void limits(RaftProperties p) {
    // The group committer stays far below both limits.
    RaftServerConfigKeys.Write.setElementLimit(p, 1024);
    RaftServerConfigKeys.Write.setByteLimit(p, SizeInBytes.valueOf("64MB"));
    // Used only to catch up with the metadata. Leases are unsafe with clock drift and pauses.
    RaftServerConfigKeys.Read.setOption(p, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
    RaftServerConfigKeys.Read.setLeaderLeaseEnabled(p, false);
    RaftServerConfigKeys.Read.setTimeout(p, TimeDuration.valueOf(5, TimeUnit.SECONDS));
  }

  private static void transport(RaftProperties p, RaftConfig config) {
    p.set(RaftConfigKeys.Rpc.TYPE_KEY, FlotillaRpc.class.getName());
    GrpcConfigKeys.Server.setHost(p, config.host());
    GrpcConfigKeys.Server.setPort(p, config.port());
    GrpcConfigKeys.Server.setLeaderOutstandingAppendsMax(p, 16);
    GrpcConfigKeys.Server.setHeartbeatChannel(p, true);
    GrpcConfigKeys.Server.setStubPoolSize(p, 1); // PeerClients does not intercept a pool.
    GrpcConfigKeys.setMessageSizeMax(
        p, SizeInBytes.valueOf(4L * config.entryBytesMax() + (2L << 20)));
    GrpcConfigKeys.setFlowControlWindow(p, SizeInBytes.valueOf("4MB"));
  }

  /**
   * Configures the Raft port's interceptors and encryption.
   *
   * @param connections notified when connections open and close
   * @param interceptors the last one sees a request first
   */
  public static Parameters port(
      RaftTls tls, ServerTransportFilter connections, ServerInterceptor... interceptors) {
    return port(
        tls,
        builder -> {
          List.of(interceptors).forEach(builder::intercept);
          return builder.addTransportFilter(connections);
        });
  }

  /** Configures a port that serves only other members. */
  public static Parameters port(RaftTls tls, UnaryOperator<NettyServerBuilder> interceptors) {
    Parameters parameters = new Parameters();
    parameters.put(RaftTls.class.getName(), tls, RaftTls.class);
    GrpcConfigKeys.Server.setServicesCustomizer(
        parameters,
        (builder, types) -> interceptors.apply(builder).intercept(new PeerServiceInterceptor()));
    return parameters;
  }

  private static final TimeUnit MS = TimeUnit.MILLISECONDS;

  private static TimeDuration millis(Duration duration) {
    return TimeDuration.valueOf(duration.toMillis(), MS);
  }
}
