package io.flotilla.client.internal.work;

import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.WorkListener;
import io.flotilla.client.WorkOptions;
import io.flotilla.proto.v1.MissingTopic;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the listener and the log must be told. It is gathered while holding the worker's monitor,
 * and told without it. Used by one thread.
 */
final class Notices {

  private static final Logger LOG = LoggerFactory.getLogger(Notices.class);

  final List<ReceivedEvent> acknowledged = new ArrayList<>();
  final List<ReceivedEvent> expired = new ArrayList<>();
  final List<MissingTopic> missing = new ArrayList<>();

  void tell(WorkOptions options) {
    WorkListener listener = options.listener();
    acknowledged.forEach(event -> call(() -> listener.acknowledged(event)));
    if (!expired.isEmpty()) {
      LOG.warn(
          "the leases of {} events have expired, such as {}; they may be processed twice"
              + " workGroup={}",
          expired.size(),
          expired.get(0),
          options.group());
    }
    expired.forEach(event -> call(() -> listener.expired(event)));
    for (MissingTopic one : missing) {
      LOG.warn(
          "waiting for topic {}, which does not exist yet{} workGroup={}",
          one.getTopic(),
          one.getSimilar().isEmpty() ? "" : "; did you mean " + one.getSimilar() + "?",
          options.group());
      call(() -> listener.missing(one.getTopic(), one.getSimilar()));
    }
  }

  private static void call(Runnable method) {
    try {
      ScopedValue.where(LeasingWorker.IN_CALLBACK, true).run(method);
    } catch (RuntimeException | Error e) {
      LOG.error("a worker's listener has failed", e);
    }
  }
}
