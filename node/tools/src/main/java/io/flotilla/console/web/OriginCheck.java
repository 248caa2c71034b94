package io.flotilla.console.web;

import com.google.common.base.Utf8;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.net.URI;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/**
 * Protects against DNS rebinding (by {@code Host}) and cross-site request forgery (by {@code
 * Origin}, {@code Sec-Fetch-Site} and the content type). Immutable.
 */
public final class OriginCheck {

  private static final int BODY_BYTES_MAX = 2 << 20;
  private static final Pattern NUMERIC =
      Pattern.compile("\\d{1,3}(\\.\\d{1,3}){3}|\\[[0-9a-f:.%]+]");

  private static final String PROXY =
      "A proxy must pass on the browser's Host header (nginx: proxy_set_header Host $http_host;)";

  private final Set<String> hosts;
  private final boolean actions;

  /**
   * @param hosts this node's allowed host names, in lower case, besides localhost and IP addresses
   * @param actions whether changes are allowed
   */
  public OriginCheck(Set<String> hosts, boolean actions) {
    this.hosts = Set.copyOf(hosts);
    this.actions = actions;
  }

  /** Rejects requests that cannot come from a page of this console. */
  public void check(HttpExchange exchange) {
    Headers headers = exchange.getRequestHeaders();
    String host = headers.getFirst("Host");
    if (!known(host)) {
      throw new Rejection(
          Rejection.MISDIRECTED,
          "this node does not accept the Host header \""
              + host
              + "\": use its IP address, or add the name to http.console.hosts. "
              + PROXY);
    }
    String site = headers.getFirst("Sec-Fetch-Site");
    boolean api = exchange.getRequestURI().getPath().startsWith("/api/");
    if (api && site != null && !site.equals("same-origin") && !site.equals("none")) {
      throw new Rejection(Rejection.FORBIDDEN, "cross-site request refused");
    }
  }

  private boolean known(@Nullable String host) {
    if (host == null) {
      return false;
    }
    String name = host.toLowerCase(Locale.ROOT).replaceFirst(":\\d+$", "");
    // DNS rebinding cannot affect an IP address.
    return name.equals("localhost") || NUMERIC.matcher(name).matches() || hosts.contains(name);
  }

  /** Validates a request for a change, and returns its JSON body. */
  public JsonNode action(HttpExchange exchange) throws IOException {
    if (!actions) {
      throw new Rejection(
          Rejection.FORBIDDEN,
          "this console is read-only: other machines can reach it, and it has no login."
              + " To allow changes, set http.console.actions to true");
    }
    if (!exchange.getRequestMethod().equals("POST")) {
      throw new Rejection(Rejection.BAD_METHOD, "actions must use POST");
    }
    Headers headers = exchange.getRequestHeaders();
    String type = headers.getFirst("Content-Type");
    if (type == null || !type.split(";", 2)[0].strip().equals("application/json")) {
      throw new Rejection(Rejection.BAD_TYPE, "actions must be sent as application/json");
    }
    String origin = headers.getFirst("Origin");
    if (origin != null && !sameHost(origin, headers.getFirst("Host"))) {
      throw new Rejection(
          Rejection.FORBIDDEN,
          "cross-site request refused: the Origin header is %s, but the Host header is %s. %s"
              .formatted(origin, headers.getFirst("Host"), PROXY));
    }
    byte[] body = exchange.getRequestBody().readNBytes(BODY_BYTES_MAX + 1);
    if (body.length > BODY_BYTES_MAX) {
      throw new Rejection(Rejection.TOO_LARGE, "more than " + BODY_BYTES_MAX + " bytes");
    }
    return object(body);
  }

  static JsonNode object(byte[] body) {
    if (!Utf8.isWellFormed(body)) { // The parser would replace such bytes.
      throw Rejection.badRequest("an action must be a JSON object in UTF-8");
    }
    try {
      JsonNode json = Responses.JSON.readTree(body);
      if (json.isObject()) {
        return json;
      }
    } catch (JacksonException e) {
      throw Rejection.badRequest("an action must be a JSON object: " + e.getOriginalMessage());
    }
    throw Rejection.badRequest("an action must be a JSON object");
  }

  private static boolean sameHost(String origin, @Nullable String host) {
    try {
      return host != null && host.equalsIgnoreCase(URI.create(origin).getRawAuthority());
    } catch (IllegalArgumentException e) {
      throw new Rejection(Rejection.FORBIDDEN, "the origin is not a valid URL: " + e.getMessage());
    }
  }
}
