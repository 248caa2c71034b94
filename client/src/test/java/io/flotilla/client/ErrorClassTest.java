package io.flotilla.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.ConsumerHealth.State;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.retry.ErrorCatalogue;
import io.flotilla.retry.ErrorClass;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The producer, both consumers and admin calls treat every reason as its class says. */
class ErrorClassTest extends ConsumerFixture {

  private static ErrorClass classOf(ErrorReason reason) {
    return ErrorClass.of(ErrorCatalogue.spec(reason));
  }

  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {
        "UNRECOGNIZED",
        "ERROR_REASON_UNSPECIFIED",
        "ERROR_REASON_MEMBER_FENCED" // It ends a membership, not the consumer: see
        // GroupConsumerTest.
      })
  void everyPartOfTheClientFollowsTheTable(ErrorReason reason) {
    ErrorClass expected = classOf(reason);
    publish(0, 1);
    Subscriber subscriber = client.subscribe(subscription().partitions(0).build());
    assertThat(subscriber.poll(LONG)).hasSize(1);

    cluster.rejectCalls = reason;
    var described = rejected(() -> client.admin().describeTopic("t"));
    Producer producer = client.producer();
    var published = rejected(() -> producer.publish("t", 1, Event.of("a")).join());
    cluster.node(1).cutStreams();
    List<EventReader> consumers = List.of(subscriber, client.join(member().build()));
    for (EventReader each : consumers) {
      until(() -> each.health().problem().contains("rejected by the test"));
      assertThat(each.health().state())
          .isEqualTo(expected == ErrorClass.PERMANENT ? State.FAILED : State.RETRYING);
      if (expected == ErrorClass.TRANSIENT) {
        assertThat(each.poll(Duration.ZERO)).isEmpty();
      } else {
        assertThatThrownBy(() -> each.poll(LONG)).hasMessage("rejected by the test");
      }
    }

    cluster.rejectCalls = null;
    assertThat(succeeds(described)).isEqualTo(expected == ErrorClass.TRANSIENT);
    // After a node's own fault, a producer asks another node for its session.
    boolean nodeFault =
        reason == ErrorReason.ERROR_REASON_INTERNAL
            || reason == ErrorReason.ERROR_REASON_CORRUPT_DATA
            || reason == ErrorReason.ERROR_REASON_BACKUP_DAMAGED; // Its status is DATA_LOSS, too.
    assertThat(succeeds(published)).isEqualTo(expected == ErrorClass.TRANSIENT || nodeFault);
    boolean fenced = reason == ErrorReason.ERROR_REASON_PRODUCER_FENCED;
    (fenced ? client.producer() : producer).publish("t", 0, Event.of("later")).join();
    for (EventReader each : consumers) {
      if (expected == ErrorClass.PERMANENT) {
        assertThatThrownBy(() -> each.poll(LONG)).hasMessage("rejected by the test");
      } else {
        until(() -> each.health().state() == State.WORKING);
        assertThat(each.poll(LONG)).isNotEmpty();
      }
    }
  }

  /** Starts a call, and returns when the node has rejected one more. */
  private CompletableFuture<Void> rejected(Runnable call) {
    int before = cluster.rejectedCalls.get();
    CompletableFuture<Void> result = inThread(call);
    until(() -> cluster.rejectedCalls.get() > before);
    return result;
  }

  private static boolean succeeds(CompletableFuture<Void> call) {
    return call.handle((ok, failure) -> failure == null).join();
  }

  @Test
  void aLostLoginPassesAndALostPositionDoesNot() {
    assertThat(classOf(ErrorReason.ERROR_REASON_TOKEN_UNAVAILABLE)).isEqualTo(ErrorClass.TRANSIENT);
    assertThat(classOf(ErrorReason.ERROR_REASON_UNAUTHENTICATED)).isEqualTo(ErrorClass.TEMPORARY);
    assertThat(classOf(ErrorReason.ERROR_REASON_PERMISSION_DENIED)).isEqualTo(ErrorClass.TEMPORARY);
    assertThat(classOf(ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE))
        .isEqualTo(ErrorClass.PERMANENT);
  }
}
