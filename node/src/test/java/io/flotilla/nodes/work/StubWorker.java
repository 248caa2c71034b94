package io.flotilla.nodes.work;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.nodes.fixture.Responses;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.AckIdList;
import io.flotilla.proto.v1.AckResult;
import io.flotilla.proto.v1.JoinWork;
import io.flotilla.proto.v1.Joined;
import io.flotilla.proto.v1.LeasedEvent;
import io.flotilla.proto.v1.Nack;
import io.flotilla.proto.v1.WorkRequest;
import io.flotilla.proto.v1.WorkResponse;
import io.flotilla.proto.v1.WorkServiceGrpc;
import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;

/** A worker on the generated stub. The test takes each event, and answers it. */
public final class StubWorker implements AutoCloseable {
  private static final Duration SOON = Duration.ofSeconds(30);

  public final Responses<WorkRequest, WorkResponse> responses = new Responses<>();
  private final StreamObserver<WorkRequest> requests;
  private int taken;

  public StubWorker(Channel node, JoinWork.Builder join) {
    requests = WorkServiceGrpc.newStub(node).work(responses);
    requests.onNext(WorkRequest.newBuilder().setJoin(join).build());
  }

  /** Waits until something is true. */
  public static void until(Callable<Boolean> condition) {
    await().pollInterval(Duration.ofMillis(2)).atMost(SOON).until(condition);
  }

  public Joined joined() {
    assertThat(responses.await(1)).as("%s", responses.rejection()).isNotEmpty();
    return responses.seen().get(0).getJoined();
  }

  /** All events that were delivered so far. */
  public List<LeasedEvent> events() {
    return responses.seen().stream()
        .flatMap(one -> one.getDelivery().getEventsList().stream())
        .toList();
  }

  public List<String> values() {
    return events().stream().map(StubWorker::value).toList();
  }

  public static String value(LeasedEvent event) {
    return event.getReceived().getEvent().getValue().toStringUtf8();
  }

  public LeasedEvent next() {
    until(() -> events().size() > taken || responses.rejection() != null);
    assertThat(responses.rejection()).isNull();
    return events().get(taken++);
  }

  /** The next event, which must have this value. */
  public LeasedEvent next(String value) {
    LeasedEvent event = next();
    assertThat(value(event)).isEqualTo(value);
    return event;
  }

  public void awaitExpired(LeasedEvent event) {
    until(() -> hasExpired(event));
  }

  public boolean hasExpired(LeasedEvent event) {
    return responses.seen().stream()
        .anyMatch(one -> one.getExpired().getAckIdsList().contains(event.getAckId()));
  }

  /** The answers return the reason of their result. */
  public ErrorReason ack(LeasedEvent event) {
    return ack(event.getAckId());
  }

  public ErrorReason ack(String id) {
    return answer(id, WorkRequest.newBuilder().setAck(AckIdList.newBuilder().addAckIds(id)));
  }

  public ErrorReason release(LeasedEvent event) {
    var ids = AckIdList.newBuilder().addAckIds(event.getAckId());
    return answer(event.getAckId(), WorkRequest.newBuilder().setRelease(ids));
  }

  public ErrorReason nack(LeasedEvent event, String reason) {
    return nack(event, Nack.newBuilder().setReason(reason));
  }

  public ErrorReason nack(LeasedEvent event, Nack.Builder nack) {
    return answer(
        event.getAckId(), WorkRequest.newBuilder().setNack(nack.addAckIds(event.getAckId())));
  }

  private ErrorReason answer(String id, WorkRequest.Builder request) {
    int before = results(id).size();
    requests.onNext(request.build());
    until(() -> results(id).size() > before);
    return results(id).get(before).getFailure().getReason();
  }

  private List<AckResult> results(String id) {
    return responses.seen().stream()
        .map(WorkResponse::getResult)
        .filter(one -> one.getAckIdsList().contains(id))
        .toList();
  }

  /** Ends the stream without leaving the group. */
  public void crash() {
    responses.cancel();
    responses.awaitEnd();
  }

  /** Leaves the group. */
  @Override
  public void close() {
    if (responses.rejection() == null) {
      requests.onCompleted();
      responses.awaitEnd();
    }
  }
}
