package io.flotilla.node.grpc.access;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.retry.ErrorCatalogue;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the audit log: rejected calls, changes and console logins, each with its user. Writes one
 * JSON object per line to the logger {@code flotilla.audit}. Repeats of a line within ten seconds
 * are written as one more line, with their count. Beyond {@value #LINES_MAX} distinct lines in that
 * time, rejections are only counted. Changes are always written. Thread-safe.
 */
public final class Audit {

  private static final Logger LOG = LoggerFactory.getLogger("flotilla.audit");
  private static final Duration TOGETHER = Duration.ofSeconds(10);
  private static final int LINES_MAX = 1_000;

  /** The most characters of a request in one line. */
  static final int PART_CHARS_MAX = 1_000;

  /** Written in place of further lines once too many distinct lines are tracked. */
  private static final Map<String, Object> OTHERS = Map.of("event", "others");

  private final AtomicLong longRequests = new AtomicLong();
  private final JsonMapper json = new JsonMapper();
  private final Map<Map<String, Object>, AtomicLong> recent = new ConcurrentHashMap<>();

  /**
   * Records a rejected call.
   *
   * @param user empty if unknown
   */
  void refused(String user, String address, String method, FlotillaException refusal) {
    Map<String, Object> line = line("refused", user, address, method);
    line.put("reason", ErrorCatalogue.nameOf(refusal.reason()));
    line.put("message", String.valueOf(refusal.getMessage()));
    write(recent.size() < LINES_MAX ? line : OTHERS);
  }

  /**
   * Records a change, or an attempted change. A long request is split into numbered lines, which
   * share an id.
   *
   * @param what the request, without secrets
   * @param result {@code OK}, or the reason for the failure
   */
  void changed(String user, String address, String method, String what, String result) {
    int parts = Math.max(1, (what.length() + PART_CHARS_MAX - 1) / PART_CHARS_MAX);
    long id = parts > 1 ? longRequests.incrementAndGet() : 0;
    for (int part = 1; part <= parts; part++) {
      Map<String, Object> line = line("change", user, address, method);
      int end = Math.min(what.length(), part * PART_CHARS_MAX);
      line.put("request", what.substring((part - 1) * PART_CHARS_MAX, end));
      line.put("result", result);
      if (parts > 1) {
        line.put("part", part + "/" + parts);
        line.put("id", id);
      }
      if (parts == 1 && recent.size() < LINES_MAX) {
        write(line);
      } else {
        log(line); // Never suppressed, so a flood of rejections cannot hide a change.
      }
    }
  }

  /** Records a login. */
  void loggedIn(String user, String address, String method) {
    log(line("login", user, address, method));
  }

  /** Records an action that a browser asks for. Its changes follow, with the node's address. */
  void consoleAction(String user, String address, String action) {
    write(recent.size() < LINES_MAX ? line("console-action", user, address, action) : OTHERS);
  }

  private static Map<String, Object> line(
      String event, String user, String address, String method) {
    Map<String, Object> line = new LinkedHashMap<>();
    line.put("event", event);
    line.put("user", user);
    line.put("address", address);
    line.put("method", method);
    return line;
  }

  private void write(Map<String, Object> kept) {
    AtomicLong first = new AtomicLong();
    AtomicLong more = recent.putIfAbsent(kept, first);
    if (more != null) {
      more.incrementAndGet();
      return;
    }
    log(kept);
    CompletableFuture.delayedExecutor(TOGETHER.toSeconds(), TimeUnit.SECONDS)
        .execute(
            () -> {
              recent.remove(kept);
              if (first.get() > 0) {
                Map<String, Object> repeated = new LinkedHashMap<>(kept);
                repeated.put("repeated", first.get());
                log(repeated);
              }
            });
  }

  private void log(Map<String, Object> line) {
    try {
      LOG.info("{}", UserTokens.hidden(json.writeValueAsString(line)));
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("cannot write the audit record as JSON", e);
    }
  }
}
