package io.flotilla.cluster.languages;

import static io.flotilla.junit.Waits.eventuallyAssert;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.certs.SavedLogin;
import io.flotilla.client.AccessRule;
import io.flotilla.client.AtomicPublish;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.TopicPartition;
import io.flotilla.cluster.harness.Night;
import io.flotilla.cluster.harness.Script;
import io.flotilla.cluster.harness.SecuredNode;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.harness.Tools;
import io.flotilla.nodes.fixture.Readers;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import io.flotilla.proto.v1.CommittedOffset;
import io.flotilla.proto.v1.CreateTopicRequest;
import io.flotilla.proto.v1.FetchOffsetsRequest;
import io.flotilla.proto.v1.JobFilter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.opentest4j.TestAbortedException;

/**
 * Runs the examples in all languages, on generated stubs. The packages of {@code proto/package} are
 * installed with the commands of the documentation. C++ compiles slowly, so it runs only at night.
 * A language whose tools are missing is skipped with a message, but never in CI.
 */
@Tag("long")
class OtherLanguagesTest {
  /** More than a pipe holds. */
  private static final String LARGE = "x".repeat(200_000);

  private static final Map<Language, Project> projects = new EnumMap<>(Language.class);

  @TempDir static Path installed;

  /** Before the nodes start, which take processor time even while they are idle. */
  @RegisterExtension
  @Order(1)
  static final BeforeAllCallback installation = _ -> installAll();

  @RegisterExtension static final TestCluster cluster = TestCluster.shared();

  private static SecuredNode secured;

  @BeforeAll
  static void start(@TempDir Path folder) throws IOException {
    secured = SecuredNode.start(folder);
  }

  @AfterAll
  static void stop() {
    secured.close();
  }

  static Stream<Language> languages() {
    return Stream.of(Language.values()).filter(each -> Night.ON || each != Language.CPP);
  }

  static Stream<Language> packaged() {
    return Stream.of(Language.values()).filter(Language::isPackaged);
  }

  private static void installAll() throws IOException {
    for (Language language : languages().toList()) {
      try {
        project(language);
      } catch (TestAbortedException _) {
        // A tool is missing. Only the tests of this language are skipped.
      }
    }
  }

  private static Project project(Language language) throws IOException {
    if (!projects.containsKey(language)) {
      projects.put(language, Project.install(language, installed));
    }
    return projects.get(language);
  }

  /** Each step uses another node. Two of the nodes have no replica of a partition. */
  @ParameterizedTest
  @MethodSource("languages")
  void generatedStubPublishesSubscribesAndJoinsAGroup(Language language) throws IOException {
    Project project = project(language);
    String topic = "stubs-" + language.folderName();
    var unreplicated = CreateTopicRequest.newBuilder().setTopic(topic).setReplicationFactor(1);
    cluster.anyWire().admin().createTopic(unreplicated.setPartitions(3).build());
    IntStream.range(0, 3).forEach(partition -> cluster.awaitLeader(topic, partition));

    List<String> places = new ArrayList<>();
    places.addAll(run(project, "publish", cluster.server(1), topic, "1", "Bruno", "Carla"));
    places.addAll(run(project, "publish", cluster.server(1), topic, "2", "Dora"));
    assertThat(places).doesNotHaveDuplicates().hasSize(3);
    List<String> events =
        List.of(
            places.get(0) + ": 1 Bruno", places.get(1) + ": 1 Carla", places.get(2) + ": 2 Dora");

    assertThat(run(project, "subscribe", cluster.server(2), topic, "3"))
        .containsExactlyInAnyOrderElementsOf(events);
    assertThat(consume(project, cluster.server(3), topic, 3))
        .containsExactlyInAnyOrderElementsOf(events);
    assertThat(committed(topic)).isEqualTo(cluster.anyWire().ends(topic));

    Script.Result rejected = project.run("publish", cluster.server(1), "nowhere", "1", "Ella");
    assertThat(rejected.exitCode()).as(rejected.output()).isNotZero();
    assertThat(rejected.output()).contains("there is no topic \"nowhere\"");
    if (language != Language.CPP) { // Its gRPC does not include google.rpc.
      assertThat(rejected.output()).contains("TOPIC_NOT_FOUND");
    }
  }

  @ParameterizedTest
  @MethodSource("languages")
  void generatedStubPublishesToASecuredNodeOnlyWithItsCa(Language language) throws IOException {
    String topic = "secured-" + language.folderName();
    Project project = project(language).with("FLOTILLA_TOKEN", createTopicAndUser(topic));
    String program = language.isPackaged() ? "publish" : "publish_secured";

    if (language.isPackaged()) {
      try (Worker untrusted = new Worker(project, program, secured.server(), topic, "1", "Bruno")) {
        untrusted.awaitRetry();
      }
    } else {
      Script.Result untrusted = project.run(program, secured.server(), topic, "1", "Bruno");
      assertThat(untrusted.exitCode()).as(untrusted.output()).isNotZero();
    }

    assertThat(run(project.trusting(secured.ca()), program, secured.server(), topic, "1", "Bruno"))
        .containsExactly(topic + "-0@0");
  }

  @ParameterizedTest
  @MethodSource("packaged")
  void onSigtermAWorkerFinishesItsEventAcknowledgesItAndLeaves(Language language)
      throws IOException {
    String topic = "sigterm-" + language.folderName();
    Project project = loggedIn(language, topic);
    List<Event> events = new ArrayList<>(List.of(Event.of("1", LARGE)));
    events.addAll(Collections.nCopies(500, Event.of("1", "small")));
    publish(topic, events);

    try (Worker worker = new Worker(project, secured.server(), topic)) {
      worker.awaitHandling();
      worker.terminate();

      assertThat(worker.awaitEnd()).as(worker.log()).isZero();
      assertThat(worker.handled().get(0)).endsWith(LARGE);
      assertThat(worker.handled().size()).isLessThan(events.size());
      assertLeftAfter(topic, worker.handled().size());
      assertThat(worker.log()).containsSubsequence("joined group", "stopping", "stopped");
    }
  }

  @ParameterizedTest
  @MethodSource("packaged")
  void aWorkerWhoseHandlerFailsAcknowledgesOnlyTheEarlierEvents(Language language)
      throws IOException {
    String topic = "failure-" + language.folderName();
    Project project = loggedIn(language, topic);
    Event notText = Event.of(new byte[] {'1'}, new byte[] {(byte) 0xff});
    publish(topic, List.of(Event.of("1", "Bruno"), notText, Event.of("1", "Carla")));

    try (Worker worker = new Worker(project, secured.server(), topic)) {
      assertThat(worker.awaitEnd()).as(worker.log()).isEqualTo(1);
      assertThat(worker.handled()).containsExactly(topic + "-0@0: 1 Bruno");
      assertThat(worker.log()).contains("cannot handle " + topic + "-0@1");
      assertLeftAfter(topic, 1);
    }
  }

  @ParameterizedTest
  @MethodSource("packaged")
  void aWorkerThatIsRejectedLogsWhyRetriesAndStillStops(Language language) throws IOException {
    Project project = project(language).trusting(secured.ca()).with("FLOTILLA_TOKEN", "wrong");

    try (Worker worker = new Worker(project, secured.server(), "any")) {
      eventuallyAssert(() ->
          assertThat(worker.log())
              .containsSubsequence("cannot consume", "token", "cannot consume"));
      worker.terminate();
      assertThat(worker.awaitEnd()).as(worker.log()).isZero();
    }
  }

  @ParameterizedTest
  @MethodSource("packaged")
  void inAWorkGroupAFailingEventHoldsUpOnlyItsKey(Language language) throws IOException {
    String topic = "jobs-" + language.folderName();
    cluster.createTopic(topic, 1);
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers());
        Producer producer = client.producer();
        Worker worker = new Worker(project(language), "work", cluster.server(1), topic, topic)) {
      Event notText = Event.of(new byte[] {'1'}, new byte[] {(byte) 0xff});
      for (Event event :
          List.of(notText, Event.of("1", "a"), Event.of("2", "b"), Event.of("2", "c"))) {
        producer.publish(topic, event).join();
      }

      worker.awaitHandled(2);

      assertThat(worker.handled()).containsExactly("2 b (attempt 1)", "2 c (attempt 1)");
      assertThat(client.admin().workGroups().listJobs(topic, "", JobFilter.JOB_FILTER_FAILING, 10))
          .singleElement()
          .asString()
          .containsIgnoringCase("utf-8");
    }
  }

  /** The other tests use the Python with new libraries. */
  @Test
  void theWheelAlsoWorksWithDebiansOlderLibraries() throws IOException {
    cluster.createTopic("older", 1);
    Project project = project(Language.PYTHON);
    run(project, "publish", cluster.server(1), "older", "1", "Bruno");

    String output =
        project.shell(
            """
            /usr/bin/python3 -m pip install --quiet --no-deps --target older $STUBS/*.whl
            ls older/flotilla/v1/{py.typed,event_pb2.pyi}
            PYTHONPATH=older /usr/bin/python3 subscribe.py %s older 1
            """
                .formatted(cluster.server(1)));

    assertThat(output).contains("older-0@0: 1 Bruno");
  }

  @Test
  void theTypesOfTheNpmPackageAcceptTheExamplesAndRejectAMistake() throws IOException {
    Project project = project(Language.NODE);
    Files.writeString(
        project.folder().resolve("mistake.mts"),
        """
        import { PublishRequest } from 'flotilla-proto';
        // @ts-expect-error
        PublishRequest.create({ topic: 7 });
        """);

    project.shell(
        "${PACKAGE%/*}/node_modules/.bin/tsc --noEmit --strict --checkJs --skipLibCheck"
            + " --module nodenext --types node *.mjs mistake.mts");
  }

  @Test
  void inNodeASavedLoginWithoutItsCaFileDoesNotFallBackToPlainText(@TempDir Path home)
      throws IOException {
    String server = cluster.server(1);
    SavedLogin saved = SavedLogin.of(Map.of("XDG_CONFIG_HOME", home.toString()), server);
    Files.createDirectories(saved.folder());
    Files.createSymbolicLink(saved.ca(), home.resolve("moved.pem"));

    Project project = project(Language.NODE).with("XDG_CONFIG_HOME", home);

    assertThat(project.run("publish", server, "nowhere", "1").output())
        .contains("ENOENT", saved.ca().toString());
  }

  /** Some service managers set no HOME. The error shows which login the example has found. */
  @Test
  void inNodeTheSavedLoginIsFoundWithoutHome(@TempDir Path home) throws IOException {
    String server = cluster.server(1);
    SavedLogin saved = SavedLogin.of(Map.of("HOME", home.toString()), server);
    Files.createDirectories(saved.folder());
    Files.createSymbolicLink(saved.ca(), home.resolve("moved.pem"));
    Path account = home.resolve("account.cjs"); // A test must not write to the real home folder.
    Files.writeString(account, "require('os').userInfo = () => ({ homedir: __dirname });");

    String publish = "node -r %s publish.mjs %s nowhere 1".formatted(account, server);
    assertThat(project(Language.NODE).shell("unset HOME XDG_CONFIG_HOME; ! " + publish))
        .contains("ENOENT", saved.ca().toString());
  }

  @Test
  void pythonTransformsEachEventOnceAlthoughItIsKilled() throws IOException {
    Project project = project(Language.PYTHON);
    List<String> expected = new ArrayList<>();
    try (FlotillaClient client = FlotillaClient.connect(cluster.server(1))) {
      client.admin().createTopics(List.of(NewTopic.of("lower", 3), NewTopic.of("upper", 2)));
      for (int round = 1; round <= 3; round++) {
        int before = expected.size();
        AtomicPublish events = client.atomic("lower-" + round);
        for (int i = before; i < before + 2_000; i++) {
          events.publish("lower", Event.of("k" + i, "v" + i));
          expected.add("V" + i);
        }
        events.commit();
        AtomicPublish aborted =
            client
                .atomic("lower-aborted")
                .publish("lower", Event.of("aborted"))
                .moveOffset("lower", new TopicPartition("lower", 0), OptionalLong.of(1), 0);
        assertThatThrownBy(aborted::commit).hasMessageContaining("from_offset");
        int enough = round < 3 ? before + 1 : expected.size();
        try (Worker worker =
            new Worker(project, "transform", cluster.server(round), "lower", "upper", "upper")) {
          eventuallyAssert(() ->
              assertThat(values(client, "upper").size())
                  .as(worker.log())
                  .isGreaterThanOrEqualTo(enough));
        }
      }
      assertThat(values(client, "upper")).containsExactlyInAnyOrderElementsOf(expected);
    }
  }

  @Test
  void pythonDoesNotRepeatARequestThatIsTooLarge() throws IOException {
    String program =
        """
        from connection import call, connect
        call(connect("%s").unary_unary("/flotilla.v1.AtomicService/PublishAtomic"), bytes(17 << 20))
        """
            .formatted(cluster.server(1));

    assertThat(project(Language.PYTHON).shell("! timeout 30 venv/bin/python -c '" + program + "'"))
        .contains("Traceback", "RESOURCE_EXHAUSTED");
  }

  private static List<String> values(FlotillaClient client, String topic) {
    return Readers.readAll(client, topic).stream().map(ReceivedEvent::valueText).toList();
  }

  @Test
  void grpcurlRunsTheCommandsOfItsPageAndDecodesTheReasonOfAnError() throws IOException {
    Tools.assume("grpcurl", "grpcurl -version");
    String commands = Project.commandsOf("grpcurl").replace("localhost:9095", secured.server());
    Project anywhere =
        project(Language.JAVA)
            .with("FLOTILLA_CA_FILE", secured.ca())
            .with("FLOTILLA_TOKEN", createTopicAndUser("orders"));

    assertThat(anywhere.shell(commands.strip() + " || echo the last call failed"))
        .containsSubsequence(
            "flotilla.v1.ProducerService",
            "message PublishRequest",
            "\"positions\"",
            "\"value\": \"aGVsbG8=\"",
            "\"reason\": \"PARTITION_NOT_FOUND\"",
            "the last call failed");
  }

  /** Runs a program that must succeed; returns its output without the runtime's messages. */
  private static List<String> run(Project project, String program, String... arguments) {
    Script.Result result = project.run(program, arguments).succeeded();
    String topic = arguments[1];
    return result.lines().stream().filter(line -> line.startsWith(topic)).toList();
  }

  private static List<String> consume(Project project, String server, String topic, int events)
      throws IOException {
    if (!project.language().isPackaged()) {
      return run(project, "consume", server, topic, Worker.GROUP, String.valueOf(events));
    }
    try (Worker worker = new Worker(project, server, topic)) {
      worker.awaitHandled(events);
      worker.terminate();
      assertThat(worker.awaitEnd()).as(worker.log()).isZero();
      return worker.handled();
    }
  }

  private static Project loggedIn(Language language, String topic) throws IOException {
    Project project = project(language).trusting(secured.ca());
    return project.with("FLOTILLA_TOKEN", createTopicAndUser(topic));
  }

  /** On the secured node. Returns the token of a user who may use only this topic. */
  private static String createTopicAndUser(String topic) {
    try (FlotillaClient admin = secured.client()) {
      admin.admin().createTopic(NewTopic.of(topic, 1));
      List<AccessRule> rules =
          List.of(
              new AccessRule(Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC, topic, false),
              new AccessRule(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, topic, false),
              new AccessRule(
                  Operation.OPERATION_READ, Resource.RESOURCE_GROUP, Worker.GROUP, false));
      return admin.access().createUser(topic, List.of(), rules);
    }
  }

  private static void publish(String topic, List<Event> events) {
    try (FlotillaClient client = secured.client();
        Producer producer = client.producer()) {
      events.stream()
          .map(event -> producer.publish(topic, event))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  /** Does not wait: a member that only disconnects stays for its session timeout. */
  private static void assertLeftAfter(String topic, long events) {
    try (FlotillaClient client = secured.client()) {
      assertThat(client.admin().describeGroup(Worker.GROUP).members()).isEmpty();
      assertThat(client.admin().committedOffsets(Worker.GROUP, topic))
          .extracting(offset -> offset.offset())
          .containsExactly(events);
    }
  }

  /** The group's committed offset in each partition; 0 where it has none. */
  private static Map<Integer, Long> committed(String topic) {
    return cluster
        .anyWire()
        .offsets()
        .fetchOffsets(
            FetchOffsetsRequest.newBuilder().setGroup(Worker.GROUP).setTopic(topic).build())
        .getOffsetsList()
        .stream()
        .collect(Collectors.toMap(CommittedOffset::getPartition, CommittedOffset::getOffset));
  }
}
