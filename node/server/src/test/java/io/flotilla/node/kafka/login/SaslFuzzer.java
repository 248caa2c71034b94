package io.flotilla.node.kafka.login;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** A target of FuzzTest. A SASL message is parsed or refused, and nothing else is thrown. */
public final class SaslFuzzer {
  private SaslFuzzer() {}

  public static List<byte[]> seeds() {
    return Stream.of(
            "\0anna\0token",
            "n,a=anna,\1host=a\1auth=Bearer ey.e30\1\1",
            "n,,n=anna,r=abc,x=y",
            "c=biws,r=abc,p=AAAA")
        .map(message -> message.getBytes(UTF_8))
        .toList();
  }

  public static void fuzzerTestOneInput(byte[] input) {
    List<Function<String, Object>> parsers =
        List.of(
            SaslMessages::plain,
            SaslMessages::bearer,
            SaslMessages::scramFirst,
            SaslMessages::scramFinal);
    for (Function<String, Object> parser : parsers) {
      try {
        assertThat(parser.apply(new String(input, UTF_8))).isNotNull();
      } catch (FlotillaException refused) {
        assertThat(refused.reason()).isEqualTo(ErrorReason.ERROR_REASON_UNAUTHENTICATED);
      }
    }
  }
}
