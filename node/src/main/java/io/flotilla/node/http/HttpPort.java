package io.flotilla.node.http;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.flotilla.work.TaskThread;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The server and the threads of an HTTP port. Java's server blocks a thread while it reads a
 * handshake or a request. So each request gets its own thread, and a slow request delays no other.
 */
final class HttpPort implements AutoCloseable {

  /** Equals the connection limit of a port: jdk.httpserver.maxConnections in node.jvm. */
  private static final int THREADS_MAX = 100;

  private static final long IDLE_SECONDS_MAX = 30;

  private final String threadName;
  private final ExecutorService threads;
  private @Nullable HttpServer server;

  HttpPort(String threadName) {
    this.threadName = threadName;
    this.threads =
        new ThreadPoolExecutor(
            0,
            THREADS_MAX,
            IDLE_SECONDS_MAX,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            TaskThread.daemons(threadName));
  }

  /** Starts a server that is already bound. The handler gets all of its requests. */
  void serve(HttpServer bound, HttpHandler handler) {
    bound.createContext("/", handler);
    bound.setExecutor(threads);
    bound.start();
    server = bound;
  }

  @Override
  public void close() {
    HttpServer open = server;
    if (open != null) {
      open.stop(0);
    }
    threads.shutdownNow();
    TaskThread.end(threads, threadName);
  }
}
