package io.flotilla.node.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.client.AccessRule;
import io.flotilla.client.Assignor;
import io.flotilla.client.ConsumerHealth;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.GroupConsumer;
import io.flotilla.client.GroupListener;
import io.flotilla.client.GroupOptions;
import io.flotilla.client.NewTopic;
import io.flotilla.client.StartPosition;
import io.flotilla.client.TopicPartition;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A rule denies one of a member's two topics, and is removed later. */
@Tag("long")
@Timeout(120)
class DeniedTopicTest {

  private static final Duration SOON = Duration.ofSeconds(30);
  private static final Duration POLL = Duration.ofMillis(50);
  private static final List<AccessRule> ALLOW =
      List.of(
          new AccessRule(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, "log-*", false),
          new AccessRule(Operation.OPERATION_READ, Resource.RESOURCE_GROUP, "*", false));
  private static final List<AccessRule> DENY =
      List.of(new AccessRule(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, "log-b", true));

  @TempDir static Path folder;
  private static SecuredNodes node;
  private static FlotillaClient admin;

  @BeforeAll
  static void start() throws Exception {
    node = SecuredNodes.of(1, folder);
    admin = node.admin();
    admin.admin().createTopic(NewTopic.of("log-a", 1));
    admin.admin().createTopic(NewTopic.of("log-b", 1));
  }

  @AfterAll
  static void stop() {
    admin.close();
    node.close();
  }

  private static GroupOptions.Builder options(String group) {
    return GroupOptions.builder().group(group).from(StartPosition.earliest()).sessionTimeout(SOON);
  }

  private static void awaitPartitions(GroupConsumer member, int count) {
    await()
        .atMost(SOON)
        .until(() -> member.poll(POLL).isEmpty() && member.assignment().size() == count);
  }

  @Test
  void aMemberWithAPatternLosesOnlyThatTopic() throws Exception {
    List<TopicPartition> lost = new CopyOnWriteArrayList<>();
    GroupListener listener =
        new GroupListener() {
          @Override
          public void lost(Set<TopicPartition> partitions) {
            lost.addAll(partitions);
          }
        };
    try (FlotillaClient user = node.client(admin.access().createUser("ann", List.of(), ALLOW))) {
      GroupConsumer member =
          user.join(options("pattern").topics("log-*").listener(listener).build());
      awaitPartitions(member, 2);

      admin.access().changeRules("ann", DENY, List.of());
      awaitPartitions(member, 1);
      admin.access().changeRules("ann", List.of(), DENY);
      awaitPartitions(member, 2);

      assertThat(lost).containsExactly(new TopicPartition("log-b", 0));
    }
  }

  @Test
  void aDeniedTopicGoesToAMemberThatMayReadIt() throws Exception {
    var options = options("mixed").topics("log-*").assignor(Assignor.RANGE);
    try (FlotillaClient cy = node.client(admin.access().createUser("cy", List.of(), ALLOW));
        FlotillaClient di = node.client(admin.access().createUser("di", List.of(), ALLOW))) {
      admin.access().changeRules("cy", DENY, List.of());
      // The range assignor prefers the member with the lower id.
      GroupConsumer first = cy.join(options.clientId("a").build());
      awaitPartitions(first, 1);
      String id = first.memberId();

      GroupConsumer second = di.join(options.clientId("b").build());
      awaitPartitions(second, 1);
      assertThat(second.assignment()).containsExactly(new TopicPartition("log-b", 0));

      admin.access().changeRules("cy", List.of(), DENY);
      awaitPartitions(first, 2);

      admin.access().changeRules("cy", DENY, List.of());
      awaitPartitions(first, 1);
      awaitPartitions(second, 1);
      assertThat(first.memberId()).isEqualTo(id);
    }
  }

  @Test
  void aMemberThatNamesTheTopicReportsItAndJoinsAgainLater() throws Exception {
    try (FlotillaClient user = node.client(admin.access().createUser("bob", List.of(), ALLOW))) {
      GroupConsumer member = user.join(options("names").topics("log-a", "log-b").build());
      awaitPartitions(member, 2);

      admin.access().changeRules("bob", DENY, List.of());
      assertThatThrownBy(() -> member.poll(SOON)).hasMessageContaining("log-b");
      assertThat(member.health().state()).isEqualTo(ConsumerHealth.State.RETRYING);

      admin.access().changeRules("bob", List.of(), DENY);
      await().atMost(SOON).until(() -> member.health().state() == ConsumerHealth.State.WORKING);
      awaitPartitions(member, 2);
    }
  }
}
