package io.flotilla.cli.local;

import static java.util.stream.Collectors.joining;

import io.flotilla.cli.command.Action;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.CliException;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** {@code flotilla node run}: runs one node in this process, or only checks its configuration. */
@Examples(
    value = {
      "FLOTILLA_JAVA_OPTS=-Xmx4g flotilla node --config /etc/flotilla/node.yaml",
      "flotilla node --join 10.0.0.1:9095 --data /var/lib/flotilla",
      "flotilla node --config /etc/flotilla/node.yaml --check"
    },
    seeAlso = {"flotilla up"})
public final class NodeRunCommand extends Action<NodeOutput> {

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description =
          "The node's configuration, YAML. Environment variables such as FLOTILLA_GRPC_PORT"
              + " override it.")
  @Nullable Path config;

  @Option(
      names = "--join",
      paramLabel = "SERVERS",
      description =
          "Joins a running cluster. SERVERS: HOST:PORT of one or more of its nodes, separated by"
              + " commas. The cluster assigns this node an id and moves replicas to it. For a"
              + " secured cluster, put the output of flotilla node token into FLOTILLA_JOIN_TOKEN,"
              + " or into the file that FLOTILLA_JOIN_TOKEN_FILE names.")
  @Nullable String join;

  @Option(names = "--data", paramLabel = "DIR", description = "The folder for the node's data.")
  @Nullable String data;

  @Option(
      names = "--check",
      description = "Checks the configuration and the environment without starting the node.")
  boolean check;

  @Override
  protected ExitCode run(Printer printer) throws Exception {
    Path file = config;
    if (file == null && join == null) {
      throw CliException.usage(
          "cannot start a node without its settings",
          "neither a configuration nor a cluster to join is named",
          "add --config FILE, or --join HOST:PORT --data DIR; for a first cluster: flotilla up");
    }
    boolean placed = printer.terminal().environment().containsKey("FLOTILLA_NODE_DIR");
    if (file == null && data == null && !placed) {
      throw CliException.usage(
          "cannot start a node without a folder", "--data is missing", "add --data DIR");
    }
    if (file != null && (!Files.isReadable(file) || Files.isDirectory(file))) {
      throw CliException.usage(
          "cannot start a node from \"" + file + "\"",
          "there is no such file, or it cannot be read",
          "name a configuration; flotilla up writes some: flotilla-data/node-1/config.yaml");
    }
    if (check) {
      return check(file, printer);
    }
    List<String> arguments = new ArrayList<>();
    add(arguments, "--config", file);
    add(arguments, "--join", join);
    add(arguments, "--data", data);
    Server.installed().run(arguments);
    return ExitCode.DONE;
  }

  private static void add(List<String> arguments, String name, @Nullable Object value) {
    if (value != null) {
      arguments.add(name);
      arguments.add(value.toString());
    }
  }

  private static ExitCode check(@Nullable Path file, Printer printer) throws Exception {
    if (file == null) {
      throw CliException.usage(
          "cannot check a node without a configuration",
          "--config is missing",
          "add --config FILE");
    }
    String found = Server.installed().check(file, printer.terminal().environment());
    ObjectNode json = JsonMapper.shared().readValue(found, ObjectNode.class);
    if (json.has("faults")) {
      throw CliException.usage(
          "no node can start with " + file,
          json.get("faults").valueStream().map(JsonNode::asString).collect(joining("; ")),
          "correct these errors, then check it again; nothing was started");
    }
    json.put("config", file.toString());
    printer.one(JsonMapper.shared().treeToValue(json, NodeOutput.class), NodeOutput::text);
    return ExitCode.DONE;
  }
}
