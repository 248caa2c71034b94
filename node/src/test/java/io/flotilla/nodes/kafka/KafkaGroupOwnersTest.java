package io.flotilla.nodes.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.client.FlotillaClient;
import io.flotilla.client.Quota;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Two users may read one group. Neither can act as the other's member. */
class KafkaGroupOwnersTest {
  private static final String GROUP = "team a";

  private static RawMember member(SecuredKafka cluster, String name, String group)
      throws Exception {
    SecuredKafka.User user = cluster.user(name);
    cluster.nodes.flotilla("acl", "allow", name, "read", "group:" + group);
    RawClient client = cluster.raw(1);
    client.call(
        1, new SaslHandshakeRequestData().setMechanism("PLAIN"), SaslHandshakeResponseData.class);
    byte[] login = ("\0" + name + "\0" + user.token()).getBytes(StandardCharsets.UTF_8);
    client.call(
        2,
        new SaslAuthenticateRequestData().setAuthBytes(login),
        SaslAuthenticateResponseData.class);
    return new RawMember(client, GROUP);
  }

  @Test
  @Timeout(60)
  void aMemberIdIsOfNoUseToAnotherUser(@TempDir Path dir) throws Exception {
    try (SecuredKafka cluster = new SecuredKafka(1, dir);
        RawMember ann = member(cluster, "ann", GROUP);
        RawMember bob = member(cluster, "bob", GROUP);
        RawMember eve = member(cluster, "eve", "other")) {
      RawMember.coordinator(ann.client, GROUP);
      await().until(() -> ann.join().errorCode() == 0);
      ann.sync();
      bob.id = ann.id;
      bob.generation = ann.generation;

      assertThat(bob.heartbeat()).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
      assertThat(bob.leave()).isEqualTo(Errors.GROUP_AUTHORIZATION_FAILED);
      assertThat(bob.join().errorCode()).isEqualTo(Errors.UNKNOWN_MEMBER_ID.code());
      assertThat(eve.heartbeat()).isEqualTo(Errors.GROUP_AUTHORIZATION_FAILED);
      assertThat(ann.commit(9, "t", 1)).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
      assertThat(eve.commit(9, "t", 1)).isEqualTo(Errors.GROUP_AUTHORIZATION_FAILED);
      var fetch = new OffsetFetchRequestData().setGroupId(GROUP).setTopics(null);
      var describe = new DescribeGroupsRequestData().setGroups(List.of(GROUP));
      var find = new FindCoordinatorRequestData().setKey(GROUP);
      var delete = new OffsetDeleteRequestData().setGroupId(GROUP);
      assertThat(
              List.of(
                  eve.client.call(7, fetch, OffsetFetchResponseData.class).errorCode(),
                  eve.client
                      .call(6, describe, DescribeGroupsResponseData.class)
                      .groups()
                      .get(0)
                      .errorCode(),
                  eve.client.call(0, find, FindCoordinatorResponseData.class).errorCode(),
                  eve.client.call(0, delete, OffsetDeleteResponseData.class).errorCode()))
          .containsOnly(Errors.GROUP_AUTHORIZATION_FAILED.code());
      var listed =
          await()
              .until(
                  () ->
                      eve.client.call(5, new ListGroupsRequestData(), ListGroupsResponseData.class),
                  all -> all.errorCode() == 0);
      assertThat(listed.groups()).isEmpty();

      try (FlotillaClient admin = cluster.nodes.admin()) {
        admin.access().changeQuota("ann", Quota.NONE.withRequestRate(1));
      }
      for (int i = 0; i < 100; i++) { // Under the quota, these would take 100 s.
        assertThat(ann.heartbeat()).isEqualTo(Errors.NONE);
      }
    }
  }
}
