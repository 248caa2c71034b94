package io.flotilla.node.grpc.access;

import com.google.common.base.Splitter;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.flotilla.node.grpc.call.CallGate;
import io.flotilla.node.grpc.call.CallScope;
import io.flotilla.node.grpc.call.Caller;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.DeleteTopicsRequest;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Checks each request against {@link Permissions} before its handler runs, and writes changes to
 * the audit log. {@code FaultBarrier} converts the exceptions of this class to gRPC statuses.
 * Thread-safe.
 */
public final class Authorization implements ServerInterceptor {

  private static final int LINE_CHARS_MAX = 1_000;

  /** Enough for the largest valid request, which has 10,000 rules. */
  private static final int LINES_MAX = 3_000;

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
        String method = Objects.requireNonNull(getMethodDescriptor().getBareMethodName());
        Throwable cause = status.getCause();
        String result =
            status.isOk() ? "OK" : String.valueOf(cause == null ? status : cause.getMessage());
        for (String part : parts(message, status.isOk())) {
          audit.changed(caller.name(), CallGate.host(delegate()), method, part, result);
        }
      }
      super.close(status, trailers);
    }
  }

  /**
   * The request as text, in parts of one audit line each. A batch has one line for each topic, so
   * that no topic can hide another. A request that failed has only its beginning.
   */
  private static List<String> parts(Message request, boolean succeeded) {
    if (succeeded && request instanceof CreateTopicsRequest batch) {
      return batch.getTopicsList().stream().map(topic -> parts(topic, false).get(0)).toList();
    }
    if (succeeded && request instanceof DeleteTopicsRequest batch) {
      return batch.getTopicsList().stream().map(topic -> parts(topic, false).get(0)).toList();
    }
    String text = TextFormat.printer().emittingSingleLine(true).printToString(request);
    // Tokens are hidden first, because a token that is split would not be recognised.
    return Splitter.fixedLength(LINE_CHARS_MAX)
        .splitToStream(UserTokens.hidden(text.strip()))
        .limit(succeeded ? LINES_MAX : 1)
        .toList();
  }
}
