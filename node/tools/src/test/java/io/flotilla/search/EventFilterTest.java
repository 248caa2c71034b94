package io.flotilla.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.Header;
import io.flotilla.client.ReceivedEvent;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which events match the key, headers and conditions of a search. */
final class EventFilterTest {

  private static final String ORDER =
      "{\"id\":17,\"amount\":99.5,\"paid\":true,\"note\":null,\"customer\":{\"name\":\"Emma\"},"
          + "\"items\":[{\"sku\":\"a-1\"},{\"sku\":\"b/2\"}]}";

  @SuppressWarnings("NullAway") // does not see @Nullable on arrays of a compact constructor
  private static ReceivedEvent event(@Nullable String key, @Nullable String value) {
    return new ReceivedEvent(
        "orders",
        0,
        0,
        Instant.EPOCH,
        Instant.EPOCH,
        key == null ? null : key.getBytes(StandardCharsets.UTF_8),
        value == null ? null : value.getBytes(StandardCharsets.UTF_8),
        List.of(Header.of("trace", "t-1"), Header.of("empty", "")));
  }

  private static boolean holds(String where, @Nullable String value) {
    return new EventFilter(null, List.of(), List.of(Condition.parse(where)))
        .test(event("customer-7", value));
  }

  @Test
  void theParserKeepsNoNameForTheNextEvent() {
    byte[] value = ORDER.getBytes(StandardCharsets.UTF_8);
    String first = EventFilter.JSON.readTree(value).propertyNames().iterator().next();
    String second = EventFilter.JSON.readTree(value).propertyNames().iterator().next();

    assertThat(first).isEqualTo(second).isNotSameAs(second);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        ".id=17 | true",
        ".id=18 | false",
        ".id!=18 | true",
        ".id!=17 | false",
        ".amount>99 | true",
        ".amount>99.5 | false",
        ".amount<100 | true",
        ".amount<1e2 | true",
        ".paid=true | true",
        ".note=null | true",
        ".customer.name=Emma | true",
        ".customer.name~mm | true",
        ".customer~Emma | true",
        ".items[1].sku=b/2 | true",
        ".items[2].sku!=x | false",
        ".missing!=x | false",
        ".customer.name>1 | false",
        "value~\"sku\" | true",
        "key=customer-7 | true",
        "key~customer-8 | false",
        "b/2 | true",
        "\"id\":17 | true",
        "omer-7 | true",
        "t-1 | true",
        "trac | true",
        "t-2 | false",
        "~id=17 | false",
        "~id | true"
      })
  void conditionsMeanWhatTheySay(String where, boolean holds) {
    assertThat(holds(where, ORDER)).isEqualTo(holds);
  }

  @Test
  void aNonJsonValueHasNoFieldsAndATombstoneHasNothing() {
    assertThat(holds(".id=17", "no json {")).isFalse();
    assertThat(holds(".id!=17", "no json {")).isFalse();
    assertThat(holds("value~json", "no json {")).isTrue();
    assertThat(holds("value!=x", null)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"id=17", ".=3", ".a>b", ".a > 3", ".a b=3", "abc==", ""})
  void anInvalidConditionIsRefusedWithTheValidForms(String text) {
    assertThatThrownBy(() -> Condition.parse(text)).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void aTextThatLooksLikeAConditionIsSearchedForBehindATilde() {
    assertThatThrownBy(() -> Condition.parse("a=b")).hasMessageEndingWith("itself: ~a=b");
    assertThat(holds("~a=b", "x?a=b&c=d")).isTrue();
    assertThat(holds("http://x?a=b", "see http://x?a=b")).isTrue();
    assertThat(holds("<b>", "<b>bold</b>")).isTrue();
  }

  @Test
  void conditionsAndNumbersHaveAThousandCharactersAtMost() {
    assertThat(holds("value>1", "7".repeat(1_000))).isTrue();
    assertThat(holds("value>1", "7".repeat(1_001))).isFalse();
    assertThat(holds("[0]".repeat(332) + "=1", "[]")).isFalse();
    assertThatThrownBy(() -> Condition.parse(".a".repeat(30_000) + "=1"))
        .hasMessageContaining("at most 1000");
  }

  @Test
  void keyAndHeadersMustAllMatch() {
    ReceivedEvent event = event("customer-7", ORDER);
    assertThat(filter("trace", "trace: t-1").test(event)).isTrue();
    assertThat(filter("trace:t-2").test(event)).isFalse();
    assertThat(filter("other").test(event)).isFalse();
    assertThat(filter().test(event("x", ORDER))).isFalse();
    assertThat(filter().test(event(null, ORDER))).isFalse();
  }

  @Test
  void textMayFollowTheJsonOfAValue() {
    assertThat(holds(".id=17", "{\"id\":17} took 3 ms")).isTrue();
  }

  @Test
  void aValueMayBeAThousandLevelsDeep() {
    assertThat(holds("[0]~7", "[".repeat(1_000) + 7 + "]".repeat(1_000))).isTrue();
    assertThat(holds("[0]~7", "[".repeat(1_001) + 7 + "]".repeat(1_001))).isFalse();
  }

  private static EventFilter filter(String... headers) {
    return new EventFilter("customer-7", List.of(headers), List.of());
  }

  @ParameterizedTest
  @CsvSource({
    "10.10, =10.10, true",
    "10.10, =10.1, true",
    "10.10, !=10.100, false",
    "10.10, ~.10, true",
    "10, =10.0, true",
    "1e3, =1000, true",
    "12345678.5, =12345678.5, true",
    "0.10000000000000000001, >0.1, true",
    "9007199254740993, =9007199254740992, false",
    "1e400, >1, true",
    "1e99999999999, =1, false",
    "\"007\", =7, false"
  })
  void jsonNumbersAreComparedExactlyByValue(String price, String condition, boolean holds) {
    assertThat(holds(".price" + condition, "{\"price\":" + price + "}")).isEqualTo(holds);
  }
}
