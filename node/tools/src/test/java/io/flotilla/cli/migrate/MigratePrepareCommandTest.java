package io.flotilla.cli.migrate;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** When {@code flotilla migrate prepare} may be repeated. */
class MigratePrepareCommandTest {
  @Test
  void noTopicIsCreatedWhileMirrorMakerHasOffsetsOfAnEarlierCopy() {
    var command = new MigratePrepareCommand();
    Set<String> copied = Set.of("clicks", "mm2-offsets.kafka.internal");

    command.requireNoEarlierCopy(Set.of("clicks"), List.of("orders"));
    command.requireNoEarlierCopy(copied, List.of());
    assertThatThrownBy(() -> command.requireNoEarlierCopy(copied, List.of("orders")))
        .hasMessageContaining("cannot prepare");
  }
}
