package io.flotilla.console.web;

import com.google.common.io.ByteStreams;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import io.flotilla.client.FlotillaClientException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/** Sends complete HTTP responses, all with the security headers. Stateless. */
public final class Responses {

  /** Far more than any action has. Two bytes of JSON can become objects of a hundred bytes. */
  private static final int TOKENS_MAX = 10_000;

  static final JsonMapper JSON =
      JsonMapper.builder(
              JsonFactory.builder()
                  // The table of names would keep what users choose, until the heap is full.
                  .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
                  .streamReadConstraints(
                      StreamReadConstraints.builder().maxTokenCount(TOKENS_MAX).build())
                  .build())
          .disable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .build();

  private static final int GZIP_FROM_BYTES = 1_400;
  private static final int UNREAD_BYTES_MAX = 64 << 20;
  private static final String POLICY =
      "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

  /** An error: a reason from the error catalogue, if there is one, and a message. */
  public record Problem(@Nullable String reason, String message) {}

  private Responses() {}

  /** Sets the security headers, which every response of the console has. */
  static void guardHeaders(Headers headers) {
    headers.set("Content-Security-Policy", POLICY);
    headers.set("X-Content-Type-Options", "nosniff");
    headers.set("X-Frame-Options", "DENY");
    headers.set("Referrer-Policy", "no-referrer");
    headers.set("Cross-Origin-Resource-Policy", "same-origin");
  }

  /** Encodes a value as JSON. Record components become field names. */
  public static byte[] json(Object value) {
    return JSON.writeValueAsBytes(value);
  }

  public static void send(HttpExchange exchange, Object value) throws IOException {
    send(exchange, 200, value);
  }

  /** Responds that the browser's copy is still current. */
  public static void unchanged(HttpExchange exchange) throws IOException {
    write(exchange, 204, new byte[0]);
  }

  public static void refuse(HttpExchange exchange, Rejection rejection) throws IOException {
    if (rejection.status() == Rejection.UNAUTHORIZED) { // Makes the browser prompt for a login.
      exchange
          .getResponseHeaders()
          .set("WWW-Authenticate", "Basic realm=\"Flotilla\", charset=\"UTF-8\"");
    }
    send(exchange, rejection.status(), problem(rejection));
  }

  /** The body of an error: its message, and the catalogue's reason if the cluster gave one. */
  public static Problem problem(RuntimeException e) {
    var reason = e instanceof FlotillaClientException refused ? refused.reason() : null;
    return new Problem(reason == null ? null : reason.name(), String.valueOf(e.getMessage()));
  }

  public static void send(HttpExchange exchange, int status, Object value) throws IOException {
    Headers headers = exchange.getResponseHeaders();
    headers.set("Content-Type", "application/json");
    headers.set("Cache-Control", "no-store");
    byte[] body = json(value);
    if (body.length >= GZIP_FROM_BYTES && takesGzip(exchange)) {
      headers.set("Content-Encoding", "gzip");
      body = gzip(body);
    }
    write(exchange, status, body);
  }

  /** Sends plain text. */
  public static void text(HttpExchange exchange, int status, String text) throws IOException {
    exchange.getResponseHeaders().set("Content-Type", "text/plain; charset=utf-8");
    write(exchange, status, text.getBytes(StandardCharsets.UTF_8));
  }

  static void write(HttpExchange exchange, int status, byte[] body) throws IOException {
    guardHeaders(exchange.getResponseHeaders());
    takeUnread(exchange.getRequestBody());
    if (exchange.getRequestMethod().equals("HEAD")) {
      exchange.sendResponseHeaders(status, -1);
      return;
    }
    exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
    if (body.length > 0) {
      exchange.getResponseBody().write(body);
    }
  }

  /**
   * Reads and discards the rest of a request. Closing a connection with unread bytes resets it, and
   * the browser may then never receive the response (RFC 9112, 9.6).
   */
  private static void takeUnread(InputStream request) throws IOException {
    ByteStreams.exhaust(ByteStreams.limit(request, UNREAD_BYTES_MAX));
  }

  static boolean takesGzip(HttpExchange exchange) {
    String accepts = exchange.getRequestHeaders().getFirst("Accept-Encoding");
    return accepts != null && accepts.contains("gzip");
  }

  static byte[] gzip(byte[] plain) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(plain.length / 4);
    try (GZIPOutputStream gzip = new GZIPOutputStream(bytes)) {
      gzip.write(plain);
    }
    return bytes.toByteArray();
  }
}
