package io.flotilla.node.router;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.node.config.ClusterNode;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.MetadataReader;
import io.flotilla.node.core.metadata.NodeInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.NodeIdentity;
import io.flotilla.node.raft.RaftHost;
import io.flotilla.node.raft.Replica;
import io.flotilla.node.raft.group.AddressBook;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.node.store.Store;
import io.flotilla.proto.internal.v1.FetchMetadataRequest;
import io.flotilla.proto.internal.v1.FetchMetadataResponse;
import io.flotilla.proto.internal.v1.PeerServiceGrpc;
import io.flotilla.proto.state.v1.MetadataCopy;
import io.flotilla.retry.GrowingPause;
import io.flotilla.work.TaskThread;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the metadata on a node that has no vote on it. Asks the metadata's leader again and again
 * for a newer copy ({@link MetadataFeed}), and writes that to disk before anybody sees it.
 *
 * <p>A voter that became an observer deletes its replica of the metadata once Raft has taken it
 * out. An observer that became a voter opens an empty replica, and goes on fetching until that is a
 * member and has caught up. So the node serves all the time. Thread-safe; answers are taken on a
 * thread of its own, which a node that never observes does not start.
 */
public final class MetadataObserver implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(MetadataObserver.class);
  private static final FetchMetadataResponse NOTHING = FetchMetadataResponse.getDefaultInstance();
  private static final Duration ANSWER_MAX = MetadataFeed.WAIT_MAX.plusSeconds(2);
  private static final int COPY_BYTES_MAX = 64 << 20;
  private static final int ANY_NODE_EVERY = 4;

  /** Between two fetches: changes that follow each other quickly share one copy. */
  private static final Duration FETCH_INTERVAL = Duration.ofMillis(50);

  private static final GrowingPause PAUSE = new GrowingPause(50, 150);

  private final RaftHost raft;
  private final Store store;
  private final MetadataImages images;
  private final AddressBook addresses;
  private final PeerChannels channels;
  private final MetadataCopyFile file;
  private final int nodeId;

  /** Taken until the start, and while fetches follow each other. */
  private final AtomicBoolean busy = new AtomicBoolean(true);

  private volatile boolean observing;
  private volatile int failedLeader;
  private volatile MetadataCopy copy;
  private volatile FetchMetadataResponse heard = NOTHING;
  private final TaskThread thread =
      new TaskThread("flotilla-observer", "could not follow the metadata; retrying");

  /**
   * @param dir the node's data folder
   */
  public MetadataObserver(
      RaftHost raft,
      Store store,
      MetadataImages images,
      AddressBook addresses,
      PeerChannels channels,
      Path dir) {
    this.raft = raft;
    this.store = store;
    this.images = images;
    this.addresses = addresses;
    this.channels = channels;
    this.file = new MetadataCopyFile(dir);
    this.nodeId = NodeIdentity.nodeIdOf(raft.peerId());
    this.observing = file.exists();
    this.copy = file.read();
  }

  /** The newest metadata on this node's disk. */
  public MetadataImage stored() {
    return file.orNewer(MetadataReader.open(store));
  }

  /**
   * Publishes the stored copy, and begins to fetch if this node is an observer.
   *
   * @param recoveries how often the metadata went on from a single copy, as other nodes say; a copy
   *     of before that is not used
   */
  public void start(int recoveries) {
    if (recoveries() < recoveries) {
      copy = MetadataCopy.getDefaultInstance();
    }
    if (copy.hasCounters()) {
      images.accept(MetadataReader.image(copy));
    }
    busy.set(false);
    if (observing) {
      wake();
    }
  }

  /** Another node says that this one is an observer: asks a voter whether that is so. */
  public void wake() {
    if (busy.compareAndSet(false, true)) {
      thread.execute(() -> follow(0));
    }
  }

  /** This node gets the metadata by fetching, not by Raft. */
  public boolean isObserving() {
    return observing;
  }

  /** The index that the metadata's log here must reach before this node votes; -1 = any. */
  public long votesFrom() {
    return copy.getVotesFrom() > 0 ? copy.getVotesFrom() : -1;
  }

  /** How often the metadata went on from a single copy, by the copy here. */
  int recoveries() {
    return copy.getCounters().getRecoveries();
  }

  /** What a voter said last; it names no leader while none answers. */
  FetchMetadataResponse heard() {
    return heard;
  }

  /** Completes when this node has all that was committed to the metadata by now. */
  CompletableFuture<Void> catchUp() {
    return fetch(false);
  }

  private void follow(int failures) {
    var unused =
        fetch(observing)
            .whenComplete(
                (done, fault) -> {
                  if (!observing) {
                    busy.set(false);
                  } else if (fault == null) {
                    thread.after(FETCH_INTERVAL, () -> follow(0));
                  } else {
                    Duration pause = Duration.ofMillis(PAUSE.afterMs(failures + 1));
                    thread.after(pause, () -> follow(failures + 1));
                  }
                });
  }

  private CompletableFuture<Void> fetch(boolean wait) {
    int leader = heard.getLeader();
    int asked = leader == 0 ? anyVoter() : leader;
    ClusterNode voter = addresses.of(asked);
    if (voter == null) {
      return CompletableFuture.failedFuture(noAnswer(asked, "its address is not known"));
    }
    long revision = copy.getCounters().getRevision();
    ListenableFuture<FetchMetadataResponse> call =
        PeerServiceGrpc.newFutureStub(channels.to(voter.host(), voter.grpcPort()))
            .withMaxInboundMessageSize(COPY_BYTES_MAX)
            .withDeadlineAfter(ANSWER_MAX.toMillis(), TimeUnit.MILLISECONDS)
            .fetchMetadata(
                FetchMetadataRequest.newBuilder()
                    .setRevision(revision)
                    .setWait(wait && leader != 0)
                    .build());
    CompletableFuture<Void> taken = new CompletableFuture<>();
    call.addListener(() -> answered(asked, call, revision, taken), thread);
    return taken;
  }

  /**
   * A voter, and now and then any node: the voters may be others by now. Rarely the leader that
   * failed last: one that hangs would cost seconds each time.
   */
  private int anyVoter() {
    Random random = ThreadLocalRandom.current();
    List<Integer> voters =
        images.get().voters().stream()
            .map(NodeInfo::nodeId)
            .filter(node -> node != failedLeader)
            .toList();
    List<Integer> nodes =
        voters.isEmpty() || random.nextInt(ANY_NODE_EVERY) == 0 ? addresses.nodes() : voters;
    return nodes.get(random.nextInt(nodes.size()));
  }

  private FlotillaException noAnswer(int node, String why) {
    LOG.debug("could not fetch the metadata from node {}: {}", node, why);
    if (node == heard.getLeader()) {
      failedLeader = node;
      heard = heard.toBuilder().clearLeader().build();
    }
    return FlotillaException.notLeader("node " + node + " gives no metadata: " + why, null);
  }

  private void answered(
      int asked,
      ListenableFuture<FetchMetadataResponse> call,
      long revision,
      CompletableFuture<Void> taken) {
    try {
      FetchMetadataResponse answer = Objects.requireNonNull(Futures.getDone(call));
      if (answer.getRevision() < revision) { // Lost nodes that came back, and know of no recovery.
        taken.completeExceptionally(
            noAnswer(asked, "it has the old revision " + answer.getRevision()));
        return;
      }
      if (answer.getRevision() >= copy.getCounters().getRevision()) { // Or it was overtaken.
        take(answer);
      }
      taken.complete(null);
    } catch (ExecutionException | InvalidProtocolBufferException e) {
      taken.completeExceptionally(noAnswer(asked, e.toString()));
    } catch (RuntimeException e) {
      taken.completeExceptionally(e);
      throw e;
    }
  }

  private void take(FetchMetadataResponse answer) throws InvalidProtocolBufferException {
    boolean newer =
        answer.getRevision() > copy.getCounters().getRevision() && !answer.getCopy().isEmpty();
    MetadataCopy rows = newer ? MetadataCopy.parseFrom(answer.getCopy()) : copy;
    MetadataImage image = newer ? MetadataReader.image(rows) : images.get();
    if (!rows.hasCounters() || (!observing && !image.isObserver(nodeId))) {
      return;
    }
    boolean settled = answer.getMembersIndex() >= 0;
    boolean member = answer.getMembersList().contains(raft.peerId());
    boolean out = settled && !member && image.isObserver(nodeId);
    // A recovery may have cut the log short.
    long votesFrom =
        out || (settled && answer.getMembersIndex() < copy.getVotesFrom())
            ? answer.getMembersIndex()
            : copy.getVotesFrom();
    if (newer || votesFrom != copy.getVotesFrom()) {
      MetadataCopy next = rows.toBuilder().setVotesFrom(votesFrom).build();
      file.write(next);
      copy = next;
    }
    heard = answer.toBuilder().clearCopy().build();
    if (!observing) {
      LOG.info("node observes the metadata, without a vote");
      observing = true;
    }
    if (newer) {
      images.accept(image.sharingWith(images.get()));
    }
    changeRole(out, settled && member, answer.getRecoveries());
  }

  /**
   * @param out Raft does not count on this node
   * @param member Raft has let this node in
   */
  private void changeRole(boolean out, boolean member, int recoveries) {
    NodeInfo self = images.get().node(nodeId);
    Replica replica = raft.replica(RaftGroupIds.METADATA);
    if (self == null || self.observer()) {
      if (out && replica != null) {
        raft.copies().leave(RaftGroupIds.METADATA);
      }
    } else if (replica == null) {
      raft.addGroup(RaftGroupIds.METADATA, recoveries, List.of());
    } else if (member
        && replica.isMember()
        && MetadataReader.revision(store) >= copy.getCounters().getRevision()) {
      raft.checkpoint(); // Or the next start could find older metadata than this node acted on.
      file.delete();
      observing = false;
      copy = MetadataCopy.getDefaultInstance();
      heard = NOTHING;
      LOG.info("node votes on the metadata");
    }
  }

  /** Waits for an answer that is being taken. */
  @Override
  public void close() {
    thread.finish();
  }
}
