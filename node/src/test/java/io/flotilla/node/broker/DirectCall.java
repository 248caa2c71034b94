package io.flotilla.node.broker;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.flotilla.node.broker.access.Admission;
import io.flotilla.node.broker.access.Arrival;
import io.flotilla.node.broker.access.Credentials;
import io.flotilla.node.broker.request.HeldCall;
import io.flotilla.node.broker.stream.RequestStream;
import io.flotilla.node.broker.stream.ResponseStream;
import io.flotilla.node.budget.Account;
import io.flotilla.node.budget.Pool;
import io.flotilla.node.model.FlotillaException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** One call to a broker, as a listener makes it, but without a socket or gRPC. Thread-safe. */
final class DirectCall extends HeldCall implements ResponseStream<Message>, AutoCloseable {
  static final String HOST = "203.0.113.7";

  final List<Message> responses = new CopyOnWriteArrayList<>();

  /** Completes when the broker closes the stream. */
  final CompletableFuture<Boolean> closed = new CompletableFuture<>();

  /** The work for which the broker keeps the heap charged. */
  final List<CompletableFuture<?>> kept = new CopyOnWriteArrayList<>();

  final Admission admission;

  private final Semaphore requested = new Semaphore(0);
  private volatile Account account;

  /** Throws if the broker does not admit a call with a request of this type. */
  DirectCall(Broker broker, String token, Message request) {
    this(broker, token, request, broker.budget().anonymous("test", HOST, () -> {}));
  }

  private DirectCall(Broker broker, String token, Message request, Account anonymous) {
    super(anonymous.hold(Pool.HEAP));
    Descriptor type = request.getDescriptorForType();
    MethodDescriptor method =
        type.getFile().getServices().stream()
            .flatMap(service -> service.getMethods().stream())
            .filter(each -> each.getInputType().equals(type))
            .findFirst()
            .orElseThrow();
    account = anonymous;
    Credentials credentials = new Credentials(HOST, true, token, false, null, null, null);
    try (anonymous) {
      admission =
          broker.admit(
              new Arrival(method, credentials, false, null, null, this),
              caller -> {
                account = broker.budget().user(caller.name(), () -> {});
                account.permitted();
                heap.moveTo(account);
              });
    }
  }

  /** Parses a request in protobuf's text format. */
  static <Q extends Message> Q parse(Class<Q> type, String text) {
    try {
      return TextFormat.parse(text, type);
    } catch (TextFormat.ParseException e) {
      throw new IllegalArgumentException(text, e);
    }
  }

  /** The result of a future. Throws its FlotillaException. */
  static <A> A await(CompletableFuture<A> result) {
    try {
      return result.copy().orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof FlotillaException rejection ? rejection : e;
    }
  }

  /** Delivers a request of a stream, as soon as the broker asks for one. */
  <Q> void deliver(RequestStream<Q> stream, Q request) {
    assertThat(Uninterruptibles.tryAcquireUninterruptibly(requested, SOON)).isTrue();
    stream.onNext(request);
  }

  @SuppressWarnings("unchecked") // It takes all messages.
  <A> ResponseStream<A> stream() {
    return (ResponseStream<A>) this;
  }

  @Override
  protected Account account() {
    return account;
  }

  @Override
  public void execute(Runnable task) {
    account.execute(task);
  }

  @Override
  public boolean isOver() {
    return ended.isDone();
  }

  @Override
  public void keepUntil(CompletableFuture<?> work) {
    kept.add(work);
    super.keepUntil(work);
  }

  @Override
  public void listen(Runnable ready, Runnable cancelled, Runnable closed) {
    whenEnded(cancelled);
  }

  @Override
  public boolean isReady() {
    return true;
  }

  @Override
  public void send(Message response) {
    responses.add(response);
  }

  @Override
  public void request(int count) {
    requested.release(count);
  }

  @Override
  public Duration connectionAge() {
    return Duration.ZERO;
  }

  @Override
  public void close(@Nullable FlotillaException error) {
    var unused = error == null ? closed.complete(true) : closed.completeExceptionally(error);
  }

  @Override
  public void close() {
    if (ended.complete(null)) {
      disown();
    }
    account.close();
  }
}
