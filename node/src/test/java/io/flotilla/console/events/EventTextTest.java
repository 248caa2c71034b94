package io.flotilla.console.events;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** Tests how bytes are displayed in one line. */
class EventTextTest {

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @Test
  void textIsShownAsTextAndCutBetweenCharacters() {
    assertThat(EventText.line(utf8("Chloé\nliked <b>"))).isEqualTo("Chloé liked <b>");
    assertThat(EventText.line(utf8("é".repeat(1_000)))).isEqualTo("é".repeat(200) + "…");
    assertThat(EventText.line(utf8("a" + "😀".repeat(1_000)))).startsWith("a😀").endsWith("😀…");
    assertThat(EventText.line(new byte[0])).isEmpty();
  }

  @Test
  void binaryDataIsShownInHex() {
    assertThat(EventText.line(new byte[] {0, (byte) 0xff, 16})).isEqualTo("0x00ff10");
    byte[] many = new byte[5_000];
    many[0] = (byte) 0xff;
    assertThat(EventText.line(many)).startsWith("0xff0000").endsWith("…").hasSizeLessThan(120);
  }
}
