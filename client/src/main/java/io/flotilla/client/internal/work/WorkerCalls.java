package io.flotilla.client.internal.work;

import io.flotilla.client.WorkOptions;
import io.flotilla.client.internal.connection.CallError;
import io.flotilla.client.internal.connection.CallErrors;
import io.flotilla.client.internal.connection.ClusterConnection;
import io.flotilla.client.internal.connection.ServerRoute;
import io.flotilla.client.internal.read.Problems;
import io.flotilla.proto.v1.WorkServiceGrpc;
import io.flotilla.proto.v1.WorkServiceGrpc.WorkServiceStub;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Makes a worker's calls without blocking, and chooses their server. gRPC's threads handle the
 * results, so slow handlers do not delay them. Guarded by the worker's monitor.
 */
final class WorkerCalls {
  private static final int CLIENT_ID_CHARS_MAX = 180;

  final WorkOptions options;
  final ClusterConnection cluster;
  final Problems problems;

  /** The name by which the cluster lists this worker. */
  final String name;

  private final Object monitor;
  private final Runnable changed;
  private ServerRoute route;
  private int telling; // threads that are about to call the listener, or are in it

  /**
   * @param changed is called with the monitor held, after each result
   */
  WorkerCalls(WorkOptions options, ClusterConnection cluster, Object monitor, Runnable changed) {
    this.options = options;
    this.cluster = cluster;
    this.monitor = monitor;
    this.changed = changed;
    this.problems = new Problems("work in", "workGroup=" + options.group());
    this.route = cluster.topology().anyServer();
    String id = options.clientId().isEmpty() ? "worker" : options.clientId();
    this.name =
        "%s-%08x"
            .formatted(
                id.substring(0, Math.min(id.length(), CLIENT_ID_CHARS_MAX)),
                ThreadLocalRandom.current().nextInt());
  }

  /** The server for new calls. */
  ServerRoute route() {
    return route;
  }

  /** Turns to the next server, unless that was done since this one was chosen. */
  void leave(ServerRoute failed) {
    route = route.equals(failed) ? cluster.topology().after(failed) : route;
  }

  /** This server has responded where another has not. */
  void turnTo(ServerRoute working) {
    route = working;
  }

  /** Starts a call. One of the two callbacks follows, with the monitor held. */
  <T> void call(
      ServerRoute to,
      Duration timeout,
      BiConsumer<WorkServiceStub, StreamObserver<T>> method,
      BiConsumer<T, Notices> succeeded,
      Consumer<CallError> failed) {
    WorkServiceStub stub =
        WorkServiceGrpc.newStub(cluster.channels().to(to))
            .withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
    StreamObserver<T> observer =
        new StreamObserver<>() {
          private boolean responded;

          @Override
          public void onNext(T response) {
            responded = true;
            handle(notices -> succeeded.accept(response, notices));
          }

          @Override
          public void onError(Throwable thrown) {
            if (!responded) {
              handle(notices -> failed.accept(CallErrors.read(thrown)));
            }
          }

          @Override
          public void onCompleted() {
            if (!responded) {
              handle(
                  notices -> failed.accept(CallErrors.unavailable("the server sent no response")));
            }
          }
        };
    method.accept(stub, observer);
  }

  private void handle(Consumer<Notices> result) {
    Notices notices = new Notices();
    synchronized (monitor) {
      result.accept(notices);
      telling++;
      changed.run();
    }
    try {
      notices.tell(options);
    } finally {
      synchronized (monitor) {
        telling--;
        changed.run();
      }
    }
  }

  /** Whether the listener has been told everything so far. */
  boolean hasTold() {
    return telling == 0;
  }
}
