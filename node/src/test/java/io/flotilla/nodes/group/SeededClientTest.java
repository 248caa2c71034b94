package io.flotilla.nodes.group;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.client.AccessRule;
import io.flotilla.client.ConsumerHealth;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.GroupMemberDescription;
import io.flotilla.node.consumers.App;
import io.flotilla.node.consumers.Judge;
import io.flotilla.node.consumers.Style;
import io.flotilla.node.consumers.Topics;
import io.flotilla.node.core.Seeds;
import io.flotilla.nodes.fixture.SecuredNodes;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Applications of every {@link Style} use the Java client against a secured node. Each {@link
 * Fault} happens once, in an order that the seed decides. Nothing may be committed or skipped
 * unprocessed, and everything must be processed and committed in the end. The seed does not decide
 * how threads interleave.
 */
@Tag("long")
@SuppressWarnings("NullAway.Init")
class SeededClientTest {
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);
  private static final String OTHER = "log-other";
  private static final List<Style> GROUPS =
      Stream.of(Style.values()).filter(Style::isGroup).toList();

  private enum Fault {
    MEMBERS_JOIN_WHILE_PROCESSING_FAILS,
    APPLICATIONS_RESTART,
    MEMBERS_ARE_REMOVED,
    NODE_IS_DOWN_BEFORE_A_COMMIT,
    TOKEN_SUPPLIER_FAILS,
    TOPICS_COME_AND_GO,
    ONE_TOPIC_IS_DENIED,
    ALL_TOPICS_ARE_DENIED
  }

  private final Judge judge = new Judge();
  private final List<App<?>> apps = new ArrayList<>();
  private CompletableFuture<Boolean> fails = new CompletableFuture<>();
  private volatile boolean supplierFails;
  private Random random;
  private SecuredNodes node;
  private FlotillaClient operator;
  private FlotillaClient client;
  private Topics topics;

  static LongStream seeds() {
    return Seeds.some(
        Integer.getInteger("flotilla.rounds", Boolean.getBoolean("flotilla.night") ? 20 : 1));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Timeout(600)
  void nothingIsCommittedUnprocessedAndEverythingIsProcessed(long seed, @TempDir Path folder)
      throws Exception {
    random = new Random(seed);
    List<Fault> faults = new ArrayList<>(List.of(Fault.values()));
    Collections.shuffle(faults, random);
    try (SecuredNodes started = SecuredNodes.of(1, folder);
        FlotillaClient admin = started.admin();
        FlotillaClient user = user(started, admin)) {
      node = started;
      operator = admin;
      client = user;
      run(faults);
    }
    assertThat(judge.violations()).as("%s; replay with -Dflotilla.seed=%d", faults, seed).isEmpty();
  }

  private FlotillaClient user(SecuredNodes started, FlotillaClient admin) {
    List<AccessRule> rules =
        List.of(
            new AccessRule(Operation.OPERATION_ALL, Resource.RESOURCE_TOPIC, Topics.PATTERN, false),
            new AccessRule(Operation.OPERATION_READ, Resource.RESOURCE_GROUP, "*", false));
    String token = admin.access().createUser("app", List.of(), rules);
    return FlotillaClient.builder(started.servers())
        .trust(started.file)
        .requestTimeout(REQUEST_TIMEOUT)
        .token(
            () -> {
              if (supplierFails) {
                throw new IllegalStateException("the identity provider is down");
              }
              return token;
            })
        .build();
  }

  private void run(List<Fault> faults) throws Exception {
    topics = new Topics(operator.admin(), client.producer(), judge);
    topics.create(Topics.MAIN);
    topics.create(OTHER);
    try {
      Stream.of(Style.values()).forEach(this::start);
      for (Fault fault : faults) {
        topics.publish(1 + random.nextInt(15));
        System.err.println(Instant.now() + " " + fault);
        inject(fault);
        GROUPS.forEach(group -> topics.judgeCommits(group, any -> true));
        if (!judge.violations().isEmpty()) {
          return;
        }
      }
      apps.forEach(App::calm);
      topics.publish(3);
      awaitProcessedAndCommitted(any -> true);
      awaitNone("after the last fault", this::unhealthy);
    } finally {
      fails.complete(false);
      for (App<?> app : apps) {
        app.stop();
      }
    }
  }

  private void inject(Fault fault) throws Exception {
    switch (fault) {
      case MEMBERS_JOIN_WHILE_PROCESSING_FAILS -> joinWhileProcessingFails();
      case APPLICATIONS_RESTART -> restartApplications();
      case MEMBERS_ARE_REMOVED -> removeMembers();
      case NODE_IS_DOWN_BEFORE_A_COMMIT -> {
        holdProcessing();
        node.whileKilled(1, this::continueDuringTheFault);
      }
      case TOKEN_SUPPLIER_FAILS -> {
        holdProcessing();
        supplierFails = true;
        continueDuringTheFault();
        supplierFails = false;
      }
      case TOPICS_COME_AND_GO -> {
        holdProcessing();
        topics.delete(OTHER);
        topics.create(OTHER);
        fails.complete(random.nextBoolean());
        topics.create("log-new");
        topics.addPartition(Topics.MAIN);
      }
      case ONE_TOPIC_IS_DENIED ->
          whileDenied(OTHER, () -> awaitProcessedAndCommitted(topic -> !topic.equals(OTHER)));
      case ALL_TOPICS_ARE_DENIED -> whileDenied(Topics.PATTERN, this::continueDuringTheFault);
    }
  }

  private void start(Style style) {
    apps.add(App.start(style, client, judge, random.nextLong()));
  }

  /** Returns when each application is in the middle of an event. They wait for {@link #fails}. */
  private void holdProcessing() {
    awaitProcessed(any -> true);
    fails = new CompletableFuture<>();
    // Members wait in the topic that a rebalance revokes first, and that a fault deletes.
    apps.forEach(app -> app.holdUntil(app.style.isGroup() ? OTHER : Topics.MAIN, fails));
    topics.publish(5);
    awaitNone(
        "no event was given to",
        () ->
            Stream.of(Style.values())
                .filter(
                    style -> apps.stream().noneMatch(app -> app.style == style && app.isHeld())));
  }

  /** The fault outlasts the request timeout. */
  private void continueDuringTheFault() {
    fails.complete(false);
    topics.publish(2);
    await()
        .pollDelay(REQUEST_TIMEOUT.plusMillis(300 + random.nextInt(1_000)))
        .atMost(SOON)
        .until(() -> true);
  }

  private void joinWhileProcessingFails() {
    holdProcessing();
    List<String> old = GROUPS.stream().flatMap(group -> members(group).stream()).toList();
    GROUPS.forEach(this::start);
    awaitNone(
        "no member has joined",
        () -> GROUPS.stream().filter(group -> old.containsAll(members(group))));
    fails.complete(true);
    awaitCommitted(any -> true);
  }

  private void restartApplications() throws InterruptedException {
    for (App<?> app : List.copyOf(apps)) {
      topics.publish(1);
      app.stop();
      apps.remove(app);
      start(app.style);
    }
  }

  private void removeMembers() {
    holdProcessing();
    for (Style group : GROUPS) {
      members(group).stream().findFirst().ifPresent(member -> remove(group, member));
    }
    fails.complete(random.nextBoolean());
  }

  private void remove(Style group, String member) {
    try {
      operator.admin().removeGroupMember(group.name(), member, false);
    } catch (FlotillaClientException e) {
      assertThat(members(group)).as("it has left by itself: %s", e).doesNotContain(member);
    }
  }

  private List<String> members(Style group) {
    return operator.admin().describeGroup(group.name()).members().stream()
        .map(GroupMemberDescription::memberId)
        .toList();
  }

  private void whileDenied(String topic, Runnable action) {
    List<AccessRule> deny =
        List.of(new AccessRule(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, topic, true));
    operator.access().changeRules("app", deny, List.of());
    topics.publish(5);
    action.run();
    operator.access().changeRules("app", List.of(), deny);
  }

  private void awaitProcessed(Predicate<String> which) {
    awaitNone(
        "processing has stopped:",
        () -> Stream.of(Style.values()).flatMap(app -> topics.unprocessed(app, which).stream()));
  }

  private void awaitProcessedAndCommitted(Predicate<String> which) {
    awaitProcessed(which);
    awaitCommitted(which);
  }

  private void awaitCommitted(Predicate<String> which) {
    awaitNone(
        "commits have stopped:",
        () -> GROUPS.stream().flatMap(app -> topics.judgeCommits(app, which).stream()));
  }

  private Stream<?> unhealthy() {
    return apps.stream()
        .map(App::health)
        .filter(one -> one.state() != ConsumerHealth.State.WORKING);
  }

  /** Also waits after a violation, so that the judge sees its consequences. */
  private void awaitNone(String problem, Supplier<Stream<?>> cases) {
    try {
      await().pollInSameThread().atMost(SOON).until(() -> cases.get().findAny().isEmpty());
    } catch (ConditionTimeoutException e) {
      judge.violation("timeout:", problem, cases.get().toList() + " " + unhealthy().toList());
    }
  }
}
