package io.flotilla.node.core.metadata;

import io.flotilla.proto.state.v1.AccessState;
import io.flotilla.proto.state.v1.AccessToken;
import io.flotilla.proto.types.v1.AccessRule;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Users and their rules at one revision of the metadata. Immutable, for any thread.
 *
 * @param rows by name: users, {@code role:NAME}, and {@code *} for everybody
 * @param owners who has a token, by its id
 */
public record AccessImage(SortedMap<String, AccessState> rows, Map<String, String> owners) {

  /** May do everything, whatever rules say. */
  public static final String ADMIN = "admin";

  /** May describe everything, unless a rule denies it. */
  public static final String VIEWER = "viewer";

  /** The rules of this row hold for all users. */
  public static final String EVERYBODY = "*";

  static final String ROLE = "role:";

  private static final Pattern EXTERNAL =
      Pattern.compile("(oidc|k8s|cert):[^\\x00-\\x1f\\x7f-\\x9f]{1,255}");

  private static final String ANY = "*";

  /** Who may do these may describe, too, as with Kafka (StandardAuthorizerData). */
  private static final Set<Operation> DESCRIBING =
      Set.of(
          Operation.OPERATION_READ,
          Operation.OPERATION_WRITE,
          Operation.OPERATION_DELETE,
          Operation.OPERATION_ALTER,
          Operation.OPERATION_CONFIGURE);

  public static final AccessImage EMPTY = new AccessImage(Collections.emptySortedMap(), Map.of());

  /**
   * Whether something is allowed.
   *
   * @param who whose rule decides; empty when none does
   * @param rule that rule; null when none does
   */
  public record Decision(boolean allowed, String who, @Nullable AccessRule rule) {}

  static AccessImage of(SortedMap<String, AccessState> rows) {
    if (rows.isEmpty()) {
      return EMPTY;
    }
    Map<String, String> owners = new HashMap<>();
    rows.values()
        .forEach(row -> row.getTokensList().forEach(t -> owners.put(t.getId(), row.getWho())));
    return new AccessImage(Collections.unmodifiableSortedMap(rows), owners);
  }

  /** The image with another row, or without one. */
  AccessImage with(String who, @Nullable AccessState row) {
    SortedMap<String, AccessState> next = new TreeMap<>(rows);
    if (row == null) {
      next.remove(who);
    } else {
      next.put(who, row);
    }
    return of(next);
  }

  int rules() {
    return rows.values().stream().mapToInt(AccessState::getRulesCount).sum();
  }

  /** The user that has this token, and is not locked out; null: nobody. */
  public @Nullable AccessState bearer(String tokenId) {
    AccessState row = rows.get(owners.getOrDefault(tokenId, ""));
    return row == null || row.getLocked() ? null : row;
  }

  /** What a token's bearer has to prove to know. */
  public static @Nullable AccessToken token(AccessState row, String tokenId) {
    return row.getTokensList().stream()
        .filter(token -> token.getId().equals(tokenId))
        .findFirst()
        .orElse(null);
  }

  /** Whether this is the name of a user or role for which others vouch. It needs no row. */
  public static boolean isExternal(String name) {
    return EXTERNAL.matcher(name).matches();
  }

  /** Whether a user was locked out. */
  public boolean isLocked(String user) {
    return rows.getOrDefault(user, AccessState.getDefaultInstance()).getLocked();
  }

  /**
   * All that decides what a user may do: its own row, and those of its roles and of everybody.
   *
   * @param roles that came with the proof of an external user
   */
  public List<AccessState> rights(String user, List<String> roles) {
    AccessState own = rows.get(user);
    if (isExternal(user)) {
      own =
          (own == null ? AccessState.newBuilder().setWho(user) : own.toBuilder())
              .addAllRoles(roles)
              .build();
    }
    if (own == null) {
      return List.of();
    }
    List<AccessState> rights = new ArrayList<>(List.of(own));
    for (String role : own.getRolesList()) {
      add(ROLE + role, rights);
    }
    add(EVERYBODY, rights);
    return rights;
  }

  private void add(String who, List<AccessState> rights) {
    AccessState row = rows.get(who);
    if (row != null) {
      rights.add(row);
    }
  }

  /**
   * Whether a user may do something; a rule that denies wins.
   *
   * @param name of the resource, or a pattern with *, which stands for all that it can match
   */
  public static Decision decide(
      List<AccessState> rights, Operation operation, Resource resource, String name) {

    if (rights.isEmpty()) {
      return new Decision(false, "", null);
    }
    List<String> roles = rights.get(0).getRolesList();
    if (roles.contains(ADMIN)) {
      return new Decision(true, ROLE + ADMIN, null);
    }
    Decision allowed =
        operation == Operation.OPERATION_DESCRIBE && roles.contains(VIEWER)
            ? new Decision(true, ROLE + VIEWER, null)
            : new Decision(false, "", null);
    for (AccessState row : rights) {
      for (AccessRule rule : row.getRulesList()) {
        if (rule.getDeny() && denies(rule, operation, resource, name)) {
          return new Decision(false, row.getWho(), rule);
        }
        if (!allowed.allowed() && !rule.getDeny() && allows(rule, operation, resource, name)) {
          allowed = new Decision(true, row.getWho(), rule);
        }
      }
    }
    return allowed;
  }

  private static boolean allows(
      AccessRule rule, Operation operation, Resource resource, String name) {
    boolean does =
        isOf(rule, operation)
            || (operation == Operation.OPERATION_DESCRIBE
                && DESCRIBING.contains(rule.getOperation()));
    // Who may create in the cluster may create any topic.
    boolean everywhere =
        operation == Operation.OPERATION_CREATE && rule.getResource() == Resource.RESOURCE_CLUSTER;
    return does && (everywhere || (rule.getResource() == resource && covers(rule.getName(), name)));
  }

  private static boolean denies(
      AccessRule rule, Operation operation, Resource resource, String name) {
    return isOf(rule, operation) && rule.getResource() == resource && touches(rule.getName(), name);
  }

  private static boolean isOf(AccessRule rule, Operation operation) {
    return rule.getOperation() == operation || rule.getOperation() == Operation.OPERATION_ALL;
  }

  /** The rule is about all that the name stands for. */
  private static boolean covers(String rule, String name) {
    return rule.endsWith(ANY) ? fixed(name).startsWith(fixed(rule)) : rule.equals(name);
  }

  /** The rule is about some of what the name stands for. */
  private static boolean touches(String rule, String name) {
    return name.contains(ANY)
        ? fixed(rule).startsWith(fixed(name)) || covers(rule, name)
        : covers(rule, name);
  }

  /** What stands before the first *. */
  private static String fixed(String name) {
    int star = name.indexOf('*');
    return star < 0 ? name : name.substring(0, star);
  }
}
