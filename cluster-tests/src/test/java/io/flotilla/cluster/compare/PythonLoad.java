package io.flotilla.cluster.compare;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/** Runs a load of {@code cluster-tests/bench/python/load.py}. Stateless. */
final class PythonLoad {
  private PythonLoad() {}

  /**
   * @param system flotilla, kafka, kafka-fsync or etcd
   */
  static JsonNode run(
      Path home,
      String system,
      String servers,
      List<Long> pids,
      Workload load,
      int warmSeconds,
      int seconds) {
    String output =
        Commands.output(
            home,
            "python3",
            "cluster-tests/bench/python/load.py",
            system,
            load.mode().toString().replace("python-", ""),
            "--servers=" + servers,
            "--pids=" + pids.stream().map(String::valueOf).collect(Collectors.joining(",")),
            "--file=" + Workload.REAL_EVENTS,
            "--events=" + load.eventsPerRequest(),
            "--in-flight=" + load.clients(),
            "--warm=" + warmSeconds,
            "--duration=" + seconds);
    try {
      return new ObjectMapper().readTree(output);
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(output, e);
    }
  }
}
