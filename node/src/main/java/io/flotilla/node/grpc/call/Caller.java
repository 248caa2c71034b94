package io.flotilla.node.grpc.call;

import io.flotilla.node.core.metadata.AccessImage;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Time;
import io.flotilla.node.model.TopicName;
import io.flotilla.node.security.AuthenticatedUser;
import io.flotilla.node.security.Observations;
import io.flotilla.proto.state.v1.AccessState;
import io.flotilla.proto.types.v1.AccessRule;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Who made a call, and what they may do. Remembers what was allowed, so that a stream looks at each
 * rule once, until users or rules change. Thread-safe.
 */
public final class Caller {

  /** What is known before the first look. Comes first: the callers below need it. */
  private static final AccessImage NOTHING =
      new AccessImage(Collections.emptySortedMap(), Map.of());

  /** Whoever calls where {@code security.mode} is none. */
  public static final Caller ANYBODY = new Caller("anybody", Kind.ADMINISTRATOR);

  /** Another node: it has checked what it forwards. */
  public static final Caller NODE = new Caller("node", Kind.NODE);

  /** On one stream. Who uses more is checked anew each time, and has to open it anew in time. */
  private static final int REMEMBERED_MAX = 10_000;

  /** How long a call may go on after its token has ended: a stream has to end in order. */
  static final Duration ENDED_GRACE = Duration.ofSeconds(10);

  private static final int TOLERATED_MAX = 100;

  private enum Kind {
    USER,
    ANONYMOUS,
    ADMINISTRATOR,
    NODE
  }

  /** Something that was asked for. */
  private record Need(Operation operation, Resource resource, String name) {}

  /**
   * What is known by one image.
   *
   * @param valid the token still is
   * @param allowed what was asked for and is allowed; for many threads
   * @param lost something was allowed before, and is not any more
   */
  private record Known(AccessImage at, boolean valid, Set<Need> allowed, boolean lost) {}

  private final String name;
  private final Kind kind;
  private final AuthenticatedUser proof;
  private final boolean enforced;
  private final Supplier<AccessImage> access;
  private final Consumer<FlotillaException> refused;
  private final Time time;

  /** Would have been refused, where the node only observes. */
  private final Map<Need, FlotillaException> tolerated = new ConcurrentHashMap<>();

  private volatile Known known;

  private Caller(String name, Kind kind) {
    this(
        new AuthenticatedUser(name, List.of(), "", null),
        kind,
        true,
        () -> AccessImage.EMPTY,
        refusal -> {},
        Time.SYSTEM);
  }

  private Caller(
      AuthenticatedUser proof,
      Kind kind,
      boolean enforced,
      Supplier<AccessImage> access,
      Consumer<FlotillaException> refused,
      Time time) {
    this.name = proof.name();
    this.kind = kind;
    this.proof = proof;
    this.enforced = enforced;
    this.access = access;
    this.refused = refused;
    this.time = time;
    this.known = new Known(NOTHING, true, ConcurrentHashMap.newKeySet(), false);
  }

  /** Who may do everything, whatever the rules say. */
  public static Caller administrator(String name) {
    return new Caller(name, Kind.ADMINISTRATOR);
  }

  /**
   * A user that has shown a valid token or certificate.
   *
   * @param enforced false: refusals are told, and the caller is served all the same
   * @param refused told of each refusal, for the audit log
   */
  public static Caller user(
      AuthenticatedUser proof,
      boolean enforced,
      Supplier<AccessImage> access,
      Consumer<FlotillaException> refused,
      Time time) {
    return new Caller(proof, Kind.USER, enforced, access, refused, time);
  }

  /** Who is not known, and is served only because the node observes. */
  public static Caller anonymous(
      FlotillaException why, Consumer<FlotillaException> refused, Time time) {
    // Where the node could not find out yet, a stream is opened anew soon.
    Instant until =
        why.reason() == ErrorReason.ERROR_REASON_UNAUTHENTICATED
            ? null
            : Instant.ofEpochMilli(time.unixMs()).plus(ENDED_GRACE);
    Caller caller =
        new Caller(
            new AuthenticatedUser(Observations.ANONYMOUS, List.of(), "", until),
            Kind.ANONYMOUS,
            false,
            () -> AccessImage.EMPTY,
            refused,
            time);
    caller.tolerated.put(
        new Need(Operation.OPERATION_ALL, Resource.RESOURCE_CLUSTER, ""), caller.told(why));
    return caller;
  }

  public boolean isAnonymous() {
    return kind == Kind.ANONYMOUS;
  }

  /** Until its token ends; below zero if it has. The largest long: it does not end by itself. */
  long validMs() {
    Instant until = proof.until();
    return until == null ? Long.MAX_VALUE : until.toEpochMilli() - time.unixMs();
  }

  /** Tells again what would be refused, for a stream that is still open. */
  void tellTolerated() {
    tolerated.forEach(
        (need, why) -> {
          if (isAnonymous() || ask(need) != null) {
            refused.accept(why);
          }
        });
  }

  public String name() {
    return name;
  }

  /** Those that the cluster has given to the user. */
  public List<String> roles() {
    return rights().stream().limit(1).flatMap(own -> own.getRolesList().stream()).toList();
  }

  public boolean isNode() {
    return kind == Kind.NODE;
  }

  /** Refuses with PERMISSION_DENIED what the caller may not do. */
  public void demand(Operation operation, Resource resource, String of) {
    if (kind != Kind.USER) {
      return;
    }
    if (of.length() > TopicName.CHARS_MAX) { // Before it is kept, or told.
      throw FlotillaException.invalid("names have at most " + TopicName.CHARS_MAX + " characters");
    }
    Need need = new Need(operation, resource, of);
    demandValid();
    FlotillaException refusal =
        now().allowed.contains(need) || tolerated.containsKey(need) ? null : ask(need);
    if (refusal != null) {
      refused.accept(refusal);
      if (enforced) {
        throw refusal;
      }
      if (tolerated.size() < TOLERATED_MAX) {
        tolerated.put(need, refusal);
      }
    }
  }

  /** Refuses a user whose token has ended or was deleted since the call began, or who is locked. */
  public void demandValid() {
    boolean ended = validMs() < -ENDED_GRACE.toMillis();
    if (enforced && kind == Kind.USER && (ended || !now().valid)) {
      throw told(invalid());
    }
  }

  private FlotillaException invalid() {
    return AuthenticatedUser.refusal("the token of " + name + " is no longer valid");
  }

  /** Why something is refused; null: it is allowed, which is remembered. */
  private synchronized @Nullable FlotillaException ask(Need need) { // guards known
    Known now = now();
    if (!now.valid) {
      return invalid();
    }
    AccessImage.Decision decision = decide(now.at, need);
    if (!decision.allowed()) {
      return denied(need, decision);
    }
    if (now.allowed.size() < REMEMBERED_MAX) {
      now.allowed.add(need);
    } else {
      known = new Known(now.at, true, now.allowed, true);
    }
    return null;
  }

  private AccessImage.Decision decide(AccessImage image, Need need) {
    return AccessImage.decide(
        image.rights(name, proof.roles()), need.operation, need.resource, need.name);
  }

  private FlotillaException told(FlotillaException refusal) {
    refused.accept(refusal);
    return refusal;
  }

  /** Refuses all but the other nodes of the cluster. Nodes without a certificate are anonymous. */
  public void demandNode() {
    if (kind != Kind.NODE && !equals(ANYBODY) && !isAnonymous()) {
      throw told(
          new FlotillaException(
              ErrorReason.ERROR_REASON_PERMISSION_DENIED, "this service is for nodes alone"));
    }
  }

  /** Refuses all but those whom no rule binds. */
  public void demandAdministrator() {
    boolean role = rights().stream().anyMatch(r -> r.getRolesList().contains(AccessImage.ADMIN));
    demandValid();
    if (isAnonymous() || (kind == Kind.USER && !role)) {
      String why = name + " is no administrator: this takes the role admin, or the cluster file";
      throw told(new FlotillaException(ErrorReason.ERROR_REASON_PERMISSION_DENIED, why));
    }
  }

  /** Whether the caller may do something; nothing is refused, and nobody is told. */
  public boolean may(Operation operation, Resource resource, String of) {
    return kind != Kind.USER
        || !enforced
        || decide(access.get(), new Need(operation, resource, of)).allowed();
  }

  /** The token is still valid, and all that was allowed still is. */
  boolean holds() {
    Known now = now();
    return now.valid && !now.lost;
  }

  /** What decides what the caller may do. Equal as long as nothing of it changes. */
  public List<AccessState> rights() {
    return kind == Kind.USER ? access.get().rights(name, proof.roles()) : List.of();
  }

  @SuppressWarnings("ReferenceEquality") // An image that is shared has not changed.
  private Known now() {
    Known before = known;
    return access.get() == before.at ? before : renewed();
  }

  @SuppressWarnings("ReferenceEquality")
  private synchronized Known renewed() { // guards known
    Known before = known;
    AccessImage image = access.get();
    if (image == before.at) {
      return before;
    }
    AccessState owner = image.bearer(proof.tokenId());
    boolean valid =
        kind != Kind.USER
            || (proof.tokenId().isEmpty()
                ? !image.isLocked(name)
                : owner != null && owner.getWho().equals(name));
    Set<Need> still = ConcurrentHashMap.newKeySet();
    for (Need need : before.allowed) {
      if (valid && decide(image, need).allowed()) {
        still.add(need);
      }
    }
    boolean lost = before.lost || still.size() < before.allowed.size();
    Known now = new Known(image, valid, still, lost);
    known = now;
    return now;
  }

  private FlotillaException denied(Need need, AccessImage.Decision decision) {
    String operation = word(need.operation.name());
    String resource = word(need.resource.name());
    String what = need.name.isEmpty() ? "the " + resource : resource + " \"" + need.name + "\"";
    AccessRule rule = decision.rule();
    String argument = need.name.isEmpty() ? resource : resource + ":" + need.name;
    String why =
        rule == null
            ? "; to allow it: flotilla acl allow "
                + quoted(name)
                + " "
                + operation
                + " "
                + quoted(argument)
            : "; a rule of " + decision.who() + " denies " + text(rule);
    return new FlotillaException(
        ErrorReason.ERROR_REASON_PERMISSION_DENIED,
        name + " may not " + operation + " " + what + why,
        Map.of("user", name, "operation", operation, "resource", resource, "name", need.name),
        null,
        null);
  }

  /** For a shell: callers choose these words, and administrators paste the command. */
  private static String quoted(String word) {
    return word.matches("[\\w.:/@-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }

  /** A rule in the words of the command line. */
  public static String text(AccessRule rule) {
    String resource = word(rule.getResource().name());
    return word(rule.getOperation().name())
        + " "
        + (rule.getName().isEmpty() ? resource : resource + ":" + rule.getName());
  }

  /** {@code OPERATION_READ} is read. */
  private static String word(String constant) {
    return constant.substring(constant.indexOf('_') + 1).toLowerCase(Locale.ROOT);
  }
}
