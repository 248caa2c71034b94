package io.flotilla.node.grpc.call;

import io.flotilla.node.broker.request.StatusMapper;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import org.jspecify.annotations.Nullable;

/**
 * Converts every exception that a service throws, or passes to {@code onError}, into a status with
 * details. All errors take this path, so services need not convert exceptions. A call is closed
 * only once; the first close wins. Runs on the call's thread. Thread-safe.
 */
public final class FaultBarrier implements ServerInterceptor {

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    ClosedOnce<ReqT, RespT> guarded = new ClosedOnce<>(call);
    try {
      return new Listener<>(guarded, next.startCall(guarded, headers));
    } catch (RuntimeException | Error e) {
      guarded.fail(e);
      return new ServerCall.Listener<>() {};
    }
  }

  private static final class ClosedOnce<ReqT, RespT>
      extends SimpleForwardingServerCall<ReqT, RespT> {

    private volatile boolean closed;

    ClosedOnce(ServerCall<ReqT, RespT> call) {
      super(call);
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
      if (!closed) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public synchronized void sendMessage(RespT message) {
      if (!closed) {
        super.sendMessage(message);
      }
    }

    /** True for the first caller only. Waits for a response that another thread is sending. */
    private synchronized boolean markClosed() {
      boolean first = !closed;
      closed = true;
      return first;
    }

    void fail(Throwable thrown) {
      if (markClosed()) {
        StatusRuntimeException refused =
            StatusMapper.toStatus(
                StatusMapper.rejection(thrown), getMethodDescriptor().getBareMethodName());
        Metadata trailers = refused.getTrailers();
        super.close(refused.getStatus(), trailers != null ? trailers : new Metadata());
      }
    }

    @Override
    public void close(Status status, Metadata trailers) {
      Throwable cause = status.getCause();
      if (status.getCode() == Status.Code.UNKNOWN && cause != null) {
        fail(cause);
      } else if (markClosed()) {
        super.close(status, trailers);
      }
    }
  }

  private static final class Listener<ReqT, RespT>
      extends SimpleForwardingServerCallListener<ReqT> {

    private final ClosedOnce<ReqT, RespT> call;

    Listener(ClosedOnce<ReqT, RespT> call, ServerCall.Listener<ReqT> to) {
      super(to);
      this.call = call;
    }

    @Override
    public void onMessage(@Nullable ReqT message) {
      if (message == null) {
        RuntimeException rejection = Parsing.rejection();
        if (rejection instanceof StatusRuntimeException grpc) {
          call.close(grpc.getStatus(), new Metadata());
        } else {
          call.fail(rejection);
        }
      } else if (!call.closed) { // It would take the place of a request that was dropped.
        guard(() -> super.onMessage(message));
      }
    }

    @Override
    public void onHalfClose() {
      guard(super::onHalfClose);
    }

    @Override
    public void onReady() {
      guard(super::onReady);
    }

    @Override
    public void onCancel() {
      guard(super::onCancel);
    }

    @Override
    public void onComplete() {
      guard(super::onComplete);
    }

    private void guard(Runnable step) {
      try {
        step.run();
      } catch (RuntimeException | Error e) {
        call.fail(e);
      }
    }
  }
}
