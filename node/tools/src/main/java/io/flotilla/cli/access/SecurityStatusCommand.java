package io.flotilla.cli.access;

import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.WatchableAction;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Table;
import io.flotilla.cli.output.Text;
import io.flotilla.client.AccessRule;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.SecurityDescription;
import io.flotilla.client.SecurityDescription.Rejection;
import io.flotilla.client.UserDescription;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** {@code flotilla security status}. */
@Examples(
    value = {"flotilla security status", "flotilla security status --since 5m -o json"},
    notes = {
      "Nodes with security.mode observe accept all calls, and record the calls that enforce mode",
      "would refuse. Check that this command lists no such calls and no unexpected",
      "administrators. Then do a rolling restart with security.mode enforce."
    },
    seeAlso = {"flotilla user create", "flotilla acl allow"})
final class SecurityStatusCommand extends WatchableAction<SecurityStatusCommand.Output> {

  private static final String OBSERVE = "observe";
  private static final int FINGERPRINT_CHARS = 19;

  /** How the cluster is secured. */
  record Output(List<Node> nodes, List<String> administrators, List<Rejected> wouldReject) {}

  /** How a node is secured. */
  record Node(
      int node,
      String mode,
      @Nullable Instant certificateUntil,
      List<String> authorities,
      List<String> warnings) {}

  /** Calls that would be rejected. */
  record Rejected(String user, String address, String message, Instant last) {}

  @Option(
      names = "--since",
      paramLabel = "DURATION",
      description = "How far back to list calls that enforce mode would refuse. Default: 1d.")
  Duration since = Duration.ofDays(1);

  @Override
  protected String intent() {
    return "describe the cluster's security";
  }

  @Override
  protected void queryAndPrint(FlotillaClient client, Printer printer) {
    Instant from = Instant.now().minus(since);
    List<SecurityDescription> nodes = client.access().describeSecurity();
    Map<List<String>, Rejected> rejected = new LinkedHashMap<>();
    nodes.stream()
        .flatMap(node -> node.rejections().stream())
        .filter(one -> !one.last().isBefore(from))
        .sorted(Comparator.comparing(Rejection::last).reversed())
        .forEach(
            one ->
                rejected.putIfAbsent(
                    List.of(one.user(), one.address(), one.message()),
                    new Rejected(one.user(), one.address(), one.message(), one.last())));
    dropImplied(rejected);
    printer.one(
        new Output(
            nodes.stream().map(SecurityStatusCommand::node).toList(),
            administrators(client),
            List.copyOf(rejected.values())),
        reply -> text(reply, printer.wide()));
  }

  /**
   * Drops a denied describe if a write or read of the topic was also denied. The rule that allows
   * writing or reading also allows describing.
   */
  private static void dropImplied(Map<List<String>, Rejected> rejected) {
    for (Rejected one : List.copyOf(rejected.values())) {
      String describe = one.message().replaceAll(" (write|read) topic", " describe topic");
      if (!describe.equals(one.message()) && describe.contains("flotilla acl allow")) {
        rejected.remove(List.of(one.user(), one.address(), describe));
      }
    }
  }

  private static Node node(SecurityDescription node) {
    return new Node(
        node.nodeId(), node.mode(), node.certificateUntil(), node.authorities(), node.warnings());
  }

  private static List<String> administrators(FlotillaClient client) {
    try {
      return client.access().listUsers().stream()
          .filter(
              user ->
                  user.roles().contains("admin")
                      || user.rules().stream().anyMatch(SecurityStatusCommand::givesRights))
          .map(UserDescription::name)
          .toList();
    } catch (FlotillaClientException e) {
      if (e.reason() == ErrorReason.ERROR_REASON_SECURITY_OFF) {
        return List.of("*");
      }
      throw e;
    }
  }

  private static boolean givesRights(AccessRule rule) {
    return !rule.deny()
        && rule.resource() == Resource.RESOURCE_CLUSTER
        && (rule.operation() == Operation.OPERATION_ALTER
            || rule.operation() == Operation.OPERATION_ALL);
  }

  private List<String> text(Output reply, boolean wide) {
    List<String> lines =
        new ArrayList<>(
            new Table<Node>()
                .number("NODE", Node::node)
                .text("MODE", node -> node.mode().isEmpty() ? "no answer" : node.mode())
                .text("CERTIFICATE UNTIL", node -> Text.time(node.certificateUntil(), utc()))
                .text("CA", node -> authorities(node, wide))
                .render(reply.nodes(), wide));
    lines.add("");
    reply
        .nodes()
        .forEach(
            node ->
                node.warnings()
                    .forEach(warning -> lines.add("node " + node.node() + ": " + warning)));
    lines.add(
        "administrators: "
            + (reply.administrators().contains("*")
                ? "everybody"
                : Stream.concat(
                        reply.administrators().stream(), Stream.of("whoever has a node's key file"))
                    .collect(Collectors.joining(", "))));
    if (reply.nodes().stream().anyMatch(node -> node.mode().equals(OBSERVE))) {
      lines.add("");
      reply.nodes().stream()
          .filter(node -> !Set.of(OBSERVE, "enforce").contains(node.mode()))
          .forEach(
              node ->
                  lines.add("incomplete: the callers of node " + node.node() + " are not known"));
      lines.add(
          "would have been rejected since "
              + Text.time(Instant.now().minus(since), utc())
              + ", or since each node's start"
              + (reply.wouldReject().isEmpty() ? ": nobody" : ":"));
    }
    for (Rejected one : reply.wouldReject()) {
      lines.add(
          "  "
              + one.user()
              + " from "
              + one.address()
              + ", last at "
              + Text.time(one.last(), utc()));
      lines.add("    " + one.message());
    }
    return lines.stream().map(Text::printable).toList();
  }

  private static String authorities(Node node, boolean wide) {
    return node.authorities().stream()
        .map(ca -> wide ? ca : ca.substring(0, FINGERPRINT_CHARS))
        .collect(Collectors.joining(", "));
  }
}
