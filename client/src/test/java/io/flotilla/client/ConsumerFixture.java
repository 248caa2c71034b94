package io.flotilla.client;

import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.flotilla.client.toy.ToyCluster;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** A client of one toy node with the topic "t" of two partitions, and the client's log. */
@Timeout(60)
abstract class ConsumerFixture {

  static final Duration LONG = Duration.ofSeconds(20);
  static final Duration SHORT = Duration.ofMillis(20);
  static final TopicPartition T0 = new TopicPartition("t", 0);
  static final TopicPartition T1 = new TopicPartition("t", 1);

  final ToyCluster cluster = new ToyCluster(1);
  final FlotillaClient client =
      FlotillaClient.builder(cluster.servers()).routeToLeaders(false).build();
  final List<String> log = new CopyOnWriteArrayList<>();

  private final Logger logger = (Logger) LoggerFactory.getLogger("io.flotilla.client");
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          log.add(event.getLevel() + " " + event.getFormattedMessage());
        }
      };

  @BeforeEach
  void start() {
    cluster.create("t", 2);
    appender.start();
    logger.addAppender(appender);
    logger.setLevel(Level.INFO);
    logger.setAdditive(false);
  }

  @AfterEach
  void stop() {
    try (cluster) {
      client.close();
    } finally {
      logger.detachAppender(appender);
      logger.setLevel(null);
      logger.setAdditive(true);
    }
  }

  void publish(int partition, int count) {
    try (Producer producer = client.producer(ProducerOptions.builder().linger(LONG).build())) {
      for (int i = 0; i < count; i++) {
        var unused = producer.publish("t", partition, Event.of("v" + i));
      }
    }
  }

  static GroupOptions.Builder member() {
    return GroupOptions.builder().group("g").topics("t").from(StartPosition.earliest());
  }

  static SubscribeOptions.Builder subscription() {
    return SubscribeOptions.builder().topic("t").from(StartPosition.earliest());
  }

  long committed(int partition) {
    return Objects.requireNonNullElse(cluster.committed("g", "t", partition), 0L);
  }

  static void until(Callable<Boolean> condition) {
    await().pollInSameThread().pollInterval(Duration.ofMillis(5)).atMost(LONG).until(condition);
  }

  static CompletableFuture<Void> inThread(Runnable task) {
    return CompletableFuture.runAsync(task, run -> new Thread(run).start());
  }
}
