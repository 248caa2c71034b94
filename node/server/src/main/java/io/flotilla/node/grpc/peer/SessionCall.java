package io.flotilla.node.grpc.peer;

import io.flotilla.node.broker.member.NewestAssignment;
import io.flotilla.node.broker.stream.AdmittedStream;
import io.flotilla.node.broker.stream.RequestStream;
import io.flotilla.node.broker.stream.StreamCall;
import io.flotilla.node.coordinator.group.GroupCoordinators;
import io.flotilla.node.coordinator.group.MemberLink;
import io.flotilla.node.coordinator.group.Session;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.internal.v1.OpenSessionRequest;
import io.flotilla.proto.internal.v1.OpenSessionResponse;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.GoAway;
import org.jspecify.annotations.Nullable;

/**
 * The coordinator's side of a member's session: connects a stream from the member's node to {@link
 * GroupCoordinators}. Buffers only the newest assignment, however slow that node is. Runs entirely
 * on its serial executor.
 */
final class SessionCall extends StreamCall<OpenSessionResponse>
    implements RequestStream<OpenSessionRequest>, MemberLink {

  private final GroupCoordinators coordinators;
  private final NewestAssignment newest = new NewestAssignment(serial, this::pass);
  private @Nullable Session session;
  private @Nullable OpenSessionResponse assignment;

  SessionCall(GroupCoordinators coordinators, AdmittedStream<OpenSessionResponse> stream) {
    super(stream);
    this.coordinators = coordinators;
  }

  RequestStream<OpenSessionRequest> begin() {
    register();
    transport.request(1);
    return this;
  }

  @Override
  public void onNext(OpenSessionRequest request) {
    serial.execute(() -> take(request));
    transport.request(1);
  }

  private void take(OpenSessionRequest request) {
    if (writer.ended()) {
      return;
    }
    Session open = session;
    if (request.hasJoin() && open == null) {
      session = coordinators.open(request.getJoin(), this);
    } else if (request.hasRelease() && open != null) {
      open.release(request.getRelease().getPartitionIdsList());
    } else if (request.hasLeave() && open != null) {
      open.leave();
    } else {
      fail(
          FlotillaException.invalid(
              "join must be the first request of a session, and may come only once"));
    }
  }

  @Override
  public void onCompleted() {
    serial.execute(this::complete);
  }

  @Override
  protected void goAway(GoAway goAway) {
    fail(
        new FlotillaException(
            ErrorReason.ERROR_REASON_SHUTTING_DOWN,
            "continue on another node: " + goAway.getMessage()));
  }

  @Override
  protected void cleanUp() {
    unregister();
    Session open = session;
    if (open != null) {
      open.close();
    }
  }

  @Override
  public void send(OpenSessionResponse news) {
    newest.offer(news);
  }

  private void pass(OpenSessionResponse news) {
    if (news.hasAssignment()) {
      assignment = news;
      pump();
    } else {
      writer.send(news);
    }
  }

  @Override
  protected void pump() {
    writer.drain();
    OpenSessionResponse unsent = assignment;
    if (unsent != null && writer.ready()) {
      assignment = null;
      writer.send(unsent);
    }
  }

  @Override
  public void end(FlotillaException why) {
    serial.execute(() -> fail(why));
  }
}
