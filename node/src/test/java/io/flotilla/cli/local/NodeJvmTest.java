package io.flotilla.cli.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InvalidClassException;
import java.io.ObjectInputFilter;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.protocol.exceptions.ReadIndexException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The Java flags that every node is started with. */
class NodeJvmTest {

  private static final String FILTER = "-Djdk.serialFilter=";

  @Test
  void onlyJavaAndRatisErrorsAreDeserializedFromPeers() throws Exception {
    Exception known = new ReadIndexException("no leader", new IOException("closed"));
    assertThat(received(known)).hasToString(known.toString());

    Object foreign = TestInstance.Lifecycle.PER_CLASS; // A class from another library.
    assertThatThrownBy(() -> received(foreign))
        .isInstanceOf(InvalidClassException.class)
        .hasMessageContaining("REJECTED");
  }

  @ParameterizedTest
  @CsvSource({"2, 614", "32, 9830", "256, 16384"})
  void theHeapFollowsTheMachineUnlessTheNodeIsLocal(int machineGib, long heapMib) throws Exception {
    String machine = "-XX:MaxRAM=" + machineGib + "g";
    List<String> local = NodeJvm.command(Path.of("node.yaml"), Map.of());

    assertThat(heapMib(Server.installed().jvmFlags(), machine)).isCloseTo(heapMib, within(4L));
    assertThat(heapMib(local.subList(1, local.indexOf("-cp")), machine)).isEqualTo(512);
  }

  private static long heapMib(List<String> flags, String machine) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()));
    command.addAll(flags);
    command.addAll(List.of(machine, "-XX:+PrintFlagsFinal", "-version"));
    Process java = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(java.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    Matcher heap = Pattern.compile(" MaxHeapSize += (\\d+)").matcher(output);
    assertThat(heap.find()).as(output).isTrue();
    return Long.parseLong(heap.group(1)) >> 20;
  }

  /** Deserializes the object as a node would if a peer sent it. */
  private static Object received(Object sent) throws Exception {
    String filter =
        Server.installed().jvmFlags().stream()
            .filter(f -> f.startsWith(FILTER))
            .findFirst()
            .orElseThrow();
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
      out.writeObject(sent);
    }
    try (ObjectInputStream in =
        new ObjectInputStream(new ByteArrayInputStream(bytes.toByteArray()))) {
      in.setObjectInputFilter(
          ObjectInputFilter.Config.createFilter(filter.substring(FILTER.length())));
      return in.readObject();
    }
  }
}
