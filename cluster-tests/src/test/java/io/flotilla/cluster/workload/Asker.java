package io.flotilla.cluster.workload;

import io.flotilla.cluster.check.Fact;
import io.flotilla.cluster.check.History;
import io.flotilla.cluster.check.Violation.Invariant;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.harness.Wire;
import io.flotilla.proto.types.v1.Position;
import io.flotilla.proto.types.v1.StartFrom;
import io.flotilla.proto.v1.FetchOffsetsRequest;
import io.flotilla.proto.v1.ListOffsetsRequest;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Polls one node for values of one partition that must never decrease: the log's start and end, and
 * a group's committed offset. The node must respond itself, which exposes stale reads from a
 * deposed leader. A request sent while the node hangs is answered when it resumes, so no request
 * waits long.
 */
final class Asker extends Client {
  /** Each value has its own asker, so that one slow response does not delay the other. */
  enum Question {
    BOUNDS,
    COMMITS
  }

  /** Each request costs the leader a log entry. */
  private static final int PAUSES = 5;

  private static final long RESPONSE_MS_MAX = 1_000;

  private final Question question;
  private final int node;
  private final int partition;
  private final Target target;
  private final String group;
  private final History history;

  Asker(
      TestCluster cluster,
      Question question,
      Target target,
      String group,
      int node,
      int partition,
      long seed,
      History history) {
    super(cluster, "asker-of-" + node + "-" + partition, seed, PAUSES * target.pauseMillis());
    this.question = question;
    this.node = node;
    this.partition = partition;
    this.target = target;
    this.group = group;
    this.history = history;
  }

  @Override
  void step() {
    try {
      switch (question) {
        case BOUNDS -> bounds();
        case COMMITS -> commits();
      }
    } catch (StatusRuntimeException e) {
      if (!isPassing(e)) {
        throw e;
      }
    }
  }

  private void bounds() {
    long begin = System.nanoTime();
    long start = offset(StartFrom.START_FROM_EARLIEST);
    long end = offset(StartFrom.START_FROM_LATEST);
    // Each bound was read at some time in this interval, so the record is loose but correct.
    history.saw(new Fact.BoundsSeen(partition, start, end, begin, System.nanoTime()));
    if (start > end) {
      history.saw(
          new Fact.Tried(
              Invariant.BOUNDS_NEVER_FALL, start + " behind " + end, true, System.nanoTime()));
    }
  }

  private long offset(StartFrom from) {
    return Wire.direct(wire(node).consumer())
        .withDeadlineAfter(RESPONSE_MS_MAX, TimeUnit.MILLISECONDS)
        .listOffsets(
            ListOffsetsRequest.newBuilder()
                .setTopic(target.topic())
                .addPartitions(partition)
                .setPosition(Position.newBuilder().setKind(from))
                .build())
        .getOffsets(0)
        .getOffset();
  }

  private void commits() {
    long begin = System.nanoTime();
    var response =
        wire(node)
            .offsets()
            .withDeadlineAfter(RESPONSE_MS_MAX, TimeUnit.MILLISECONDS)
            .fetchOffsets(
                FetchOffsetsRequest.newBuilder()
                    .setGroup(group)
                    .setTopic(target.topic())
                    .addAllPartitions(List.of(partition))
                    .build());
    if (response.getOffsetsCount() > 0 && response.getOffsets(0).hasOffset()) {
      long offset = response.getOffsets(0).getOffset();
      history.saw(new Fact.CommitSeen(group, partition, offset, begin, System.nanoTime()));
    }
  }
}
