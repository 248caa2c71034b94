package io.flotilla.node;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.flotilla.node.disk.DurableFiles;
import io.flotilla.node.model.NodeIdentity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/**
 * The file identity.json in the data folder: this node's identity and the cluster it belongs to.
 * Written by rename, with fsync of file and folder, so a crash leaves either the old or the new
 * version.
 */
final class IdentityFile {

  /** Unknown fields from a later version are ignored, and preserved when the file is written. */
  private static final ObjectMapper JSON =
      new ObjectMapper().configure(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES, false);

  private static final int INCARNATION_BYTES = 4;

  private final Path dir;
  private final Path file;

  IdentityFile(Path dir) {
    this.dir = dir;
    this.file = dir.resolve("identity.json");
  }

  /**
   * Reads the identity. On a new disk, generates a new incarnation and writes it.
   *
   * @param nodeId 0 if the cluster assigns the id
   */
  NodeIdentity open(int nodeId) {
    try {
      if (!Files.exists(file)) {
        demandEmpty();
        NodeIdentity fresh = new NodeIdentity(nodeId, newIncarnation(), "", List.of());
        write(fresh);
        return fresh;
      }
      NodeIdentity identity = JSON.readValue(Files.readAllBytes(file), NodeIdentity.class);
      if (identity.nodeId() == 0) { // The node has not yet received an id from the cluster.
        return new NodeIdentity(nodeId, identity.incarnation(), "", List.of());
      }
      if (nodeId != 0 && identity.nodeId() != nodeId) {
        throw new IllegalStateException(
            file
                + " belongs to node "
                + identity.nodeId()
                + ", but this node is configured as "
                + nodeId
                + ": correct node.id or node.dir");
      }
      return identity;
    } catch (IOException e) {
      throw new UncheckedIOException(file + " cannot be read or written", e);
    }
  }

  /** Fails if data exists without an identity. With a new identity the node would wait forever. */
  private void demandEmpty() throws IOException {
    Path groups = dir.resolve("raft").resolve("groups");
    boolean logs = false;
    if (Files.isDirectory(groups)) {
      try (Stream<Path> each = Files.list(groups)) {
        logs = each.findAny().isPresent();
      }
    }
    if (logs || Files.exists(dir.resolve("store").resolve("CURRENT"))) {
      throw new IllegalStateException(
          file
              + " is missing, but the folder has a node's data. The file identifies this node to"
              + " the cluster. Restore it. If it is lost and the other nodes have all the data,"
              + " empty "
              + dir
              + ": the node's replicas are then rebuilt from the other nodes");
    }
  }

  static String newIncarnation() {
    byte[] incarnation = new byte[INCARNATION_BYTES];
    new SecureRandom().nextBytes(incarnation);
    return HexFormat.of().formatHex(incarnation);
  }

  void write(NodeIdentity identity) {
    try {
      Files.createDirectories(dir);
      ObjectNode fields =
          Files.exists(file)
              ? JSON.readValue(Files.readAllBytes(file), ObjectNode.class)
              : JSON.createObjectNode();
      fields.put("nodeId", identity.nodeId());
      fields.put("incarnation", identity.incarnation());
      fields.put("clusterId", identity.clusterId());
      fields.putPOJO("founders", identity.founders());
      DurableFiles.replace(file, JSON.writerWithDefaultPrettyPrinter().writeValueAsBytes(fields));
    } catch (IOException e) {
      throw new UncheckedIOException(file + " cannot be written", e);
    }
  }
}
