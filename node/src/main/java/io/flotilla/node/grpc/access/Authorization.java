package io.flotilla.node.grpc.access;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.flotilla.node.grpc.call.CallGate;
import io.flotilla.node.grpc.call.CallScope;
import io.flotilla.node.grpc.call.Caller;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Checks each request against {@link Permissions} before its handler runs, and writes changes to
 * the audit log. {@code FaultBarrier} converts the exceptions of this class to gRPC statuses.
 * Thread-safe.
 */
public final class Authorization implements ServerInterceptor {

  private static final int REQUEST_CHARS_MAX = 1_000;

  private final Audit audit;
  private final boolean enforced;

  /**
   * @param enforced false if {@code security.mode} is none; nothing is logged then
   */
  public Authorization(Audit audit, boolean enforced) {
    this.audit = audit;
    this.enforced = enforced;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Caller caller = CallScope.current().caller();
    MethodDescriptor<Q, A> method = call.getMethodDescriptor();
    boolean audited = enforced && !caller.isNode() && Permissions.changes(method);
    Audited<Q, A> served = new Audited<>(call, caller, audited ? audit : null);
    return new SimpleForwardingServerCallListener<>(next.startCall(served, headers)) {
      @Override
      public void onMessage(Q request) {
        Permissions.check(method, caller, Objects.requireNonNull(request));
        served.request = request;
        super.onMessage(request);
      }

      // The handler runs now. Check again, since a client may delay the half-close.
      @Override
      public void onHalfClose() {
        Object request = served.request;
        if (enforced && request != null && method.getType().clientSendsOneMessage()) {
          Permissions.check(method, caller, request);
        }
        super.onHalfClose();
      }
    };
  }

  /** A call whose result is written to the audit log, if it reached its handler. */
  private static final class Audited<Q, A> extends SimpleForwardingServerCall<Q, A> {
    private final Caller caller;
    private final @Nullable Audit audit;
    private volatile @Nullable Object request;

    Audited(ServerCall<Q, A> call, Caller caller, @Nullable Audit audit) {
      super(call);
      this.caller = caller;
      this.audit = audit;
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (audit != null && request instanceof Message message) {
        String text = TextFormat.printer().emittingSingleLine(true).printToString(message);
        Throwable cause = status.getCause();
        audit.changed(
            caller.name(),
            CallGate.host(delegate()),
            Objects.requireNonNull(getMethodDescriptor().getBareMethodName()),
            text.substring(0, Math.min(text.length(), REQUEST_CHARS_MAX)).strip(),
            status.isOk() ? "OK" : String.valueOf(cause == null ? status : cause.getMessage()));
      }
      super.close(status, trailers);
    }
  }
}
