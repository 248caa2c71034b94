package io.flotilla.node.raft.disk;

import io.flotilla.node.disk.DurableFiles;
import io.flotilla.node.raft.disk.DurableIndexes.DurableIndex;
import java.io.IOException;
import java.io.Reader;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks one group's folder before Ratis opens it. Ratis would accept a shortened or missing log,
 * and vote with it. It would also refuse to start after a torn last write, which a crash leaves in
 * a healthy log. Confined.
 */
final class RaftLogInspection {

  private static final Logger LOG = LoggerFactory.getLogger(RaftLogInspection.class);

  /** Ratis' file of the term and the vote, in a group's folder. */
  static final String META = "raft-meta";

  private final long group;
  private final Path current;
  private final DurableIndex durable;
  private final long applied;

  /** Up to this entry the log was on disk for certain. */
  private final long needed;

  /**
   * @param folder the group's
   * @param durable how far it had come for certain
   * @param applied the index up to which the store has it, durably; negative = not at all
   */
  RaftLogInspection(long group, Path folder, DurableIndex durable, long applied) {
    this.group = group;
    this.current = folder.resolve("current");
    this.durable = durable;
    this.applied = applied;
    this.needed = Math.max(durable.index(), applied);
  }

  /** What is wrong with it; null when nothing is, or no more: a torn end has been cut off. */
  @Nullable String fault() throws IOException {
    List<SegmentFile> segments = SegmentFile.in(current);
    boolean begun = !durable.isNothing() || applied >= 0 || !segments.isEmpty();
    if (!begun) {
      return null;
    }
    Path meta = current.resolve(META);
    if (!Files.exists(meta)) {
      return Files.exists(current) ? meta + " is missing" : current + " is missing";
    }
    long term = term(meta);
    if (term < durable.term()) {
      return meta
          + (term < 0
              ? " has no term and vote"
              : " has only term " + term + " of " + durable.term());
    }
    return log(segments, term);
  }

  /** The term, with a vote beside it; negative when the file cannot be read. */
  static long term(Path meta) throws IOException {
    Properties properties = new Properties();
    try (Reader in = Files.newBufferedReader(meta, StandardCharsets.UTF_8)) {
      properties.load(in);
      return properties.getProperty("votedFor") == null
          ? -1
          : Long.parseLong(properties.getProperty("term", "-1"));
    } catch (IllegalArgumentException | java.nio.charset.CharacterCodingException e) {
      LOG.debug("{} cannot be read", meta, e);
      return -1;
    }
  }

  private @Nullable String log(List<SegmentFile> segments, long term) throws IOException {
    long last = -1;
    long lastTerm = 0;
    SegmentFile before = null;
    for (SegmentFile segment : segments) {
      boolean continues =
          before == null ? segment.first() <= applied + 1 : follows(before, last, segment);
      if (!continues) {
        return "entries from "
            + Math.max(last, applied)
            + " to "
            + segment.first()
            + " are missing";
      }
      SegmentFile.Content content = segment.read();
      String fault = fault(segment, content);
      if (fault != null) {
        return segment.path().getFileName() + ": " + fault;
      }
      last = content.last();
      lastTerm = Math.max(lastTerm, content.lastTerm());
      before = segment;
    }
    // An empty log behind a state that was installed is fine.
    if ((segments.isEmpty() ? applied : last) < needed) {
      return "its log ends at entry " + last + " of " + needed;
    }
    return lastTerm > term ? "term " + term + " is behind its log's, " + lastTerm : null;
  }

  private static boolean follows(SegmentFile before, long last, SegmentFile segment) {
    return !before.open() && segment.first() == last + 1;
  }

  private @Nullable String fault(SegmentFile segment, SegmentFile.Content content)
      throws IOException {
    if (!segment.open()) {
      return content.fault() != null || content.last() != segment.end()
          ? "it ends at entry " + content.last() + " of " + segment.end() + reason(content)
          : null;
    }
    if (content.fault() == null) {
      return null;
    }
    if (content.goesOn() || content.last() < needed) {
      return "it ends at entry " + content.last() + " of " + needed + reason(content);
    }
    cut(segment, content);
    return null;
  }

  private static String reason(SegmentFile.Content content) {
    return content.fault() == null ? "" : ", " + content.fault();
  }

  /** What was being written when the node stopped had been confirmed to nobody. */
  private void cut(SegmentFile segment, SegmentFile.Content content) throws IOException {
    LOG.warn(
        "truncating a torn last write group={} file={} after entry={}: {}",
        group,
        segment.path().getFileName(),
        content.last(),
        content.fault());
    try (FileChannel file = FileChannel.open(segment.path(), StandardOpenOption.WRITE)) {
      file.truncate(content.goodBytes());
      file.force(true);
    }
    DurableFiles.syncFolder(current);
  }
}
