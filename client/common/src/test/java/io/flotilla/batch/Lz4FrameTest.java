package io.flotilla.batch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.InputStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The valid frames are those of 0.2.0, whose nodes have stored them and whose clients read them.
 */
class Lz4FrameTest {

  @ParameterizedTest
  @CsvSource({
    "plain, 04224d186040820300008061626300000000",
    "an empty block as the end mark, 04224d186040820300008061626300000080",
    "after a skippable frame, 5a2a4d1802000000ffff04224d186040820300008061626300000000",
  })
  void aValidFrameOpens(String name, String frame) throws IOException {
    assertThat(read(frame)).as(name).isEqualTo("abc");
  }

  @ParameterizedTest
  @CsvSource({
    "linked, 04224d184040c00300008061626300000000",
    "bytes follow, 04224d1860408201000080610000008002000080626300000000",
    "cut off, 04224d18604082ffffff7f61626300000000",
    "cut off, 502a4d18ffffffff04224d186040820300008061626300000000",
  })
  void anotherFrameIsRefused(String reason, String frame) {
    assertThatIOException().isThrownBy(() -> read(frame)).withMessageContaining(reason);
  }

  private static String read(String hex) throws IOException {
    try (InputStream in = Lz4Frame.open(ByteString.fromHex(hex), false)) {
      return ByteString.readFrom(in).toStringUtf8();
    }
  }
}
