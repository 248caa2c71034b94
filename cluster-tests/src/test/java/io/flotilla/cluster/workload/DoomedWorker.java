package io.flotilla.cluster.workload;

import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.workload.Jobs.Attempt;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.AckIdList;
import io.flotilla.proto.v1.JoinWork;
import io.flotilla.proto.v1.LeasedEvent;
import io.flotilla.proto.v1.Nack;
import io.flotilla.proto.v1.WorkRequest;
import io.flotilla.proto.v1.WorkResponse;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A worker on the generated stub that is killed after some seconds, with events in its hands. A new
 * member replaces it. Unlike the Java worker, it learns whether its nacks have succeeded.
 */
final class DoomedWorker extends Client {
  private static final String NAME = "doomed worker";

  /** For the last part of its life, it gets events and does not answer. */
  private static final long SILENT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final Jobs jobs;
  private final Map<String, Attempt> attempts = new HashMap<>();

  DoomedWorker(TestCluster cluster, Jobs jobs, long seed) {
    super(cluster, NAME, seed, 200);
    this.jobs = jobs;
  }

  @Override
  void step() {
    long death = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(2_000 + random.nextInt(6_000));
    var call = anyWire().work();
    try {
      send(call, WorkRequest.newBuilder().setJoin(join()));
      while (!isStopped() && System.nanoTime() < death) {
        WorkResponse response = next(call);
        if (response == null) {
          return;
        }
        note(response);
        for (LeasedEvent event : response.getDelivery().getEventsList()) {
          if (System.nanoTime() < death - SILENT_NANOS) {
            send(call, answer(event.getAckId()));
          }
        }
      }
    } catch (StatusException e) {
      StatusRuntimeException ended = e.getStatus().asRuntimeException(e.getTrailers());
      if (!isPassing(ended)
          && Rejection.from(ended).reason() != ErrorReason.ERROR_REASON_MEMBER_FENCED) {
        throw ended;
      }
    } catch (TimeoutException e) {
      return; // Its node hangs.
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    } finally {
      call.cancel("killed", null);
      attempts.clear();
    }
  }

  private static void send(
      BlockingClientCall<WorkRequest, WorkResponse> call, WorkRequest.Builder request)
      throws StatusException, InterruptedException, TimeoutException {
    call.write(request.build(), 5, TimeUnit.SECONDS);
  }

  /** Returns an empty response if none comes soon, and null at the stream's end. */
  private static @Nullable WorkResponse next(BlockingClientCall<WorkRequest, WorkResponse> call)
      throws StatusException, InterruptedException {
    try {
      return call.read(100, TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      return WorkResponse.getDefaultInstance();
    }
  }

  private JoinWork.Builder join() {
    return JoinWork.newBuilder()
        .setGroup(jobs.group)
        .addTopics(jobs.topic)
        .setClientId(NAME)
        .setConcurrency(3)
        .setMaxAttempts(Jobs.MAX_ATTEMPTS)
        .setMinBackoffMs((int) Jobs.BACKOFF.toMillis())
        .setMaxBackoffMs((int) Jobs.BACKOFF.toMillis())
        .setDeadLetterTopic(jobs.deadLetterTopic);
  }

  private void note(WorkResponse response) {
    for (LeasedEvent event : response.getDelivery().getEventsList()) {
      attempts.put(
          event.getAckId(),
          jobs.begin(NAME, JobLoad.stored(event.getReceived()), event.getDeliveryAttempt()));
    }
    for (String id : response.getResult().getAckIdsList()) {
      if (response.getResult().hasFailure()) {
        attempt(id).expire();
      } else {
        attempt(id).confirm();
      }
    }
  }

  private Attempt attempt(String id) {
    return Objects.requireNonNull(attempts.get(id), "a result for an event that it never got");
  }

  private WorkRequest.Builder answer(String id) {
    return attempt(id).end()
        ? WorkRequest.newBuilder().setAck(AckIdList.newBuilder().addAckIds(id))
        : WorkRequest.newBuilder().setNack(Nack.newBuilder().addAckIds(id));
  }
}
