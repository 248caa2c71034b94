package io.flotilla.nodes.work;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Failure;
import io.flotilla.proto.v1.Job;
import io.flotilla.proto.v1.Nack;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceiveResponse;
import io.flotilla.proto.v1.SettleRequest;
import io.flotilla.proto.v1.SettleResponse;
import io.flotilla.proto.v1.WorkServiceGrpc;
import io.grpc.Channel;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;

/** A worker on the generated stub. The test takes each job, and answers it. One thread. */
public final class StubWorker implements AutoCloseable {
  private static final Duration SOON = Duration.ofSeconds(30);
  private static final AtomicInteger NAMES = new AtomicInteger();

  public final String name = "stub-" + NAMES.incrementAndGet();
  private final Channel node;
  private final ReceiveRequest request;
  private final List<Job> events = new ArrayList<>();
  private int taken;

  public StubWorker(Channel node, ReceiveRequest.Builder request) {
    this.node = node;
    this.request = request.clone().setWorker(name).setWaitMs(100).build();
  }

  /** Waits until something is true. */
  public static void until(Callable<Boolean> condition) {
    await().pollInSameThread().pollInterval(Duration.ofMillis(2)).atMost(SOON).until(condition);
  }

  private WorkServiceGrpc.WorkServiceBlockingStub stub() {
    return WorkServiceGrpc.newBlockingStub(node).withDeadlineAfter(SOON);
  }

  /** Makes one call, which waits only briefly. Repeats it after UNAVAILABLE, as workers must. */
  public ReceiveResponse receive() {
    ReceiveResponse response =
        await()
            .pollInSameThread()
            .pollDelay(Duration.ZERO)
            .atMost(SOON)
            .ignoreExceptionsMatching(
                e -> Status.fromThrowable(e).getCode() == Status.Code.UNAVAILABLE)
            .until(() -> stub().receive(request), any -> true);
    events.addAll(response.getJobsList());
    return response;
  }

  /** All jobs that were delivered so far. */
  public List<Job> events() {
    return events;
  }

  /** Their values, after one more call. */
  public List<String> values() {
    receive();
    return events.stream().map(StubWorker::value).toList();
  }

  public static String value(Job job) {
    return job.getReceived().getEvent().getValue().toStringUtf8();
  }

  public Job next() {
    until(() -> events.size() > taken || receive().getJobsCount() > 0);
    return events.get(taken++);
  }

  /** The next job, which must have this value. */
  public Job next(String value) {
    Job job = next();
    assertThat(value(job)).isEqualTo(value);
    return job;
  }

  /** The answers return the reason of their refusal. */
  public ErrorReason ack(Job job) {
    return ack(job.getReceipt());
  }

  public ErrorReason ack(String receipt) {
    return settle(SettleRequest.newBuilder().addAck(receipt));
  }

  public ErrorReason extend(Job job) {
    return settle(SettleRequest.newBuilder().addExtendLease(job.getReceipt()));
  }

  public ErrorReason release(Job job) {
    return settle(SettleRequest.newBuilder().addRelease(job.getReceipt()));
  }

  public ErrorReason nack(Job job, String reason) {
    return nack(job, Nack.newBuilder().setReason(reason));
  }

  public ErrorReason nack(Job job, Nack.Builder nack) {
    return settle(SettleRequest.newBuilder().addNack(nack.setReceipt(job.getReceipt())));
  }

  public ErrorReason settle(SettleRequest.Builder answers) {
    SettleResponse response =
        stub().settle(answers.setGroup(request.getGroup()).setWorker(name).build());
    return Iterables.getFirst(response.getRefusedMap().values(), Failure.getDefaultInstance())
        .getReason();
  }

  /** Releases what it still has, and says that it stops. */
  @Override
  public void close() {
    settle(
        SettleRequest.newBuilder()
            .addAllRelease(Lists.transform(events, Job::getReceipt))
            .setStopping(true));
  }
}
