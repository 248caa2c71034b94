package io.flotilla.node.raft.disk;

import io.flotilla.fsync.DurableFiles;
import io.flotilla.node.core.Applied;
import io.flotilla.node.raft.group.PeerNameResolver;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.node.store.Store;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the local replica of a closed group the only member of that group. This is for when a
 * majority is permanently lost. Raft has no rule for that case, so it must be requested explicitly.
 *
 * <ol>
 *   <li>The group's folder is renamed, so that Ratis does not find it.
 *   <li>A configuration entry with this node as the only member is appended to the log. Ratis'
 *       saved configuration is deleted, so that this one is the latest. So this node elects itself,
 *       and all earlier entries are committed.
 *   <li>The folder gets the group's new UUID, so that lost members that return cannot reach the
 *       group.
 * </ol>
 *
 * Each step is durable before the next starts. After a crash, {@link #finish} completes the
 * remaining steps at startup. Stateless.
 */
public final class SingleCopyRecovery {

  private static final Logger LOG = LoggerFactory.getLogger(SingleCopyRecovery.class);
  private static final String UNFINISHED = ".recovering";

  private SingleCopyRecovery() {}

  /** Runs all steps. The group must be closed, and its applied entries durable in the store. */
  public static void begin(Path groups, RaftGroupId id, Store store, String peerId) {
    try {
      Path folder = RaftGroupFolders.folder(groups, RaftGroupIds.fromRatis(id));
      Path unfinished = groups.resolve(id.getUuid() + UNFINISHED);
      rename(groups, folder, unfinished);
      complete(groups, unfinished, store, peerId);
    } catch (IOException e) {
      throw new UncheckedIOException("the log of " + id + " cannot be changed", e);
    }
  }

  /** Completes recoveries that a stop interrupted. Call before any log is inspected. */
  public static void finish(Path groups, Store store, String peerId) {
    if (!Files.isDirectory(groups)) {
      return;
    }
    try (Stream<Path> folders = Files.list(groups)) {
      for (Path folder : folders.filter(each -> each.toString().endsWith(UNFINISHED)).toList()) {
        LOG.info("finishing a recovery after a restart folder={}", folder.getFileName());
        complete(groups, folder, store, peerId);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("a recovery cannot be completed in " + groups, e);
    }
  }

  private static void complete(Path groups, Path unfinished, Store store, String peerId)
      throws IOException {
    String name = unfinished.getFileName().toString().replace(UNFINISHED, "");
    long group = RaftGroupIds.ofFolder(name).orElseThrow();
    Applied applied = AppliedRow.of(store, group);
    // A replica that awaits its rebuild has saved members with an index beyond its log.
    Files.deleteIfExists(unfinished.resolve("current").resolve(RaftLogFiles.MEMBERS));
    appendMember(unfinished.resolve("current"), applied.term() == 0 ? -1 : applied.index(), peerId);
    rename(groups, unfinished, groups.resolve(name));
  }

  private static void appendMember(Path log, long applied, String peerId) throws IOException {
    List<SegmentFile> files = SegmentFile.in(log);
    SegmentFile last = files.isEmpty() ? null : files.get(files.size() - 1);
    SegmentFile.Content content = last == null ? null : last.read();
    long index = Math.max(applied, content == null ? -1 : content.last()) + 1;
    if (last == null || content == null || !last.open()) {
      last = SegmentFile.create(log, index);
      content = last.read();
    }
    last.append(
        LogEntryProto.newBuilder()
            .setTerm(RaftLogInspection.term(log.resolve(RaftLogInspection.META)))
            .setIndex(index)
            .setConfigurationEntry(
                RaftConfigurationProto.newBuilder()
                    .addPeers(PeerNameResolver.peer(peerId).getRaftPeerProto()))
            .build(),
        content.goodBytes());
    DurableFiles.syncFolder(log);
  }

  private static void rename(Path groups, Path from, Path to) throws IOException {
    Files.move(from, to);
    DurableFiles.syncFolder(groups);
  }
}
