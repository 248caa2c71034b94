package io.flotilla.cli.local;

import io.flotilla.cli.output.Doc;
import io.flotilla.cli.output.Text;
import java.util.ArrayList;
import java.util.List;

/** The output of {@code node --check}. */
@Doc("The result of --check. Without --check, a node only writes its log.")
record NodeOutput(
    @Doc("The file that was checked.") String config,
    @Doc("The id that the node would have.") int node,
    @Doc("Its data folder, which is not checked.") String dir,
    @Doc("Its rack; empty if not set.") String rack,
    @Doc("The nodes of its cluster, id@host:grpcPort:raftPort.") List<String> nodes,
    @Doc("What it would advertise to Kafka clients; empty if that is known only after joining.")
        List<String> kafka,
    @Doc("The settings that are not left at their defaults.") List<Given> settings,
    @Doc("How the available memory would be divided.") Memory memory,
    @Doc("Warnings. They do not prevent the node from starting.") List<String> warnings) {

  /** One setting. */
  @Doc("A setting that was set explicitly.")
  record Given(
      @Doc("Its key.") String key,
      @Doc("Its value, as written. A password in a URL is omitted.") String value,
      @Doc("A line of the file, or an environment variable, which overrides the file.")
          String origin) {}

  /** The memory plan. */
  @Doc("A node's memory plan, in bytes.")
  record Memory(
      @Doc("Memory of the machine or container.") long totalBytes,
      @Doc("The maximum heap size.") long heapBytes,
      @Doc("The maximum direct memory.") long directBytes,
      @Doc("The store's off-heap memory.") long storeBytes,
      @Doc("The part of the store's memory for unflushed writes.") long writeBufferBytes,
      @Doc("Heap for the latest entries of Raft logs.") long raftCacheBytes,
      @Doc("How many Raft groups the node may hold.") int groupsMax,
      @Doc("Files that the store keeps open.") int openFilesMax) {

    private String text() {
      return "%s: heap %s (Raft's entries %s), direct %s for %d groups"
              .formatted(
                  Text.bytes(totalBytes),
                  Text.bytes(heapBytes),
                  Text.bytes(raftCacheBytes),
                  Text.bytes(directBytes),
                  groupsMax)
          + ", store %s (unflushed %s, %d files)"
              .formatted(Text.bytes(storeBytes), Text.bytes(writeBufferBytes), openFilesMax);
    }
  }

  /** Omits settings that have their default value. */
  List<String> text() {
    List<String> lines = new ArrayList<>();
    lines.add("the configuration is fine: " + config);
    lines.add("node      " + node + " of " + String.join(", ", nodes));
    kafka.forEach(address -> lines.add("kafka     " + address));
    for (Given setting : settings) {
      lines.add("setting   " + setting.key + " = " + setting.value + " (" + setting.origin + ")");
    }
    lines.add("memory    " + memory.text());
    warnings.forEach(warning -> lines.add("warning   " + warning));
    return lines;
  }
}
