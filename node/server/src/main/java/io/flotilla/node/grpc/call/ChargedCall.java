package io.flotilla.node.grpc.call;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Message;
import io.flotilla.node.broker.request.CallAccount;
import io.flotilla.node.broker.request.Caller;
import io.flotilla.node.broker.request.HeldCall;
import io.flotilla.node.budget.Account;
import io.flotilla.node.budget.Holding;
import io.flotilla.node.budget.Pool;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.net.SenderHeaders;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Charges one call to its caller's {@link Account}: its heap, and the tasks that it executes.
 *
 * <p>The first request is charged until the call ends, because handlers keep it. A later one is
 * charged until the handler asks for more, unless it calls {@link #keepRequest}. Thread-safe.
 */
public final class ChargedCall extends HeldCall {

  private static final Context.Key<ChargedCall> KEY = Context.key("flotilla-charged-call");

  // Estimated heap of an open call, and of one header without its content.
  private static final int CALL_BYTES = 8 << 10;
  private static final int HEADER_BYTES = 64;

  /** gRPC splits binary headers at commas, so a few bytes can become megabytes. */
  private static final int HEADERS_MAX = 1000;

  /** Smaller requests arrive in a few frames, so they are charged only when they are parsed. */
  private static final int LARGE_REQUEST_BYTES = 64 << 10;

  /** By default gRPC rejects a larger request at once, which tells more than THROTTLED. */
  private static final int RESERVED_BYTES_MAX = 16 << 20;

  /** A connection may always have this many large requests, if the heap has room for them. */
  private static final int LARGE_CALLS_FEW = 4;

  private static final Executor AT_NEXT_CHECK =
      CompletableFuture.delayedExecutor(3, TimeUnit.SECONDS, Runnable::run);

  private final ClientConnection connection;
  private final UnparsedFrames unparsed;
  private final AtomicLong handledBytes = new AtomicLong();
  private final AtomicLong announcedBytes = new AtomicLong();
  private volatile Account account;
  private volatile boolean loggedIn;
  private volatile boolean closed;
  private volatile boolean fromNode;

  /** Null before the login, and for the nodes' own calls. */
  private volatile @Nullable Caller caller;

  /** Null for another node's call, whose connection must not pause. Confined to the event loop. */
  LargeMessages.@Nullable Progress arriving;

  // Written on the event loop before the first callback.
  private boolean begun;
  private int remotePort;
  private @Nullable Holding stream;
  private @Nullable FlotillaException rejection;

  // Written on the event loop before the request is parsed.
  private boolean awaitsUnaryRequest;

  private boolean requestRejected;

  // Confined to gRPC's callbacks.
  private long requestBytes;
  private Parsing.@Nullable Summary summary;
  private boolean requestFits = true;
  private boolean firstRequest = true;
  private boolean userAsNode;

  @GuardedBy("this")
  private @Nullable Account callbacksPayer;

  @GuardedBy("this")
  private long callbacksBeganNanos;

  @GuardedBy("this")
  private final List<Runnable> postponed = new ArrayList<>(0);

  ChargedCall(ClientConnection connection) {
    super(connection.socket().account().hold(Pool.HEAP));
    this.connection = connection;
    this.account = connection.socket().account();
    this.unparsed = new UnparsedFrames(connection.socket().buffers());
  }

  /** The call whose handler runs on this thread. */
  public static ChargedCall current() {
    return Objects.requireNonNull(KEY.get(), "this thread serves no call");
  }

  ServerStreamTracer tracer() {
    return new ServerStreamTracer() {
      @Override
      public Context filterContext(Context context) {
        return context.withValue(KEY, ChargedCall.this);
      }

      @Override
      public void inboundMessageRead(int number, long wireBytes, long inflatedBytes) {
        unparsed.complete(wireBytes);
      }

      @Override
      public void streamClosed(Status status) {
        closed = true;
        ended.complete(null); // Before the next call on the connection is admitted.
        if (!begun) { // For example, the method is unknown.
          unparsed.close();
        }
      }
    };
  }

  UnparsedFrames unparsed() {
    return unparsed;
  }

  /**
   * Charges a new call, on the event loop. Returns its executor, or null if it is rejected there.
   */
  public static <Q, A> @Nullable Executor begin(ServerCall<Q, A> call, Metadata headers) {
    if (call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress at) {
      current().remotePort = at.getPort();
    }
    return current().begin(call.getMethodDescriptor(), headers);
  }

  private @Nullable Executor begin(MethodDescriptor<?, ?> method, Metadata headers) {
    begun = true;
    chargeTo(connection.expected(method, headers));
    if (InternalMetadata.headerCount(headers) > HEADERS_MAX) {
      rejection = FlotillaException.invalid("a call may have at most " + HEADERS_MAX + " headers");
      return null;
    }
    long bytes = CALL_BYTES;
    for (byte[] part : InternalMetadata.serialize(headers)) {
      bytes += HEADER_BYTES + part.length;
    }
    stream = method.getType().serverSendsOneMessage() ? null : account.hold(Pool.STREAMS);
    if ((stream != null && !stream.tryAdd(bytes)) || !heap.tryAdd(bytes)) {
      rejection = CallAccount.full();
      return null;
    }
    awaitsUnaryRequest =
        method.getType() == MethodDescriptor.MethodType.UNARY
            && method.getFullMethodName().startsWith("flotilla.v1.");
    arriving = headers.containsKey(SenderHeaders.NODE) ? null : new LargeMessages.Progress();
    return this::executeCallbacks;
  }

  /** True once, for the first DATA frame of a client's unary call. */
  boolean takeFirstFrame() {
    boolean first = awaitsUnaryRequest;
    awaitsUnaryRequest = false;
    return first;
  }

  /**
   * Reserves heap for a large request as soon as its size is known, or rejects it. HTTP/2
   * interleaves the requests of a connection. Hundreds of them would fill the buffers before one is
   * complete, and do so again after each reconnect. A connection's only large request needs no
   * reservation, which might not fit the small limit before its login.
   */
  void announced(long bytes) {
    if (bytes <= LARGE_REQUEST_BYTES || bytes > RESERVED_BYTES_MAX) {
      return;
    }
    int others = connection.largeCalls.get();
    if (others > 0) {
      if ((others >= LARGE_CALLS_FEW && !account.maySendMore()) || !heap.tryAdd(bytes)) {
        requestRejected = true;
        return;
      }
      announcedBytes.set(bytes);
      releaseIfStalled(0);
    }
    connection.largeCalls.incrementAndGet();
    whenEnded(connection.largeCalls::decrementAndGet);
  }

  /**
   * Five bytes can announce megabytes. So the reservation ends unless a thirty-second of the
   * request arrives between two checks. The request then pays only for what was sent.
   */
  private void releaseIfStalled(long receivedBefore) {
    AT_NEXT_CHECK.execute(
        () -> {
          long received = unparsed.receivedBytes();
          if (received - receivedBefore <= announcedBytes.get() / 32) {
            release(announcedBytes.getAndSet(0));
          } else if (announcedBytes.get() > 0) {
            releaseIfStalled(received);
          }
        });
  }

  boolean isRequestRejected() {
    return requestRejected;
  }

  /** Why the call must not start; null if it may. */
  @Nullable FlotillaException rejection() {
    return rejection == null && account.isClosed() ? CallAccount.full() : rejection;
  }

  /** Charges the caller from now on. */
  public void loggedIn(Caller who, MethodDescriptor<?, ?> method, Metadata headers) {
    loggedIn = true;
    fromNode = who.isNode() || (who.standsForMany() && headers.containsKey(SenderHeaders.NODE));
    Account own = connection.loggedIn(who, method, headers);
    if (!own.equals(account)) {
      own.payForLogin(null);
      chargeTo(own);
    }
    boolean internal = Parsing.isBetweenNodes(method);
    userAsNode = internal && !who.standsForMany() && !who.isNode();
    caller = userAsNode || (internal && who.standsForMany()) ? null : who;
  }

  @Override
  public int remotePort() {
    return remotePort;
  }

  @Override
  public boolean isFromNode() {
    return fromNode;
  }

  /** Whether a user calls a method that is for nodes. */
  boolean isUserAsNode() {
    return userAsNode;
  }

  /** Called when a call that needs a login is closed. */
  void checkLogin(Status.Code result) {
    if (!loggedIn) {
      connection.loginFailed(result);
    }
  }

  @Override
  protected Account account() {
    return account;
  }

  private void chargeTo(Account other) {
    if (!other.equals(account)) {
      account = other;
      heap.moveTo(other);
      if (stream != null) {
        stream.moveTo(other);
      }
    }
  }

  @Override
  public void execute(Runnable task) {
    Caller who = caller;
    if (who != null && who.usesPermission()) {
      connection.permitted(account);
    }
    account.execute(task);
  }

  /** gRPC runs a call's callbacks in one task, for as long as new ones arrive. */
  private void executeCallbacks(Runnable callbacks) {
    execute(
        () -> {
          synchronized (this) {
            callbacksPayer = account;
            callbacksBeganNanos = System.nanoTime();
          }
          try {
            callbacks.run();
          } finally {
            synchronized (this) {
              callbacksPayer = null;
              postponed.forEach(Runnable::run);
              postponed.clear();
            }
          }
        });
  }

  /** Asks for more requests. Waits for the end of a task that is too long, or has another payer. */
  synchronized void request(Runnable ask) {
    release(handledBytes.getAndSet(0));
    if (callbacksPayer == null
        || (callbacksPayer.equals(account)
            && System.nanoTime() - callbacksBeganNanos < TURN_NANOS)) {
      ask.run();
    } else {
      postponed.add(ask);
    }
  }

  /** Known before gRPC's last callback gets its turn. */
  @Override
  public boolean isOver() {
    return closed || isDisconnected();
  }

  Duration connectionAge() {
    return connection.age();
  }

  /** Like {@link #reserve}, for the request that is being parsed. */
  void reserveForRequest(long bytes) {
    if (requestRejected) {
      throw CallAccount.full();
    }
    long reserved = Math.min(bytes, announcedBytes.getAndUpdate(left -> Math.max(0, left - bytes)));
    reserve(bytes - reserved);

    requestBytes += bytes;
  }

  /** Delivers the summary of a later request that has no room. See {@link #requestFits}. */
  public void letHandlerReject(Parsing.Summary parser) {
    summary = parser;
  }

  /** Reads the summary of a request that has no room. Throws if the handler takes none. */
  Message summarize(InputStream request) throws IOException {
    if (summary == null || firstRequest) {
      throw CallAccount.full();
    }
    Message parsed = summary.parse(CodedInputStream.newInstance(request));
    release(keepRequest());
    requestBytes = 2L * parsed.getSerializedSize();
    add(requestBytes);
    requestFits = false;
    return parsed;
  }

  /** If false, only a summary is being delivered, and the handler must reject the request. */
  boolean requestFits() {
    return requestFits;
  }

  /** Returns the heap of the request that is being delivered. The handler must release it. */
  long keepRequest() {
    long bytes = requestBytes;
    requestBytes = 0;
    return bytes;
  }

  /** Called after the handler has received a request. */
  void delivered() {
    long bytes = keepRequest();
    handledBytes.addAndGet(firstRequest ? 0 : bytes);
    firstRequest = false;
    requestFits = true;
  }

  /** Called once, after gRPC's last callback. */
  void ended() {
    unparsed.close();
    if (stream != null) {
      stream.close();
    }
    disown();
  }
}
