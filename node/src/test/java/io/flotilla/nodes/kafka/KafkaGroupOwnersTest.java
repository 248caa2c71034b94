package io.flotilla.nodes.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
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
      assertThat(ann.heartbeat()).isEqualTo(Errors.NONE);
    }
  }
}
