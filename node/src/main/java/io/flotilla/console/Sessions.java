package io.flotilla.console;

import com.sun.net.httpserver.HttpExchange;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.Identity;
import io.flotilla.console.events.Events;
import io.flotilla.console.monitor.ClusterMonitor;
import io.flotilla.console.page.Actions;
import io.flotilla.console.web.Refusal;
import io.flotilla.proto.types.v1.ErrorReason;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The users of a console whose cluster wants to know its callers. Browsers send a name and a token
 * with each request (RFC 7617); what they ask for is done by a client that is that user. A token is
 * checked again every {@value #CHECK_SECONDS} seconds. Thread-safe.
 */
final class Sessions implements AutoCloseable {

  static final int CHECK_SECONDS = 5;

  /** Clients with connections of their own; the one that was not used for longest goes. */
  private static final int OPEN_MAX = 20;

  /** Logins that are checked at once: each makes a client. */
  private static final int BEGINNING_MAX = 2;

  private static final String BASIC = "Basic ";

  /** These may see all topics and groups, as every page shows them. */
  private static final Set<String> SEEING = Set.of("admin", "viewer");

  /** What one user does. */
  static final class Session {
    final Events events;
    final Actions actions;
    private final Supplier<FlotillaClient> client;
    private @Nullable Identity user; // guarded by this
    private long checkedNanos; // guarded by this

    Session(Supplier<FlotillaClient> client, ClusterMonitor monitor) {
      this.client = client;
      this.events = new Events(client);
      this.actions = new Actions(client, monitor);
    }

    /** Refuses a name that does not belong to the token, and who may not see everything. */
    private synchronized void check(String name) { // guards user and checkedNanos
      long now = System.nanoTime();
      Identity known = user;
      if (known == null || now - checkedNanos > TimeUnit.SECONDS.toNanos(CHECK_SECONDS)) {
        known = client.get().access().whoAmI();
        user = known;
        checkedNanos = now;
      }
      if (!known.name().equals(name)) {
        throw new Refusal(Refusal.UNAUTHORIZED, "this token belongs to another user");
      }
      if (known.roles().stream().noneMatch(SEEING::contains)) {
        throw new Refusal(
            Refusal.FORBIDDEN,
            "the console is for users with the role viewer or admin; "
                + name
                + " has neither. An administrator creates one: flotilla user create NAME --role"
                + " viewer");
      }
    }
  }

  private final Function<String, FlotillaClient> clients;
  private final ClusterMonitor monitor;
  private final Semaphore beginning = new Semaphore(BEGINNING_MAX);
  private final Map<String, Session> open = new LinkedHashMap<>(16, 0.75f, true); // by this

  /**
   * @param clients connects with a token
   */
  Sessions(Function<String, FlotillaClient> clients, ClusterMonitor monitor) {
    this.clients = clients;
    this.monitor = monitor;
  }

  /** The session of whoever asks; refuses until a browser has asked for name and token. */
  Session of(HttpExchange exchange) {
    String[] login = login(exchange.getRequestHeaders().getFirst("Authorization"));
    if (login == null) {
      throw new Refusal(
          Refusal.UNAUTHORIZED, "log in with the name of a user, and its token as the password");
    }
    Session known = known(login[1]);
    try {
      if (known == null) {
        return begin(login[0], login[1]);
      }
      known.check(login[0]);
      return known;
    } catch (FlotillaClientException e) {
      if (e.reason() == ErrorReason.ERROR_REASON_UNAUTHENTICATED) {
        end(login[1]);
        throw new Refusal(Refusal.UNAUTHORIZED, "this token is not valid");
      }
      throw e;
    }
  }

  /** Whoever is not known yet takes no thread and no place from those who are. */
  private Session begin(String name, String token) {
    if (!beginning.tryAcquire()) {
      throw new Refusal(Refusal.BUSY, "others log in at this moment: try again");
    }
    try {
      FlotillaClient client = clients.apply(token);
      Session made = new Session(() -> client, monitor);
      boolean kept = false;
      try {
        made.check(name);
        Session first = keep(token, made);
        kept = first.equals(made);
        return first;
      } finally {
        if (!kept) {
          client.close();
        }
      }
    } finally {
      beginning.release();
    }
  }

  /** Name and token; null: there are none. */
  private static String @Nullable [] login(@Nullable String header) {
    if (header == null || !header.startsWith(BASIC)) {
      return null;
    }
    try {
      byte[] decoded = Base64.getDecoder().decode(header.substring(BASIC.length()).strip());
      String both = new String(decoded, StandardCharsets.UTF_8);
      int colon = both.lastIndexOf(':'); // Names such as oidc:anna have one, tokens do not.
      String token = both.substring(colon + 1);
      return colon < 0 || token.isBlank() ? null : new String[] {both.substring(0, colon), token};
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  private synchronized @Nullable Session known(String token) { // guards open
    return open.get(token);
  }

  /** Answers the one that was first, if a browser has begun two at once. */
  private Session keep(String token, Session made) {
    String oldest = null;
    synchronized (this) { // guards open
      Session first = open.putIfAbsent(token, made);
      if (first != null) {
        return first;
      }
      if (open.size() > OPEN_MAX) {
        oldest = open.keySet().iterator().next();
      }
    }
    if (oldest != null) {
      end(oldest);
    }
    return made;
  }

  private void end(String token) {
    Session gone;
    synchronized (this) { // guards open
      gone = open.remove(token);
    }
    if (gone != null) {
      gone.client.get().close();
    }
  }

  @Override
  public synchronized void close() { // guards open
    open.values().forEach(session -> session.client.get().close());
    open.clear();
  }
}
