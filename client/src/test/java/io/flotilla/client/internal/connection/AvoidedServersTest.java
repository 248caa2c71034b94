package io.flotilla.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests which node gets the next call after some nodes have failed. */
class AvoidedServersTest {
  private static final Address A = new Address("a", 9095);
  private static final Address B = new Address("b", 9095);
  private static final Address C = new Address("c", 9095);

  private final Servers servers = new Servers(List.of(A, B, C));

  @Test
  void nodesThatKnowNoLeaderTakeTurnsAndOneThatIsDownIsLeftOut() {
    servers.avoid(B);

    servers.skip(servers.any());
    assertThat(servers.any()).isEqualTo(C);
    servers.skip(A); // A late answer.
    assertThat(servers.any()).isEqualTo(C);
    servers.skip(C);
    assertThat(servers.any()).isEqualTo(A);
  }

  @Test
  void whenAllHaveFailedAllCallersTryTheOneThatFailedFirstUntilItFailsAgain() {
    List.of(B, C, A).forEach(servers::avoid);
    assertThat(List.of(servers.any(), servers.any(), servers.any())).containsOnly(B);

    servers.avoid(B);
    assertThat(servers.any()).isEqualTo(C);
  }
}
