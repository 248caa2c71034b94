package io.flotilla.nodes.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.kafka.admin.TopicSetting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The manual lists each of Kafka's topic settings, with the effect that DescribeConfigs reports.
 */
class KafkaTopicsPageTest {
  @Test
  void theTableOfSettingsIsThatOfTheCode() throws IOException {
    Map<String, String> namesByEffect =
        TopicSetting.ALL.values().stream()
            .collect(
                Collectors.groupingBy(
                    TopicSetting::effect,
                    Collectors.mapping(one -> "`" + one.name() + "`", Collectors.joining(", "))));

    Stream<String> rows =
        Files.readAllLines(Path.of("../docs/kafka/topics.md")).stream()
            .dropWhile(line -> !line.equals("| Setting | Effect |"))
            .skip(2)
            .takeWhile(line -> !line.isEmpty());

    assertThat(rows)
        .containsExactlyInAnyOrderElementsOf(
            namesByEffect.entrySet().stream()
                .map(row -> "| " + row.getValue() + " | " + row.getKey() + " |")
                .toList());
  }
}
