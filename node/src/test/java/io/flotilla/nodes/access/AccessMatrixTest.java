package io.flotilla.nodes.access;

import static io.flotilla.nodes.access.MatrixServices.FOR_CLIENTS;
import static io.flotilla.nodes.access.MatrixServices.FOR_NODES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.ImmutableMap;
import io.flotilla.ca.ClusterFile;
import io.flotilla.client.AccessRule;
import io.flotilla.client.FlotillaClient;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.net.SenderHeaders;
import io.flotilla.nodes.fixture.SecuredNodes;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.AccessServiceGrpc;
import io.flotilla.proto.v1.OpenProducerRequest;
import io.flotilla.proto.v1.ProducerServiceGrpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.reflection.v1.ServiceResponse;
import io.grpc.stub.StreamObserver;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Calls every method of a running node with different permissions. First without a token, and with
 * invalid ones. Then with all required permissions but one, and with a deny rule. Finally with
 * exactly the required permissions. Their table is a second copy, written by hand.
 *
 * <p>Partitions have two replicas. So of the three nodes one leads, one follows, and one has none.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("long")
class AccessMatrixTest {

  private static final String TABLE = "/access-matrix.txt";

  private static final Set<Status.Code> REFUSED =
      Set.of(Status.Code.UNAUTHENTICATED, Status.Code.PERMISSION_DENIED);
  private static final List<Integer> NODES = List.of(1, 2, 3);
  private static final MatrixRow WHO_AM_I =
      MatrixRow.of(AccessServiceGrpc.getWhoAmIMethod(), "", "");

  /** The time within which a change reaches open streams. */
  private static final int PROMISED_SECONDS = 5;

  private static final AtomicInteger USERS = new AtomicInteger();
  private static final Map<String, MethodDescriptor<?, ?>> METHODS = new HashMap<>();

  static {
    Stream.of(FOR_CLIENTS, FOR_NODES)
        .flatMap(List::stream)
        .flatMap(service -> service.getMethods().stream())
        .forEach(method -> METHODS.put(method.getFullMethodName(), method));
  }

  @TempDir static Path folder;
  @AutoClose private static SecuredNodes nodes;
  private static FlotillaClient admin;
  private static MatrixTargets targets;
  private static List<MatrixRow> rows;

  @BeforeAll
  static void start() throws Exception {
    nodes = SecuredNodes.of(3, folder);
    admin = nodes.own(nodes.admin());
    targets = new MatrixTargets(admin);
    targets.create();
    try (InputStream table = AccessMatrixTest.class.getResourceAsStream(TABLE)) {
      byte[] text = Objects.requireNonNull(table, TABLE).readAllBytes();
      rows =
          new String(text, StandardCharsets.UTF_8)
              .lines()
              .map(line -> MatrixRow.parse(line, METHODS))
              .toList();
    }
  }

  private static ConditionFactory soon() {
    return await().pollDelay(Duration.ZERO).atMost(Duration.ofSeconds(MatrixCall.SECONDS_MAX));
  }

  private static MatrixCall open(int node, String route, MatrixRow row, String header) {
    Metadata headers = new Metadata();
    headers.put(SenderHeaders.ROUTE, route);
    if (!header.isEmpty()) {
      headers.put(SecuredNodes.AUTHORIZATION, header);
    }
    return new MatrixCall(nodes.channel(node), row, headers);
  }

  /** Returns the status with which a node answers. */
  private static Status.Code call(int node, MatrixRow row, String header) {
    try (MatrixCall call = open(node, "any", row, header)) {
      return call.outcome.join();
    }
  }

  /** Checks that every node refuses the call, with and without forwarding. */
  private static void assertRefused(MatrixRow row, String header, Status.Code code, Object who) {
    Map<String, MatrixCall> calls = new HashMap<>();
    for (int node : NODES) {
      for (String route : List.of("any", "direct")) {
        calls.put("node " + node + ", route " + route, open(node, route, row, header));
      }
    }
    calls.forEach((where, call) -> {
      try (call) {
        assertThat(call.outcome.join())
            .as("%s at %s, with %s", row.name(), where, who)
            .isEqualTo(code);
      }
    });
  }

  /** A node that has refreshed its users within the last second asks the caller to retry. */
  private static void awaitAtAllNodes(String header, Status.Code code) {
    soon().until(() -> NODES.stream().allMatch(node -> call(node, WHO_AM_I, header) == code));
  }

  private static String bearer(List<AccessRule> rules) {
    return bearer("user-" + USERS.incrementAndGet(), rules);
  }

  private static String bearer(String user, List<AccessRule> rules) {
    return "Bearer " + admin.access().createUser(user, List.of(), rules);
  }

  /** Creates several users at a time, so that they share the Raft log's round trips. */
  private static <T> Map<T, String> bearers(Stream<T> keys, Function<T, String> create) {
    return keys.distinct()
        .gather(Gatherers.mapConcurrent(8, key -> Map.entry(key, create.apply(key))))
        .collect(ImmutableMap.toImmutableMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  private static Stream<MatrixRow> rowsOfNodes() {
    return FOR_NODES.stream()
        .flatMap(service -> service.getMethods().stream())
        .map(method -> MatrixRow.of(method, "", ""));
  }

  @Test
  void theTableHasEveryMethodThatTheNodeServes() throws Exception {
    Set<String> served = new TreeSet<>();
    for (String service : services()) {
      METHODS.keySet().stream().filter(m -> m.startsWith(service + "/")).forEach(served::add);
    }
    assertThat(services())
        .containsExactlyInAnyOrderElementsOf(
            Stream.concat(
                    Stream.of(FOR_CLIENTS, FOR_NODES).flatMap(List::stream).map(s -> s.getName()),
                    Stream.of(
                        "grpc.health.v1.Health",
                        "grpc.reflection.v1.ServerReflection",
                        "grpc.reflection.v1alpha.ServerReflection"))
                .toList());
    served.removeIf(method -> method.startsWith("flotilla.internal."));
    assertThat(rows.stream().map(MatrixRow::name)).containsExactlyInAnyOrderElementsOf(served);
  }

  private static List<String> services() throws Exception {
    CompletableFuture<ServerReflectionResponse> reply = new CompletableFuture<>();
    var stub = ServerReflectionGrpc.newStub(nodes.channel(1));
    StreamObserver<ServerReflectionRequest> asked =
        SecuredNodes.with(nodes.adminToken(), stub)
            .serverReflectionInfo(
                new StreamObserver<>() {
                  @Override
                  public void onNext(ServerReflectionResponse response) {
                    reply.complete(response);
                  }

                  @Override
                  public void onError(Throwable thrown) {
                    reply.completeExceptionally(thrown);
                  }

                  @Override
                  public void onCompleted() {}
                });
    asked.onNext(ServerReflectionRequest.newBuilder().setListServices("").build());
    List<String> names =
        reply
            .get(MatrixCall.SECONDS_MAX, TimeUnit.SECONDS)
            .getListServicesResponse()
            .getServiceList()
            .stream()
            .map(ServiceResponse::getName)
            .toList();
    asked.onCompleted();
    return names;
  }

  @Test
  void anUnauthenticatedCallerGetsNothing() throws Exception {
    String foreign = ClusterFile.create(Instant.now()).adminToken("x", Instant.now());
    String expired = nodes.cluster.adminToken("x", Instant.now().minusSeconds(3600));
    String deleted = admin.access().createUser("gone", List.of("admin"), List.of());
    admin.access().deleteUser("gone");
    List<String> headers =
        List.of(
            "",
            "Bearer ",
            "Basic YTpi",
            "Bearer flt_0",
            "Bearer " + foreign,
            "Bearer " + expired,
            "Bearer " + deleted);
    awaitAtAllNodes("Bearer " + deleted, Status.Code.UNAUTHENTICATED);
    String before = targets.state();
    String join = "Bearer " + admin.access().createJoinToken().secret();
    for (MatrixRow row : Stream.concat(rows.stream(), rowsOfNodes()).toList()) {
      headers.forEach(header -> assertRefused(row, header, Status.Code.UNAUTHENTICATED, header));
      if (row.name().endsWith("/RedeemJoinToken")) {
        assertThat(call(1, row, join)).isNotIn(REFUSED);
      } else {
        assertRefused(row, join, Status.Code.UNAUTHENTICATED, "a join token");
      }
    }
    assertThat(targets.state()).isEqualTo(before);
  }

  @Test
  void onlyNodesMayCallThePeerServices() {
    String root = "Bearer " + nodes.adminToken();
    rowsOfNodes().forEach(row -> assertRefused(row, root, Status.Code.PERMISSION_DENIED, "admin"));
  }

  @Test
  @Order(Integer.MAX_VALUE) // Runs last, because it changes the targets.
  void eachMethodNeedsWhatTheTableSaysAndNoMore() {
    Stream<List<AccessRule>> tooFew = rows.stream().flatMap(row -> row.notEnough().stream());
    Map<List<AccessRule>, String> callers =
        bearers(Stream.concat(rows.stream().map(MatrixRow::needs), tooFew), rules -> bearer(rules));
    awaitAtAllNodes(bearer(List.of()), Status.Code.OK);
    String before = targets.state();
    for (MatrixRow row : rows) {
      for (List<AccessRule> rules : row.notEnough()) {
        assertRefused(
            row, Objects.requireNonNull(callers.get(rules)), Status.Code.PERMISSION_DENIED, rules);
      }
    }
    assertThat(targets.state()).as("after all that was refused").isEqualTo(before);
    for (int node : NODES) {
      for (MatrixRow row : rows) {
        boolean changes = node == 1 && MatrixTargets.areChangedBy(row);
        String earlier = changes ? targets.state() : "";
        if (!row.apart()) {
          assertThat(call(node, row, Objects.requireNonNull(callers.get(row.needs()))))
              .as("%s at node %d with %s", row.name(), node, row.needs())
              .isNotIn(REFUSED);
        }
        if (changes) { // Otherwise the checks after refusals would prove nothing.
          soon().alias(row.name()).until(() -> !targets.state().equals(earlier));
        }
      }
    }
  }

  @Test
  void aRefusedProducerFencesNobody() {
    var owner =
        SecuredNodes.with(
            nodes.adminToken(), ProducerServiceGrpc.newBlockingStub(nodes.channel(1)));
    OpenProducerRequest named = OpenProducerRequest.newBuilder().setName("p").build();
    int epoch = owner.openProducer(named).getProducer().getEpoch();
    String other = bearer(List.of(MatrixRow.rule("write topic:t")));
    awaitAtAllNodes(other, Status.Code.OK);

    rows.stream()
        .filter(row -> row.needs().contains(MatrixRow.rule("write producer:p")))
        .forEach(row -> assertRefused(row, other, Status.Code.PERMISSION_DENIED, "no name"));

    MatrixRow nameless = MatrixRow.of(ProducerServiceGrpc.getOpenProducerMethod(), "", "");
    String nobody = bearer(List.of());
    soon().alias("no name, no right").until(() -> call(1, nameless, nobody) == Status.Code.OK);

    assertThat(owner.openProducer(named).getProducer().getEpoch()).isEqualTo(epoch + 1);
  }

  @Test
  void eachStreamEndsWhenItsCallerLosesARight() {
    List<Revocation> all = new ArrayList<>();
    for (MatrixRow row : rows) {
      // A verification ends by itself.
      if (!row.method().getType().serverSendsOneMessage() && !row.name().contains("/Verify")) {
        all.add(Revocation.of(row, "locked", user -> admin.access().lockUser(user, true)));
        all.add(Revocation.of(row, "deleted", admin.access()::deleteUser));
        for (AccessRule need : row.needs()) {
          all.add(
              Revocation.of(
                  row,
                  "without " + need,
                  user -> admin.access().changeRules(user, List.of(), List.of(need))));
          all.add(
              Revocation.of(
                  row,
                  "denied " + need,
                  user ->
                      admin
                          .access()
                          .changeRules(user, List.of(MatrixRow.denial(need)), List.of())));
        }
      }
    }
    bearers(all.stream(), one -> bearer(one.user(), one.row().needs())).forEach(Revocation::serve);
    String before = targets.ends();
    assertThat(all).flatMap(Revocation::streams).isNotEmpty().noneMatch(call -> call.end.isDone());

    all.forEach(Revocation::carryOut);

    for (Revocation one : all) {
      for (MatrixCall stream : one.streams()) {
        assertThat(stream.end.thenApply(end -> StatusMapper.fromPeer(end).reason()))
            .as("%s, %s", one.row().name(), one.how())
            .succeedsWithin(Duration.ofSeconds(PROMISED_SECONDS))
            .isEqualTo(ErrorReason.ERROR_REASON_STREAM_ENDED);
      }
    }
    assertThat(targets.ends()).as("after batches that came too late").isEqualTo(before);
    soon().until(() -> admin.admin().listGroups("").stream().allMatch(g -> g.memberCount() == 0));
  }

  /** A user with an open stream on each node, and the change that must end these streams. */
  private record Revocation(
      MatrixRow row, String how, String user, Consumer<String> change, List<MatrixCall> streams) {
    static Revocation of(MatrixRow row, String how, Consumer<String> change) {
      return new Revocation(row, how, "user-" + USERS.incrementAndGet(), change, new ArrayList<>());
    }

    void serve(String header) {
      NODES.forEach(node -> streams.add(served(node, row, header)));
    }

    private static MatrixCall served(int node, MatrixRow row, String header) {
      return soon()
          .until(
              () -> open(node, "any", row, header), call -> call.outcome.join() == Status.Code.OK);
    }

    void carryOut() {
      change.accept(user);
      for (MatrixCall stream : streams) {
        var unused = stream.end.orTimeout(PROMISED_SECONDS, TimeUnit.SECONDS);
      }
      // A user who loses only the right to the producer name may still write to the topic.
      if (row.name().endsWith("/PublishStream") && !how.contains("PRODUCER")) {
        streams.forEach(MatrixCall::publishInGrace);
      }
    }
  }
}
