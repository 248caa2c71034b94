package io.flotilla.client;

import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import java.util.List;

/**
 * Manages users, their tokens and what they may do. Fails with SECURITY_OFF where nobody has to log
 * in. Every call blocks at most for the client's request timeout, and fails with a {@link
 * FlotillaClientException}. Thread-safe.
 */
public interface Access {

  /** Who this client is. */
  Identity whoAmI();

  /**
   * Creates a user.
   *
   * @return its token, which the cluster does not store: nobody can look it up later
   */
  String createUser(String name, List<String> roles, List<AccessRule> rules);

  /** Makes another token for a user, who may have two. */
  String createToken(String user);

  /**
   * Makes a token with which one new node fetches the cluster file, within 30 minutes. For
   * administrators alone. Fails with NO_JOIN_TOKENS where there is none, or nodes only observe.
   */
  String createJoinToken();

  /** Makes a token invalid at once. Refused if the user has no token of this id. */
  void deleteToken(String user, String tokenId);

  /** Locks a user out, or lets it in again. Its streams end within five seconds. */
  void lockUser(String user, boolean locked);

  /** Gives a user roles, and takes others away. */
  void changeRoles(String user, List<String> add, List<String> remove);

  /**
   * Changes what a user may do.
   *
   * @param who a user, {@code role:NAME}, or {@code *} for everybody
   */
  void changeRules(String who, List<AccessRule> add, List<AccessRule> remove);

  /**
   * Changes the limits that are set in {@code change}; 0 removes one. Holds for open streams, too.
   *
   * @param who a user; {@code role:NAME} or {@code *}: each user of the role, or each user
   */
  void changeQuota(String who, Quota change);

  /** Deletes a user with its tokens and rules. */
  void deleteUser(String user);

  /** All users, and roles with rules or a quota, by name. */
  List<UserDescription> listUsers();

  /**
   * Whether a user may do something.
   *
   * @param name of the resource; empty for the cluster
   */
  AccessCheck check(String user, Operation operation, Resource resource, String name);

  /** How each node is secured, and what it would refuse; by node id. */
  List<SecurityDescription> describeSecurity();
}
