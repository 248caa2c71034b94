package io.flotilla.node.kafka.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A request with five parts, of which three are served at a time. */
class GroupApisTest {
  private final List<CompletableFuture<String>> begun = new ArrayList<>();
  private final CompletableFuture<List<String>> response =
      GroupApis.overlapping(
          List.of(0, 1, 2, 3, 4),
          3,
          Runnable::run,
          part -> {
            begun.add(new CompletableFuture<>());
            return begun.get(part);
          });

  @Test
  void partsOverlapUpToTheLimitAndKeepTheirOrder() {
    assertThat(begun).hasSize(3);
    begun.get(0).complete("a");
    assertThat(begun).hasSize(4);
    begun.get(3).complete("d");
    begun.get(2).complete("c");
    begun.get(1).complete("b");
    begun.get(4).complete("e");

    assertThat(response).isCompletedWithValue(List.of("a", "b", "c", "d", "e"));
  }

  @Test
  void aFailureStopsTheLaterPartsAndWaitsForThoseThatRun() {
    begun.get(0).completeExceptionally(new IllegalStateException("failed"));
    begun.get(1).complete("b");
    assertThat(response).isNotDone();
    begun.get(2).complete("c");

    assertThat(response).isCompletedExceptionally();
    assertThat(begun).hasSize(3);
  }
}
