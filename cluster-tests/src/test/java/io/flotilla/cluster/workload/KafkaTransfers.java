package io.flotilla.cluster.workload;

import com.google.common.base.Stopwatch;
import com.google.common.base.Throwables;
import com.google.common.collect.Maps;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.UncheckedExecutionException;
import io.flotilla.cluster.check.Seen;
import io.flotilla.cluster.check.Transfer;
import io.flotilla.cluster.check.Transfer.Plan;
import io.flotilla.cluster.check.Transfer.Protocol;
import io.flotilla.cluster.check.TransferHistory;
import io.flotilla.cluster.check.TransferHistory.Ended;
import io.flotilla.cluster.check.TransferHistory.Outcome;
import io.flotilla.cluster.check.TransferHistory.Risk;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/** Makes transfers with Kafka's producer, behind a {@link LateProxy}. Confined to one thread. */
public final class KafkaTransfers implements AutoCloseable {

  /** A node does not lose a leadership and win it back within this time. */
  private static final Duration SAME_LEADER = Duration.ofSeconds(1);

  private static final Map<ApiKeys, Risk> RISKS =
      Map.of(ApiKeys.END_TXN, Risk.LATE_END, ApiKeys.TXN_OFFSET_COMMIT, Risk.LATE_OFFSET);

  /** When the request that was held back in one transfer arrives in the next. */
  public enum Arrival {
    BEFORE,
    HALFWAY
  }

  private final Bank bank;
  private final String id;
  private final String servers;
  private final Duration timeout;
  private final LateProxy proxy;
  private final ConsumerGroupMetadata group;
  private @Nullable KafkaProducer<String, String> producer;
  private int late;

  /** The old protocol's abort succeeds after a timeout, but does not tell the raised epoch. */
  private boolean mayHaveOldEpoch;

  public KafkaTransfers(String servers, Bank bank, Protocol protocol, Duration timeout) {
    this.bank = bank;
    this.id = bank.group(protocol);
    this.timeout = timeout;
    this.proxy = new LateProxy(protocol == Protocol.KAFKA_OLD);
    this.servers = proxy.before(servers);
    try (var consumer =
        KafkaClients.consumer(servers, Map.of("group.id", id, "enable.auto.commit", false))) {
      this.group = consumer.groupMetadata();
    }
  }

  /** Replaces a producer that has died or failed, which ends its transaction. */
  KafkaProducer<String, String> producer() {
    if (producer == null) {
      producer =
          KafkaClients.producer(
              servers,
              Map.of(
                  "transactional.id",
                  id,
                  "transaction.timeout.ms",
                  (int) timeout.toMillis(),
                  "request.timeout.ms",
                  KafkaClients.SHORT_TIMEOUT_MS));
      producer.initTransactions();
    }
    return producer;
  }

  /**
   * Makes a transfer.
   *
   * @param hold the kind of request to hold back for the next transfer, if any
   */
  public Ended make(Transfer transfer, Arrival arrival, @Nullable ApiKeys hold) {
    var current = producer();
    Stopwatch age = Stopwatch.createStarted();
    boolean lateInit =
        proxy.isUnanswered(ApiKeys.INIT_PRODUCER_ID); // It would fence its own producer.
    boolean oldEpoch = mayHaveOldEpoch;
    mayHaveOldEpoch = false;
    Set<Risk> risks = EnumSet.noneOf(Risk.class);
    risks.addAll(Maps.filterKeys(RISKS, proxy::isUnanswered).values());
    List<Seen> written = new ArrayList<>();
    long commitNanos = TransferHistory.NEVER;
    try {
      if (arrival == Arrival.BEFORE) {
        var unused = deliver();
      }
      current.beginTransaction();
      written.add(send(transfer.from(), transfer.debit()));
      deliver()
          .filter(one -> one.toOtherNode() || age.elapsed().compareTo(SAME_LEADER) > 0)
          .map(one -> RISKS.get(one.api()))
          .ifPresent(risks::add);
      if (hold != null) {
        proxy.holdNext(hold);
      }
      written.add(send(transfer.to(), transfer.credit()));
      current.sendOffsetsToTransaction(
          Map.of(new TopicPartition(bank.orders(), 0), new OffsetAndMetadata(transfer.number())),
          group);
      switch (transfer.plan()) {
        case COMMIT -> {
          commitNanos = System.nanoTime();
          current.commitTransaction();
        }
        case ABORT -> {
          current.abortTransaction();
          mayHaveOldEpoch = transfer.protocol() == Protocol.KAFKA_OLD && mayHaveTimedOut(age);
        }
        case ABANDON -> dropProducer();
      }
      Outcome outcome = transfer.plan() == Plan.COMMIT ? Outcome.COMMITTED : Outcome.ABORTED;
      return new Ended(transfer, outcome, commitNanos, written, risks, "");
    } catch (KafkaException | UncheckedExecutionException e) {
      Throwable cause = Throwables.getRootCause(e);
      String why = cause.toString();
      System.out.println("  " + transfer + " has failed after " + age + ": " + why);
      boolean fencedAtOnce = written.isEmpty() && cause instanceof ProducerFencedException;
      boolean explained = lateInit || mayHaveTimedOut(age) || (oldEpoch && fencedAtOnce);
      dropProducer();
      Outcome outcome = commitNanos == TransferHistory.NEVER ? Outcome.ABORTED : Outcome.UNKNOWN;
      return new Ended(transfer, outcome, commitNanos, written, risks, explained ? "" : why);
    }
  }

  private boolean mayHaveTimedOut(Stopwatch age) {
    return age.elapsed().plusSeconds(1).compareTo(timeout) > 0;
  }

  private Optional<LateProxy.Late> deliver() {
    Optional<LateProxy.Late> delivered = proxy.deliver();
    delivered.ifPresent(one -> late++);
    return delivered;
  }

  private Seen send(int account, String value) {
    var sent = producer().send(new ProducerRecord<>(bank.accounts(), account, null, value));
    return new Seen(account, Objects.requireNonNull(Futures.getUnchecked(sent)).offset(), value);
  }

  /** How many requests were delivered late. */
  public int late() {
    return late;
  }

  /** The protocol that the proxy has seen. */
  public Protocol spoken() {
    return proxy.sawNewEnd() ? Protocol.KIP_890 : Protocol.KAFKA_OLD;
  }

  private void dropProducer() {
    if (producer != null) {
      producer.close(Duration.ZERO); // With more time, it would abort.
      producer = null;
    }
  }

  @Override
  public void close() {
    dropProducer();
    proxy.close();
  }
}
