package io.flotilla.console.web;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class ActionBodyTest {
  private static final String BODY = "{\"value\":\"ü\"}";

  @Test
  void theParserKeepsNoNameForTheNextAction() {
    assertThat(firstName()).isEqualTo("value").isNotSameAs(firstName());
  }

  @Test
  void textInAnotherEncodingIsRefusedInsteadOfChanged() {
    assertThatThrownBy(() -> OriginCheck.object(BODY.getBytes(ISO_8859_1)))
        .hasMessageContaining("UTF-8");
  }

  private static String firstName() {
    return OriginCheck.object(BODY.getBytes(UTF_8)).propertyNames().iterator().next();
  }
}
