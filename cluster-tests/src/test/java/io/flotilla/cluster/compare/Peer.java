package io.flotilla.cluster.compare;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;

/** A three-node cluster that is measured. Confined to one thread. */
interface Peer extends AutoCloseable {

  /** Its name in the table. */
  String name();

  /** Starts it; returns when it accepts load. */
  void start();

  /** The processes of its nodes. */
  List<Long> pids();

  /**
   * Runs the load and returns the results in the format of {@code flotilla bench -o json}. Then
   * deletes the topic, so that the disk does not fill up.
   */
  JsonNode run(Workload load, int warmSeconds, int seconds);

  @Override
  void close();
}
