package io.flotilla.nodes.group;

import io.flotilla.client.FlotillaClient;
import io.flotilla.client.Handler;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.WorkListener;
import io.flotilla.client.WorkOptions;
import io.flotilla.client.Worker;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A worker that runs on a thread of its own, and what its listener was told. Thread-safe. */
final class RunningWorker implements WorkListener, AutoCloseable {

  final Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
  final Queue<String> expired = new ConcurrentLinkedQueue<>();
  final Worker worker;
  final CompletableFuture<Void> ended;

  RunningWorker(FlotillaClient client, WorkOptions options, Handler<ReceivedEvent, ?> handler) {
    Worker created = client.worker(options.listener(this));
    worker = created;
    ended = CompletableFuture.runAsync(() -> created.run(handler), run -> new Thread(run).start());
  }

  @Override
  public void acknowledged(ReceivedEvent event) {
    acknowledged.add(String.valueOf(event.valueText()));
  }

  @Override
  public void expired(ReceivedEvent event) {
    expired.add(String.valueOf(event.valueText()));
  }

  @Override
  public void close() {
    worker.close();
  }
}
