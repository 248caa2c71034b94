package io.flotilla.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.config.ConsoleConfig;
import io.flotilla.node.config.HttpConfig;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the console address that a node advertises. */
class WebTest {

  private static String address(String host, int port, boolean console) {
    return Web.consoleAddress(
        new HttpConfig(host, port, new ConsoleConfig(console, false, 9098, List.of())),
        false,
        "node-1.example");
  }

  @Test
  void theAddressIsTheListenAddressOrTheAdvertisedHost() {
    assertThat(address("127.0.0.1", 9096, true)).isEqualTo("127.0.0.1:9096");
    assertThat(address("10.1.2.3", 9096, true)).isEqualTo("10.1.2.3:9096");
    assertThat(address("0.0.0.0", 9096, true)).isEqualTo("node-1.example:9096");
    assertThat(address("::", 9096, true)).isEqualTo("node-1.example:9096");
    assertThat(address("[::]", 9096, true)).isEqualTo(address("0.0.0.0", 9096, true));
    assertThat(address("::1", 9096, true)).isEqualTo("[::1]:9096");
    assertThat(address("[::1]", 9096, true)).isEqualTo("[::1]:9096");
  }

  @Test
  void browsersThatHaveToLogInDoSoElsewhere() {
    for (int port : new int[] {0, 9098}) {
      ConsoleConfig console = new ConsoleConfig(true, false, port, List.of());
      assertThat(Web.consoleAddress(new HttpConfig("127.0.0.1", 9096, console), true, "a"))
          .isEqualTo(port == 0 ? "" : "127.0.0.1:9098");
    }
  }

  @Test
  void noAddressIsAdvertisedWithoutAConsole() {
    assertThat(address("127.0.0.1", 0, true)).isEmpty();
    assertThat(address("127.0.0.1", 9096, false)).isEmpty();
  }
}
