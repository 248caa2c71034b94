package io.flotilla.cli.publish;

import io.flotilla.cli.output.Json;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectWriteContext;

/**
 * Converts a JSON value to bytes: a string to its text, anything else to compact JSON. Stateless.
 */
public final class JsonBytes {

  private JsonBytes() {}

  /** Consumes the parser's current value; null for a JSON null. */
  static byte @Nullable [] of(JsonParser parser) throws BadLineException {
    return switch (parser.currentToken()) {
      case VALUE_NULL -> null;
      case VALUE_STRING -> utf8(parser.getString());
      default -> compact(parser);
    };
  }

  /** Encodes text as UTF-8. Rejects an unpaired surrogate instead of writing a question mark. */
  static byte[] utf8(String text) throws BadLineException {
    try {
      ByteBuffer bytes = StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(text));
      byte[] copy = new byte[bytes.remaining()];
      bytes.get(copy);
      return copy;
    } catch (CharacterCodingException e) {
      throw new BadLineException("a string holds half of a surrogate pair");
    }
  }

  /** Consumes a value and writes it without whitespace. Numbers keep their original form. */
  public static byte[] compact(JsonParser parser) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (JsonGenerator generator =
        Json.FACTORY.createGenerator(ObjectWriteContext.empty(), bytes)) {
      int depth = 0;
      do {
        JsonToken token = parser.currentToken();
        depth += token.isStructStart() ? 1 : token.isStructEnd() ? -1 : 0;
        if (token.isNumeric()) {
          generator.writeNumber(parser.getString());
        } else {
          generator.copyCurrentEvent(parser);
        }
      } while (depth > 0 && parser.nextToken() != null);
    }
    return bytes.toByteArray();
  }
}
