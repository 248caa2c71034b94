package io.flotilla.node.grpc.call;

import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.model.FlotillaException;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;

/**
 * Reports the steps of a call to its {@link ChargedCall}, and rejects a call that exceeds its
 * caller's memory budget. Every service needs it, before any work. Runs on flotilla-call, or on an
 * event loop for a rejected call. Stateless.
 *
 * @param withLogin whether {@code CallGate} follows. Its rejections become statuses here
 */
public record Charging(boolean withLogin) implements ServerInterceptor {

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    ChargedCall charged = ChargedCall.current();
    FlotillaException rejection = charged.rejection();
    if (rejection != null) {
      return new Listener<>(reject(call, rejection), charged);
    }
    ServerCall<Q, A> paced =
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void request(int count) {
            charged.request(() -> call.request(count));
          }

          @Override
          public void close(Status status, Metadata trailers) {
            if (withLogin) {
              charged.checkLogin(status.getCode());
            }
            super.close(status, trailers);
          }
        };
    try {
      return new Listener<>(next.startCall(paced, headers), charged);
    } catch (RuntimeException | Error e) {
      return new Listener<>(reject(paced, StatusMapper.rejection(e)), charged);
    }
  }

  /** Ends a call that has not started. */
  private static <Q> ServerCall.Listener<Q> reject(
      ServerCall<Q, ?> call, FlotillaException rejection) {
    var status = StatusMapper.toStatus(rejection, call.getMethodDescriptor().getBareMethodName());
    Metadata trailers = status.getTrailers();
    call.close(status.getStatus(), trailers != null ? trailers : new Metadata());
    return new ServerCall.Listener<>() {};
  }

  private static final class Listener<Q> extends SimpleForwardingServerCallListener<Q> {

    private final ChargedCall charged;

    Listener(ServerCall.Listener<Q> next, ChargedCall charged) {
      super(next);
      this.charged = charged;
    }

    @Override
    public void onMessage(Q request) {
      super.onMessage(request);
      charged.delivered();
    }

    @Override
    public void onCancel() {
      charged.ended();
      super.onCancel();
    }

    @Override
    public void onComplete() {
      charged.ended();
      super.onComplete();
    }
  }
}
