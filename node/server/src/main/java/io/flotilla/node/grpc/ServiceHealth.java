package io.flotilla.node.grpc;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.flotilla.node.grpc.call.FaultBarrier;
import io.flotilla.task.TaskThread;
import io.grpc.BindableService;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.protobuf.services.HealthStatusManager;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The status that {@code grpc.health.v1.Health} reports: for each service under its full name, and
 * for the node under the empty name. It is SERVING once the node has the cluster's metadata and
 * accepts calls, until shutdown or a fatal error. It is NOT_SERVING while the node rejects clients
 * because its metadata is of another history. Thread-safe.
 */
public final class ServiceHealth {

  /**
   * The health name that matches {@code /ready}: SERVING only after the replicas have caught up.
   * Unlike {@code /ready}, it also fails on a slow node.
   */
  public static final String READY = "flotilla.ready";

  // Health checks need no token, so their size is limited.
  static final int REQUEST_BYTES_MAX = 1 << 10;
  private static final int WATCHES_PER_CONNECTION_MAX = 10;

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  private final TaskThread checks = new TaskThread("flotilla-health", "health check failed");
  private final HealthStatusManager health = new HealthStatusManager();
  private final Set<Watched<?, ?>> watched = ConcurrentHashMap.newKeySet();

  @GuardedBy("this")
  private final List<String> names = new ArrayList<>();

  @GuardedBy("this")
  private boolean over;

  @GuardedBy("this")
  private boolean serves;

  @GuardedBy("this")
  private boolean caughtUp;

  @GuardedBy("this")
  private boolean rejects;

  @GuardedBy("this")
  private boolean unfit;

  public ServiceHealth() {
    add(HealthStatusManager.SERVICE_NAME_ALL_SERVICES);
    health.setStatus(READY, ServingStatus.NOT_SERVING);
  }

  /** Adds a service to report on. Must be called before the node listens. */
  public synchronized void add(String service) {
    names.add(service);
    health.setStatus(service, ServingStatus.NOT_SERVING);
  }

  /** The gRPC health service. Its requests must be limited to {@link #REQUEST_BYTES_MAX}. */
  public ServerServiceDefinition service() {
    BindableService responses = health.getHealthService();
    return ErrorTypes.importedBy(
        ServerInterceptors.interceptForward(responses, new Watches(), new FaultBarrier()));
  }

  /** Sets whether the node accepts calls. Has no effect after {@link #end}. */
  public synchronized void serving(boolean serves) { // keeps status updates in order
    this.serves = serves;
    publish();
  }

  /** Reports that the node's replicas have caught up. */
  public synchronized void whole() { // keeps status updates in order
    caughtUp = true;
    publish();
  }

  /**
   * Checks for the faults of a running node once a second.
   *
   * @param obstacle why it rejects the calls of clients; empty if it does not
   * @param unfit whether a replica has diverged or the node is slow, so that clients should prefer
   *     other nodes
   */
  public void follow(Supplier<String> obstacle, BooleanSupplier unfit) {
    checks.repeat(
        Duration.ZERO,
        CHECK_INTERVAL,
        () -> faults(!obstacle.get().isEmpty(), unfit.getAsBoolean()));
  }

  /** Stops the checks. */
  public void close() {
    checks.close();
  }

  private synchronized void faults(boolean rejects, boolean unfit) {
    this.rejects = rejects;
    this.unfit = unfit;
    publish();
  }

  /** Watchers are notified only of changes. */
  @GuardedBy("this")
  private void publish() {
    if (!over) {
      boolean accepts = serves && !rejects;
      names.forEach(name -> health.setStatus(name, status(accepts)));
      health.setStatus(READY, status(accepts && caughtUp && !unfit));
    }
  }

  private static ServingStatus status(boolean serving) {
    return serving ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
  }

  /** Reports NOT_SERVING permanently, after a fatal error or at shutdown. Idempotent. */
  public synchronized void end() {
    if (!over) {
      over = true;
      health.enterTerminalState(); // A second call would print a stack trace.
    }
  }

  /** Ends the Watch streams after their final status. They would otherwise delay the shutdown. */
  void endWatches() {
    watched.forEach(
        call ->
            call.close(
                Status.UNAVAILABLE.withDescription("the node is shutting down"), new Metadata()));
  }

  /** Tracks the streams that never end by themselves. */
  private final class Watches implements ServerInterceptor {
    private final Multiset<String> connections = ConcurrentHashMultiset.create();

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      if (call.getMethodDescriptor().getType().serverSendsOneMessage()) {
        return next.startCall(call, headers);
      }
      String from = String.valueOf(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
      if (connections.add(from, 1) >= WATCHES_PER_CONNECTION_MAX) {
        connections.remove(from);
        String why =
            "a connection may have at most " + WATCHES_PER_CONNECTION_MAX + " watches: end one";
        call.close(Status.RESOURCE_EXHAUSTED.withDescription(why), new Metadata());
        return new ServerCall.Listener<>() {};
      }
      Watched<Q, A> stream = new Watched<>(call);
      watched.add(stream);
      return new SimpleForwardingServerCallListener<>(next.startCall(stream, headers)) {
        @Override
        public void onCancel() {
          watched.remove(stream);
          connections.remove(from);
          super.onCancel();
        }

        @Override
        public void onComplete() {
          watched.remove(stream);
          connections.remove(from);
          super.onComplete();
        }
      };
    }
  }

  /** A call that one thread responds to and another thread may close. */
  private static final class Watched<Q, A> extends SimpleForwardingServerCall<Q, A> {
    @GuardedBy("this")
    private boolean closed;

    Watched(ServerCall<Q, A> call) {
      super(call);
    }

    @Override
    public synchronized void sendMessage(A message) {
      if (!closed) {
        super.sendMessage(message);
      }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      if (!closed) {
        closed = true;
        super.close(status, trailers);
      }
    }
  }
}
