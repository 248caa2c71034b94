package io.flotilla.node.kafka.call;

import com.google.common.base.Ascii;
import io.flotilla.kafka.wire.errors.ApiException;
import io.flotilla.kafka.wire.protocol.Errors;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.model.FlotillaException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Serves the items of an administrative request, such as its topics. Each fails alone, with a
 * message. A few are in progress at a time, and the results keep their order. Stateless.
 */
public final class Items {
  /** Below a user's share of the changes of topics that the metadata leader takes. */
  public static final int AT_ONCE = 64;

  /** The estimated heap of an item's futures and of its result. */
  private static final long ITEM_BYTES = 1_024;

  private static final int MESSAGE_CHARS_MAX = 600;

  /** An INVALID_ARGUMENT of the broker begins with the name of the invalid field. */
  private static final Map<String, Errors> INVALID =
      Map.of(
          "topic name ", Errors.INVALID_TOPIC_EXCEPTION,
          "partition ", Errors.UNKNOWN_TOPIC_OR_PARTITION,
          "partitions ", Errors.INVALID_PARTITIONS,
          "replication_factor ", Errors.INVALID_REPLICATION_FACTOR,
          "before_offset ", Errors.OFFSET_OUT_OF_RANGE,
          "kafka_settings ", Errors.INVALID_CONFIG);

  /**
   * What became of an item.
   *
   * @param value null if it failed
   * @param message null if it succeeded
   */
  public record Outcome<Q, A>(Q item, @Nullable A value, Errors error, @Nullable String message) {
    public short code() {
      return error.code();
    }
  }

  private Items() {}

  /**
   * Serves each item. Completes on a call thread.
   *
   * @param work runs on a call thread; fails with a FlotillaException or one of Kafka's exceptions
   */
  public static <Q, A> CompletableFuture<List<Outcome<Q, A>>> each(
      Call call, Collection<Q> items, int atOnce, Function<Q, CompletableFuture<A>> work) {
    call.reserve(items.size() * ITEM_BYTES);
    List<CompletableFuture<Outcome<Q, A>>> all = new ArrayList<>();
    for (Q item : items) {
      CompletableFuture<?> turn =
          all.size() < atOnce
              ? CompletableFuture.completedFuture(item)
              : all.get(all.size() - atOnce);
      all.add(
          turn.thenComposeAsync(
                  any -> {
                    if (call.isOver()) {
                      throw Errors.REQUEST_TIMED_OUT.exception("the call has ended");
                    }
                    return work.apply(item);
                  },
                  call)
              .handle(
                  (value, thrown) ->
                      thrown == null
                          ? new Outcome<>(item, value, Errors.NONE, null)
                          : failed(item, thrown)));
    }
    return CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new))
        .thenApplyAsync(done -> all.stream().map(CompletableFuture::join).toList(), call);
  }

  /** Like {@link #each}. Items with the same key get one INVALID_REQUEST together, as in Kafka. */
  public static <Q, A> CompletableFuture<List<Outcome<Q, A>>> eachOnce(
      Call call,
      Collection<Q> items,
      Function<Q, String> key,
      Function<Q, CompletableFuture<A>> work) {
    Map<String, Q> first = new LinkedHashMap<>();
    Set<String> repeated = new HashSet<>();
    for (Q item : items) {
      if (first.putIfAbsent(key.apply(item), item) != null) {
        repeated.add(key.apply(item));
      }
    }
    return each(
        call,
        first.values(),
        AT_ONCE,
        item -> {
          if (repeated.contains(key.apply(item))) {
            throw Errors.INVALID_REQUEST.exception("the request names this more than once");
          }
          return work.apply(item);
        });
  }

  private static <Q, A> Outcome<Q, A> failed(Q item, Throwable thrown) {
    Throwable cause = FlotillaException.unwrap(thrown);
    Throwable why = cause instanceof ApiException ? cause : StatusMapper.rejection(cause);
    String message = Ascii.truncate(String.valueOf(why.getMessage()), MESSAGE_CHARS_MAX, "...");
    return new Outcome<>(item, null, error(why), message);
  }

  /** Kafka's error for the failure of an item. */
  public static Errors error(Throwable thrown) {
    Throwable cause = FlotillaException.unwrap(thrown);
    if (!(cause instanceof FlotillaException why)) {
      return Errors.forException(cause);
    }
    return switch (why.reason()) {
      case ERROR_REASON_INVALID_ARGUMENT ->
          INVALID.entrySet().stream()
              .filter(field -> String.valueOf(why.getMessage()).startsWith(field.getKey()))
              .map(Map.Entry::getValue)
              .findFirst()
              .orElse(Errors.INVALID_REQUEST);
      case ERROR_REASON_TOO_FEW_NODES -> Errors.INVALID_REPLICATION_FACTOR;
      case ERROR_REASON_USER_NOT_FOUND -> Errors.INVALID_REQUEST;
      default -> KafkaErrors.of(why);
    };
  }
}
