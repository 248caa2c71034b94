package io.flotilla.cli;

import io.flotilla.ca.ClusterFile;
import io.flotilla.ca.NodeTls;
import io.flotilla.cli.output.Terminal;
import io.flotilla.cli.settings.Logins;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.ListTopicsRequest;
import io.flotilla.proto.v1.ListTopicsResponse;
import io.flotilla.proto.v1.Topic;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.ServerCredentials;
import io.grpc.TlsServerCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The training run for the command line's ahead-of-time cache, which shortens JVM startup. The
 * start script runs it once for each build. It prints nothing, changes nothing, and needs no
 * cluster. It calls a closed port, and then a small built-in server that has one topic. That loads
 * the classes for connecting and for reading a response.
 */
final class CommandTrainingRun {

  private static final String NOBODY = "127.0.0.1:1";

  private static final List<List<String>> COMMANDS =
      List.of(
          List.of("topic", "list"),
          List.of("cluster", "describe", "-o", "json"),
          List.of("publish", "orders", "--value", "x"),
          List.of("subscribe", "orders"),
          List.of("search", "orders", "--key", "x"),
          List.of("top"));

  /** A minimal server for the training run. */
  private static final class Topics extends AdminServiceGrpc.AdminServiceImplBase {
    @Override
    public void listTopics(
        ListTopicsRequest request, StreamObserver<ListTopicsResponse> responseObserver) {
      responseObserver.onNext(
          ListTopicsResponse.newBuilder()
              .addTopics(Topic.newBuilder().setName("orders").setTopicId(1).setPartitionCount(1))
              .build());
      responseObserver.onCompleted();
    }
  }

  private CommandTrainingRun() {}

  public static void main(String[] ignored) throws IOException {
    Terminal nowhere = terminal(Map.of());
    Main.run(new String[] {"--help"}, nowhere);
    Main.run(new String[] {"version", "-o", "json"}, nowhere);
    Main.run(new String[] {"topic", "create", "--help"}, nowhere);
    for (List<String> command : COMMANDS) {
      Main.run(asking(command, NOBODY), nowhere);
    }
    ask(InsecureServerCredentials.create(), COMMANDS, nowhere);
    askEncrypted();
  }

  private static Terminal terminal(Map<String, String> environment) {
    return new Terminal(
        InputStream.nullInputStream(),
        OutputStream.nullOutputStream(),
        OutputStream.nullOutputStream(),
        "",
        environment);
  }

  private static void ask(
      ServerCredentials credentials, List<List<String>> commands, Terminal terminal)
      throws IOException {
    Server server =
        NettyServerBuilder.forAddress(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), credentials)
            .addService(new Topics())
            .build()
            .start();
    try {
      for (List<String> command : commands) {
        Main.run(asking(command, "127.0.0.1:" + server.getPort()), terminal);
      }
    } finally {
      server.shutdownNow();
    }
  }

  /** Runs a command over TLS, to load the classes that a login needs. */
  private static void askEncrypted() throws IOException {
    Path folder = Files.createTempDirectory("flotilla-training-");
    Path file = folder.resolve(ClusterFile.NAME);
    try {
      ClusterFile cluster = ClusterFile.create(Instant.now());
      cluster.write(file);
      NodeTls tls = NodeTls.issued(file, Set::of, Clock.systemUTC());
      ask(
          TlsServerCredentials.newBuilder().keyManager(tls.keys()).build(),
          COMMANDS.subList(0, 1),
          terminal(Map.of(Logins.CLUSTER_FILE, file.toString())));
    } finally {
      Files.deleteIfExists(file);
      Files.deleteIfExists(folder);
    }
  }

  private static String[] asking(List<String> command, String server) {
    return Stream.concat(command.stream(), Stream.of("-s", server, "--timeout", "500ms"))
        .toArray(String[]::new);
  }
}
