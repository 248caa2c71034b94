package io.flotilla.node.grpc.call;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.flotilla.node.broker.request.Caller;
import io.flotilla.node.budget.Account;
import io.flotilla.node.budget.Budget;
import io.flotilla.node.budget.Holding;
import io.flotilla.node.budget.Pool;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.net.ChargedSocket;
import io.flotilla.node.net.SenderHeaders;
import io.flotilla.proto.types.v1.ErrorReason;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The accounts of one connection to the client port. It starts as anonymous. A proxy may send calls
 * of several callers on one connection. Each call is then charged to its own caller, and the
 * transport to the last one that has used a permission. Thread-safe.
 */
final class ClientConnection {

  private static final int CREDENTIALS_MAX = 64;
  private static final String NODES = "nodes";
  private static final String ANYBODY = "anybody";

  /** The open unary calls with a large request. */
  final AtomicInteger largeCalls = new AtomicInteger();

  private final Channel channel;
  private final Budget budget;
  private final Account anonymous;
  private final Holding asNew;
  private final ChargedSocket socket;

  @GuardedBy("this")
  private final Map<String, Account> users = new HashMap<>();

  @GuardedBy("this")
  private final Map<String, Account> unlimited = new HashMap<>();

  /** If shared: who has logged in with which header, by its hash. Only chooses a call's queue. */
  @GuardedBy("this")
  private final Map<Integer, Account> credentials = new HashMap<>();

  private volatile long readyNanos;

  @GuardedBy("this")
  private boolean shared;

  @GuardedBy("this")
  private boolean admitted;

  @GuardedBy("this")
  private boolean closed;

  /**
   * @param loginRequired false if callers without a login are served
   * @param newMax the limit on connections without an admitted call, including this one
   */
  ClientConnection(Channel channel, Budget budget, boolean loginRequired, long newMax) {
    this.channel = channel;
    this.budget = budget;
    this.anonymous = budget.anonymous("grpc", ChargedSocket.address(channel), this::disconnect);
    this.asNew = anonymous.hold(Pool.NEW_CONNECTIONS);
    this.socket = new ChargedSocket(loginRequired ? anonymous : unlimited(ANYBODY), true);
    anonymous.shrinkTo(Pool.NEW_CONNECTIONS, newMax - 1);
    asNew.add(1);
  }

  ChargedSocket socket() {
    return socket;
  }

  Channel channel() {
    return channel;
  }

  /** Called when HTTP/2 has begun. The age of the connection counts from then, as in gRPC. */
  void ready() {
    readyNanos = System.nanoTime();
  }

  Duration age() {
    return Duration.ofNanos(System.nanoTime() - readyNanos);
  }

  private void disconnect() {
    ChargedSocket.disconnect(channel);
  }

  /** The account that pays for a call until its caller is known. */
  synchronized Account expected(MethodDescriptor<?, ?> method, Metadata headers) {
    if (!unlimited.isEmpty() && Parsing.isBetweenNodes(method)) {
      return unlimited(NODES);
    }
    return shared ? credentials.getOrDefault(hash(headers), anonymous) : socket.account();
  }

  /**
   * From now on, no user pays for credentials that it has not shown before. A new connection that
   * only came too early is exempt, so that its user still pays for the handshake.
   */
  synchronized void loginFailed(Status.Code why) {
    if (admitted || why != Status.Code.UNAVAILABLE) {
      shared = unlimited.isEmpty();
    }
  }

  /** Returns the account of a call's caller. Throws if the connection is one too many. */
  synchronized Account loggedIn(Caller caller, MethodDescriptor<?, ?> method, Metadata headers) {

    String group = caller.isNode() ? "forwarded" : ANYBODY;
    Account account =
        caller.standsForMany()
            ? unlimited(Parsing.isBetweenNodes(method) ? NODES : group)
            : users.computeIfAbsent(
                caller.name(), name -> opened(budget.user(name, this::disconnect)));
    if (caller.standsForMany() && headers.containsKey(SenderHeaders.NODE)) {
      account.markFromNode();
    }
    if (!admitted) {
      admit(account);
    }
    shared |= users.size() > 1 && unlimited.isEmpty();
    if (shared) {
      if (credentials.size() >= CREDENTIALS_MAX) {
        credentials.clear();
      }
      credentials.put(hash(headers), account);
    }
    return account;
  }

  @GuardedBy("this")
  private void admit(Account account) {
    if (!account.hold(Pool.CONNECTIONS).tryAdd(1)) {
      var unused = channel.close(); // gRPC sends GOAWAY, and waits for the open calls.
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_CONNECTION_LIMIT,
          "this node has reached its limit of "
              + budget.limit(Pool.CONNECTIONS)
              + " connections (grpc.connections-max)");
    }
    admitted = true;
    asNew.close();
    account.payForLogin(shared ? null : anonymous);
    socket.chargeTo(account);
  }

  /** Records that a call uses a permission. */
  void permitted(Account account) {
    account.permitted();
    if (!socket.account().equals(account)) {
      socket.chargeTo(account);
    }
  }

  @GuardedBy("this")
  private Account unlimited(String name) {
    return unlimited.computeIfAbsent(name, key -> opened(budget.unlimited(name, this::disconnect)));
  }

  /** A call may log in after its connection was closed. */
  @GuardedBy("this")
  private Account opened(Account account) {
    if (closed) {
      account.close();
    }
    return account;
  }

  private static int hash(Metadata headers) {
    return Objects.hashCode(headers.get(SenderHeaders.AUTHORIZATION));
  }

  synchronized void closed() {
    closed = true;
    anonymous.close();
    users.values().forEach(Account::close);
    unlimited.values().forEach(Account::close);
  }
}
