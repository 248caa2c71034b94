package io.flotilla.node.broker.access;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import io.flotilla.node.broker.request.Caller;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.broker.stream.AdmittedStream;
import io.flotilla.node.broker.stream.OpenStreams;
import io.flotilla.node.broker.stream.QuotaMeter;
import io.flotilla.node.broker.stream.ResponseStream;
import io.flotilla.node.model.FlotillaException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The proof that the {@link Gate} has admitted a call. Each method of the broker's API requires
 * one, so no listener can skip the checks. The method gets its {@link RequestContext} only from
 * here, after the request is counted against the quota and authorized by {@link Permissions}.
 * Changes are written to the audit log. Thread-safe.
 */
public final class Admission {

  private final MethodDescriptor method;
  private final RequestContext context;
  private final QuotaMeter quota;
  private final Audit audit;
  private final OpenStreams streams;
  private final AtomicBoolean used = new AtomicBoolean();

  Admission(
      MethodDescriptor method,
      RequestContext context,
      QuotaMeter quota,
      Audit audit,
      OpenStreams streams) {
    this.method = method;
    this.context = context;
    this.quota = quota;
    this.audit = audit;
    this.streams = streams;
  }

  /**
   * Serves a unary request. The result completes on a call thread, by the deadline. If it fails,
   * the cause is a {@link FlotillaException}.
   */
  public <A extends Message> CompletableFuture<A> serve(
      Message request, Function<RequestContext, CompletableFuture<A>> work) {
    AuditedChange change = new AuditedChange(audit, context, method.getName());
    return context
        .inTime(authorized(request, change, () -> work.apply(context)))
        .handle(
            (response, thrown) -> {
              if (thrown != null) {
                throw change.failed(StatusMapper.rejection(thrown));
              }
              change.succeeded(response);
              quota.sent(response);
              return response;
            });
  }

  /**
   * Starts a stream of responses, or closes it with the error. A change is logged when it starts,
   * so that its caller cannot hide it by cancelling.
   */
  public <A> void stream(
      Message request,
      ResponseStream<A> responses,
      Function<AdmittedStream<A>, CompletableFuture<Void>> start) {
    AuditedChange change = new AuditedChange(audit, context, method.getName());
    var stream = new AdmittedStream<>(context, responses, quota, streams);
    CompletableFuture<Void> started = authorized(request, change, () -> start.apply(stream));
    context.account().keepUntil(started);
    var unused =
        started.whenCompleteAsync(
            (done, thrown) -> {
              if (thrown == null) {
                change.succeeded(null);
              } else {
                responses.close(change.failed(StatusMapper.rejection(thrown)));
              }
            },
            started.isDone() ? Runnable::run : context.account());
  }

  /**
   * Serves a request of another protocol whose parts fail alone, such as a Kafka request for many
   * topics. The work must authorize each part, and count the bytes of events.
   */
  public <T> CompletableFuture<T> serveParts(
      BiFunction<RequestContext, QuotaMeter, CompletableFuture<T>> work) {
    try {
      use(method.getInputType());
      context.caller().requireValid();
      return work.apply(context, quota);
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /**
   * Serves a change that only another protocol has, and writes it to the audit log under a name.
   *
   * @param authorize throws unless the caller may make it
   */
  public <T> CompletableFuture<T> serveChange(
      String name,
      Message request,
      Consumer<Caller> authorize,
      Function<RequestContext, CompletableFuture<T>> work) {
    AuditedChange change = new AuditedChange(audit, context, name);
    return serveParts(
            (same, meter) -> {
              authorize.accept(context.caller());
              if (Audit.covers(context.caller())) {
                change.received(request);
              }
              return work.apply(context);
            })
        .handle(
            (result, thrown) -> {
              if (thrown != null) {
                throw change.failed(StatusMapper.rejection(thrown));
              }
              change.succeeded(null);
              return result;
            });
  }

  /** Opens a stream of requests. Its class authorizes each one, so that it can reject one alone. */
  public <A> AdmittedStream<A> exchange(Descriptor requests, ResponseStream<A> responses) {
    use(requests);
    Permissions.requireStream(requests);
    return new AdmittedStream<>(context, responses, quota, streams);
  }

  /** The quota of a call that waits for it, instead of being rejected. */
  public QuotaMeter quota() {
    return quota;
  }

  /** The context for a service between nodes, which {@code PeerAccess} authorizes. */
  public RequestContext ofPeer() {
    if (!method.getFullName().startsWith(Authentication.BETWEEN_NODES)) {
      throw new IllegalStateException(method.getName() + " is a method for clients");
    }
    return context;
  }

  /** Writes a rejection to the audit log, and returns it. */
  public FlotillaException rejected(FlotillaException why) {
    String user = context.caller().standsForMany() ? "" : context.caller().name();
    audit.rejected(user, context.host(), method.getName(), why);
    return why;
  }

  /** Checks just before the work, since a client can delay its request after the admission. */
  private <T> CompletableFuture<T> authorized(
      Message request, AuditedChange change, Supplier<CompletableFuture<T>> work) {
    try {
      use(request.getDescriptorForType());
      quota.received(request);
      Permissions.check(context.caller(), request);
      if (Permissions.changes(request) && Audit.covers(context.caller())) {
        try {
          change.received(request);
        } catch (FlotillaException why) {
          throw rejected(why);
        }
      }
      return work.get();
    } catch (RuntimeException | Error e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /**
   * The login and the quota hold for one call of one method. A join token is valid for no other.
   */
  private void use(Descriptor request) {
    if (!request.equals(method.getInputType()) || used.getAndSet(true)) {
      throw new IllegalStateException("this admission is for one call of " + method.getName());
    }
  }
}
