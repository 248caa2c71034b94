package io.flotilla.console.events;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/** Formats an event's bytes as one line: as text if they are text, otherwise as hex. Stateless. */
final class EventText {

  private static final int CHARS_MAX = 200;
  private static final int HEX_BYTES_MAX = 48;

  private EventText() {}

  static String line(byte[] bytes) {
    // Truncating in the middle of a character must not make the text count as binary.
    byte[] head = bytes.length <= 4 * CHARS_MAX ? bytes : Arrays.copyOf(bytes, 4 * CHARS_MAX);
    String text = decode(head, head.length < bytes.length);
    if (text == null) {
      byte[] few = bytes.length <= HEX_BYTES_MAX ? bytes : Arrays.copyOf(bytes, HEX_BYTES_MAX);
      return "0x" + HexFormat.of().formatHex(few) + (few.length < bytes.length ? "…" : "");
    }
    StringBuilder line = new StringBuilder(Math.min(text.length(), CHARS_MAX) + 1);
    text.codePoints()
        .limit(CHARS_MAX)
        .map(c -> Character.isISOControl(c) ? ' ' : c)
        .forEach(line::appendCodePoint);
    if (text.length() > CHARS_MAX) {
      line.append('…');
    }
    return line.toString();
  }

  private static @Nullable String decode(byte[] bytes, boolean cut) {
    CharBuffer chars = CharBuffer.allocate(bytes.length);
    var result = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes), chars, !cut);
    return result.isError() ? null : chars.flip().toString();
  }
}
