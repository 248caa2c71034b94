package io.flotilla.cli.local;

import io.flotilla.cli.output.Text;
import java.util.ArrayList;
import java.util.List;

/** The output of {@code node --check}. */
record NodeOutput(
    String config,
    int node,
    String dir,
    String rack,
    List<String> nodes,
    List<String> kafka,
    List<Given> settings,
    Memory memory,
    List<String> warnings) {

  /** A setting that was set explicitly. */
  record Given(String key, String value, String origin) {}

  /** The memory plan. */
  record Memory(
      long totalBytes,
      long heapBytes,
      long directBytes,
      long storeBytes,
      long writeBufferBytes,
      long raftCacheBytes,
      int groupsMax,
      int openFilesMax) {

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
