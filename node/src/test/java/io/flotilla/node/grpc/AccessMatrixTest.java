package io.flotilla.node.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.TextFormat;
import io.flotilla.certs.ClusterFile;
import io.flotilla.client.AccessRule;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.client.StartPosition;
import io.flotilla.proto.internal.v1.CoordinatorServiceGrpc;
import io.flotilla.proto.internal.v1.PeerServiceGrpc;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import io.flotilla.proto.v1.AccessServiceGrpc;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.ClusterServiceGrpc;
import io.flotilla.proto.v1.ConsumerServiceGrpc;
import io.flotilla.proto.v1.GroupAdminServiceGrpc;
import io.flotilla.proto.v1.GroupConsumerServiceGrpc;
import io.flotilla.proto.v1.JoinServiceGrpc;
import io.flotilla.proto.v1.ProducerServiceGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.reflection.v1.ServiceResponse;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Calls every method of a running node with different rights. First without a token, and with wrong
 * ones. Then with each right that it needs but one, and with a rule that denies. At last with
 * exactly what it needs. The table of needs is written by hand, a second time.
 */
class AccessMatrixTest {

  /** Method, request, needs. A stream of requests checks each one: see SecuredClusterTest. */
  private static final String TABLE = "/access-matrix.txt";

  private static final List<ServiceDescriptor> FOR_CLIENTS =
      List.of(
          ProducerServiceGrpc.getServiceDescriptor(),
          ConsumerServiceGrpc.getServiceDescriptor(),
          GroupConsumerServiceGrpc.getServiceDescriptor(),
          GroupAdminServiceGrpc.getServiceDescriptor(),
          AdminServiceGrpc.getServiceDescriptor(),
          ClusterServiceGrpc.getServiceDescriptor(),
          JoinServiceGrpc.getServiceDescriptor(),
          AccessServiceGrpc.getServiceDescriptor());

  private static final List<ServiceDescriptor> FOR_NODES =
      List.of(
          PeerServiceGrpc.getServiceDescriptor(), CoordinatorServiceGrpc.getServiceDescriptor());

  private static final Set<Status.Code> REFUSED =
      Set.of(Status.Code.UNAUTHENTICATED, Status.Code.PERMISSION_DENIED);

  private static final int CALL_SECONDS = 10;
  private static final String WHO_AM_I = "flotilla.v1.AccessService/WhoAmI";

  /** One line of the table. What "no rule" allows is tested apart, in JoinTokenTest. */
  private record Row(String method, ByteString request, boolean apart, List<AccessRule> needs) {
    static Row of(String line) {
      String[] parts = line.split("\\|", -1);
      MethodDescriptor<?, ?> method = named("flotilla.v1." + parts[0].strip());
      boolean apart = Set.of("stream", "no rule").contains(parts[1].strip());
      var supplier = (ProtoMethodDescriptorSupplier) method.getSchemaDescriptor();
      DynamicMessage.Builder request =
          DynamicMessage.newBuilder(supplier.getMethodDescriptor().getInputType());
      try {
        TextFormat.merge(apart ? "" : parts[1], request);
      } catch (TextFormat.ParseException e) {
        throw new IllegalArgumentException(line, e);
      }
      List<AccessRule> needs =
          Stream.of(parts[2].split(",", -1))
              .map(String::strip)
              .filter(need -> !need.isEmpty())
              .map(Row::need)
              .toList();
      return new Row(method.getFullMethodName(), request.build().toByteString(), apart, needs);
    }

    private static AccessRule need(String text) {
      String[] words = text.split("[ :]", -1);
      return new AccessRule(
          Operation.valueOf("OPERATION_" + words[0].toUpperCase(Locale.ROOT)),
          Resource.valueOf("RESOURCE_" + words[1].toUpperCase(Locale.ROOT)),
          words.length == 3 ? words[2] : "",
          false);
    }
  }

  private static final Map<String, MethodDescriptor<?, ?>> METHODS = new HashMap<>();

  static {
    Stream.of(FOR_CLIENTS, FOR_NODES)
        .flatMap(List::stream)
        .flatMap(service -> service.getMethods().stream())
        .forEach(method -> METHODS.put(method.getFullMethodName(), method));
  }

  @TempDir static Path folder;
  private static SecuredNodes nodes;
  private static FlotillaClient admin;
  private static List<Row> rows;

  @BeforeAll
  static void start() throws Exception {
    nodes = SecuredNodes.of(3, folder);
    admin = nodes.admin();
    admin.admin().createTopic(NewTopic.of("t", 3));
    admin.access().createUser("kept", List.of(), List.of());
    try (InputStream table = AccessMatrixTest.class.getResourceAsStream(TABLE)) {
      byte[] text = Objects.requireNonNull(table, TABLE).readAllBytes();
      rows = new String(text, StandardCharsets.UTF_8).lines().map(Row::of).toList();
    }
  }

  @AfterAll
  static void stop() {
    admin.close();
    nodes.close();
  }

  private static MethodDescriptor<?, ?> named(String name) {
    return Objects.requireNonNull(METHODS.get(name), name);
  }

  /** The same name, with bytes for messages. */
  private static MethodDescriptor<byte[], byte[]> raw(MethodDescriptor<?, ?> method) {
    MethodDescriptor.Marshaller<byte[]> bytes =
        new MethodDescriptor.Marshaller<>() {
          @Override
          public InputStream stream(byte[] value) {
            return new ByteArrayInputStream(value);
          }

          @Override
          public byte[] parse(InputStream stream) {
            try {
              return ByteStreams.toByteArray(stream);
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          }
        };
    return MethodDescriptor.newBuilder(bytes, bytes)
        .setFullMethodName(method.getFullMethodName())
        .setType(method.getType())
        .build();
  }

  /** How a node answers. */
  private static Status.Code call(int node, String method, byte[] request, String header) {
    Metadata headers = new Metadata();
    if (!header.isEmpty()) {
      headers.put(SecuredNodes.AUTHORIZATION, header);
    }
    Channel channel =
        ClientInterceptors.intercept(
            nodes.channel(node), MetadataUtils.newAttachHeadersInterceptor(headers));
    CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
    try {
      var answers =
          ClientCalls.blockingServerStreamingCall(channel, raw(named(method)), options, request);
      var unused = answers.hasNext(); // Streams go on; their first answer tells enough.
      return Status.Code.OK;
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode();
    }
  }

  private static String bearer(String name, List<AccessRule> rules) {
    return "Bearer " + admin.access().createUser(name, List.of(), rules);
  }

  private static List<AccessRule> without(List<AccessRule> rules, int one) {
    List<AccessRule> others = new ArrayList<>(rules);
    others.remove(one);
    return others;
  }

  private static AccessRule with(AccessRule rule, String name, boolean deny) {
    return new AccessRule(rule.operation(), rule.resource(), name, deny);
  }

  /** What any call could have changed. */
  private static String state() {
    return admin.admin().listTopics()
        + admin.admin().listOffsets("t", StartPosition.latest()).toString()
        + admin.admin().listGroups("")
        + admin.access().listUsers();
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
    assertThat(rows.stream().map(Row::method)).containsExactlyInAnyOrderElementsOf(served);
  }

  private static List<String> services() throws Exception {
    CompletableFuture<ServerReflectionResponse> answer = new CompletableFuture<>();
    var stub = ServerReflectionGrpc.newStub(nodes.channel(1));
    StreamObserver<ServerReflectionRequest> asked =
        SecuredNodes.with(nodes.adminToken(), stub)
            .serverReflectionInfo(
                new StreamObserver<>() {
                  @Override
                  public void onNext(ServerReflectionResponse response) {
                    answer.complete(response);
                  }

                  @Override
                  public void onError(Throwable thrown) {
                    answer.completeExceptionally(thrown);
                  }

                  @Override
                  public void onCompleted() {}
                });
    asked.onNext(ServerReflectionRequest.newBuilder().setListServices("").build());
    List<String> names =
        answer
            .get(CALL_SECONDS, TimeUnit.SECONDS)
            .getListServicesResponse()
            .getServiceList()
            .stream()
            .map(ServiceResponse::getName)
            .toList();
    asked.onCompleted();
    return names;
  }

  @Test
  void whoIsNotKnownGetsNothing() throws Exception {
    String before = state();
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
    // A node that has asked for newer users within the last second says: later.
    await()
        .until(
            () ->
                call(1, WHO_AM_I, new byte[0], "Bearer " + deleted) == Status.Code.UNAUTHENTICATED);
    for (String method : METHODS.keySet()) {
      for (String header : headers) {
        assertThat(call(1, method, new byte[0], header))
            .as("%s with \"%s\"", method, header)
            .isEqualTo(Status.Code.UNAUTHENTICATED);
      }
    }
    String join = "Bearer " + admin.access().createJoinToken();
    assertThat(METHODS.keySet())
        .filteredOn(method -> call(1, method, new byte[0], join) != Status.Code.UNAUTHENTICATED)
        .containsExactly("flotilla.v1.JoinService/RedeemJoinToken");
    assertThat(state()).isEqualTo(before);
  }

  @Test
  void nodesAloneTalkToTheServicesOfNodes() {
    for (ServiceDescriptor service : FOR_NODES) {
      for (MethodDescriptor<?, ?> method : service.getMethods()) {
        String name = method.getFullMethodName();
        assertThat(call(2, name, new byte[0], "Bearer " + nodes.adminToken()))
            .as(name)
            .isEqualTo(Status.Code.PERMISSION_DENIED);
      }
    }
  }

  @Test
  void eachMethodNeedsWhatTheTableSaysAndNoMore() {
    Map<Row, List<String>> refused = new HashMap<>();
    Map<Row, String> allowed = new HashMap<>();
    String last = "";
    for (int i = 0; i < rows.size(); i++) {
      Row row = rows.get(i);
      List<String> lacking = new ArrayList<>();
      List<AccessRule> needs = row.needs();
      for (int one = 0; one < needs.size(); one++) {
        String name = "row-" + i + "-" + one;
        AccessRule need = needs.get(one);
        lacking.add(bearer(name + "-without", without(needs, one)));
        List<AccessRule> denied = new ArrayList<>(needs);
        denied.add(with(need, need.name().isEmpty() ? "" : "*", true));
        lacking.add(bearer(name + "-denied", denied));
        if (!need.name().isEmpty()) {
          List<AccessRule> near = without(needs, one);
          near.add(with(need, need.name() + "x*", false));
          lacking.add(bearer(name + "-near", near));
        }
      }
      refused.put(row, lacking);
      last = bearer("row-" + i, needs);
      allowed.put(row, last);
    }
    String newest = last;
    await()
        .atMost(Duration.ofSeconds(10))
        .until(
            () ->
                Stream.of(1, 2, 3)
                    .allMatch(node -> call(node, WHO_AM_I, new byte[0], newest) == Status.Code.OK));
    String before = state();
    refused.forEach(
        (row, callers) -> {
          for (int node = 1; node <= 3 && !row.apart(); node++) {
            for (String caller : callers) {
              assertThat(call(node, row.method(), row.request().toByteArray(), caller))
                  .as("%s at node %d", row.method(), node)
                  .isEqualTo(Status.Code.PERMISSION_DENIED);
            }
          }
        });
    assertThat(state()).as("after all that was refused").isEqualTo(before);
    for (int node = 1; node <= 3; node++) {
      for (Row row : rows) {
        if (!row.apart()) {
          assertThat(
                  call(
                      node,
                      row.method(),
                      row.request().toByteArray(),
                      Objects.requireNonNull(allowed.get(row))))
              .as("%s at node %d with %s", row.method(), node, row.needs())
              .isNotIn(REFUSED);
        }
      }
    }
    System.out.println(
        "callers that were refused: "
            + refused.values().stream().collect(Collectors.summingInt(List::size)));
  }
}
