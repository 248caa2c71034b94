package io.flotilla.node.core.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.node.model.FlotillaException;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Names and patterns of topics. */
class TopicPatternTest {

  @ParameterizedTest
  @CsvSource({
    "orders,orders,true",
    "orders,orders2,false",
    "orders*,orders2,true",
    "*,anything,true",
    "*.eu,orders.eu,true",
    "*.eu,orders.eu.old,false",
    "o*r*s,orders,true",
    "o*r*s,order,false",
    "a*b*c,abcbc,true",
    "ab*bc,abc,false",
    "a*b*bc,abc,false",
    "*ab*ba*,aba,false",
    "*ab*ba*,abba,true",
    "*abc,bc,false",
    "**,x,true",
    "orders.v1,ordersxv1,false"
  })
  void matches(String pattern, String name, boolean does) {
    assertThat(TopicPattern.of(pattern).matches(name)).isEqualTo(does);
  }

  @Test
  void aPatternThatCanMatchNothingIsRefused() {
    for (String bad : new String[] {"", "a b", "a/b", "x".repeat(250)}) {
      assertThatThrownBy(() -> TopicPattern.of(bad)).isInstanceOf(FlotillaException.class);
    }
  }

  @Test
  void aPatternAgreesWithItsRegularExpression() {
    Random random = new Random(1);
    for (int i = 0; i < 20_000; i++) {
      String pattern = word(random, "aab*");
      String name = word(random, "aab");
      assertThat(TopicPattern.of(pattern).matches(name))
          .as("%s against %s", pattern, name)
          .isEqualTo(name.matches(pattern.replace("*", ".*")));
    }
  }

  private static String word(Random random, String letters) {
    int[] chosen =
        random.ints(1L + random.nextInt(10), 0, letters.length()).map(letters::charAt).toArray();
    return new String(chosen, 0, chosen.length);
  }
}
