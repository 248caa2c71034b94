package io.flotilla.node.http;

import io.flotilla.work.TaskThread;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The threads of an HTTP port. Java's server blocks a thread while it reads a handshake or a
 * request. So each request gets its own thread, and a slow request delays no other. Stateless.
 */
final class RequestThreads {

  /** Equals the connection limit of a port: jdk.httpserver.maxConnections in node.jvm. */
  private static final int THREADS_MAX = 100;

  private static final long IDLE_SECONDS_MAX = 30;

  private RequestThreads() {}

  static ExecutorService named(String name) {
    return new ThreadPoolExecutor(
        0,
        THREADS_MAX,
        IDLE_SECONDS_MAX,
        TimeUnit.SECONDS,
        new SynchronousQueue<>(),
        TaskThread.daemons(name));
  }
}
