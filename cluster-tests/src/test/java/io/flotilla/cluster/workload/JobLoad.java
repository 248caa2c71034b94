package io.flotilla.cluster.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.GroupPartitionDescription;
import io.flotilla.client.Producer;
import io.flotilla.cluster.check.WorkHistory;
import io.flotilla.cluster.check.WorkHistory.Answer;
import io.flotilla.cluster.check.WorkHistory.DeadLetter;
import io.flotilla.cluster.check.WorkHistory.State;
import io.flotilla.cluster.check.WorkHistory.Stored;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.proto.types.v1.ReceivedEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A light load of workers on a topic with keys, whose events are published or scheduled. Attempts
 * fail at random, and some events always do. Some take seconds or minutes. Workers hang, leave and
 * are killed. Confined to the test's thread, except for the clients' own threads.
 */
public final class JobLoad implements AutoCloseable {
  private static final int PARTITIONS = 3;
  private static final Duration SETTLE_MAX = Duration.ofSeconds(60);

  /** Less than a long job takes, and more than the lease of a job whose delivery was lost. */
  private static final Duration BEGIN_MAX = Duration.ofSeconds(45);

  private final TestCluster cluster;
  private final Jobs jobs;
  private final FlotillaClient client;
  private final Workload writer;
  private final ScheduleWriter scheduler;
  private final DoomedWorker doomed;
  private final List<JavaWorker> workers;
  private int probes;
  private long longestWaitNanos;

  /** Creates the topic and its dead-letter topic, and starts the clients. */
  public JobLoad(TestCluster cluster, String topic, Duration tick, long seed) {
    Random random = new Random(seed);
    this.cluster = cluster;
    this.jobs = new Jobs(topic);
    cluster.createTopic(topic, PARTITIONS);
    cluster.createTopic(jobs.deadLetterTopic, 1);
    client = cluster.login().client();
    writer =
        Workload.start(cluster.login()::client, topic, 1, tick.multipliedBy(2), random.nextLong());
    scheduler = new ScheduleWriter(cluster, topic, tick, random.nextLong());
    doomed = new DoomedWorker(cluster, jobs, random.nextLong());
    workers =
        Stream.of(JavaWorker.Kind.values())
            .map(kind -> new JavaWorker(cluster, jobs, kind, random.nextLong()))
            .toList();
    clients().forEach(Client::start);
  }

  private Stream<Client> clients() {
    return Stream.concat(Stream.of(scheduler, doomed), workers.stream());
  }

  /** In a healed cluster, free workers soon begin a job with a new key in each partition. */
  public void requireProgress() {
    List<String> keys = new ArrayList<>();
    int begunBefore = jobs.begunInJava.get();
    try (Producer producer = client.producer()) {
      for (int partition = 0; partition < PARTITIONS; partition++) {
        String key = "probe-" + ++probes;
        keys.add(key);
        producer.publish(jobs.topic, partition, Event.of(key, key)).join();
      }
    }
    long publishedNanos = System.nanoTime();
    Await.untilNone(
        "free workers begin ready jobs",
        BEGIN_MAX,
        () -> keys.stream().filter(key -> !jobs.begunKeys.contains(key)).toList());
    longestWaitNanos = Math.max(longestWaitNanos, System.nanoTime() - publishedNanos);
    Await.until(
        "not only the stub gets jobs", BEGIN_MAX, () -> jobs.begunInJava.get() > begunBefore);
  }

  /** Ends the load in a healed cluster, once all events are published and settled. */
  public void stop() {
    jobs.ending.countDown();
    scheduler.stop();
    doomed.stop();
    writer.finish();
    Await.untilNone(
        "no scheduled event waits",
        SETTLE_MAX,
        () -> client.scheduler().list(jobs.topic).map(String::valueOf).toList());
    workers.forEach(Client::requireWell);
    Await.untilNone("all events are settled", SETTLE_MAX, this::open);
    workers.forEach(Client::askToStop);
    workers.forEach(Client::stop);
  }

  private List<String> open() {
    List<Long> ends = FullLoad.ends(cluster, jobs.topic);
    List<GroupPartitionDescription> all = client.admin().describeGroup(jobs.group).partitions();
    if (all.size() < PARTITIONS) {
      return List.of("only " + all);
    }
    return all.stream()
        .filter(one -> !ends.get(one.partition().partition()).equals(one.committedOffset()))
        .map(String::valueOf)
        .toList();
  }

  /** After {@link #stop}, when all replicas have caught up. Fails if the load proves nothing. */
  public WorkHistory record() {
    List<Stored> events =
        IntStream.range(0, PARTITIONS)
            .boxed()
            .flatMap(number -> ReplicaDump.read(cluster.anyWire(), jobs.topic, number).stream())
            .map(JobLoad::stored)
            .toList();
    List<DeadLetter> dead =
        ReplicaDump.read(cluster.anyWire(), jobs.deadLetterTopic, 0).stream()
            .map(JobLoad::deadLetter)
            .toList();
    WorkHistory history =
        new WorkHistory(
            Jobs.MAX_ATTEMPTS, Jobs.BACKOFF, events, dead, jobs.runs(), scheduler.calls());
    long cancelled = history.calls().stream().filter(c -> c.state() == State.CANCELLED).count();
    System.out.printf(
        "  work: %d events, %d runs (%d expired, %d killed), %d dead letters;"
            + " %d calls to schedule or cancel (%d said CANCELLED);"
            + " %d probes after faults waited up to %.1f s%n",
        events.size(),
        history.runs().size(),
        history.runs().stream().filter(WorkHistory.Run::expired).count(),
        history.runs().stream().filter(run -> run.answer() == Answer.NONE).count(),
        dead.size(),
        history.calls().size(),
        cancelled,
        probes,
        (double) longestWaitNanos / 1e9);
    assertThat(history.calls()).as("void").anyMatch(call -> call.state() == State.WAITING);
    assertThat(history.runs()).as("void").anyMatch(run -> run.answer() == Answer.NACK);
    return history;
  }

  static Stored stored(ReceivedEvent event) {
    return stored(event.getPartition(), event.getOffset(), event);
  }

  private static Stored stored(int partition, long offset, ReceivedEvent content) {
    return new Stored(
        partition,
        offset,
        content.getEvent().getKey().toStringUtf8(),
        content.getEvent().getValue().toStringUtf8());
  }

  private static DeadLetter deadLetter(ReceivedEvent copy) {
    Stored original = stored(header(copy, "partition"), header(copy, "offset"), copy);
    return new DeadLetter(original, header(copy, "delivery.count"));
  }

  private static int header(ReceivedEvent copy, String name) {
    return copy.getEvent().getHeadersList().stream()
        .filter(header -> header.getKey().equals("__dlq.errors." + name))
        .map(header -> Integer.valueOf(header.getValue().toStringUtf8()))
        .findFirst()
        .orElseThrow();
  }

  /** Deletes the group and the topics. */
  public void delete() {
    Await.until(
        "the killed workers are no members",
        SETTLE_MAX,
        () -> client.admin().describeGroup(jobs.group).members().isEmpty());
    client.admin().deleteGroup(jobs.group);
    OldTopics.delete(client, jobs.topic);
    OldTopics.delete(client, jobs.deadLetterTopic);
  }

  @Override
  public void close() {
    jobs.ending.countDown();
    writer.close();
    clients().forEach(Client::close);
    client.close();
  }
}
