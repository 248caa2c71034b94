package io.flotilla.node.broker.work;

import io.flotilla.node.broker.group.JoinChecks;
import io.flotilla.node.broker.request.FieldChecks;
import io.flotilla.node.core.group.TopicPattern;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.TopicName;
import io.flotilla.node.queue.AckId;
import io.flotilla.proto.internal.v1.Answer;
import io.flotilla.proto.internal.v1.AnswerKind;
import io.flotilla.proto.internal.v1.RetryPolicy;
import io.flotilla.proto.types.v1.Position;
import io.flotilla.proto.types.v1.StartFrom;
import io.flotilla.proto.v1.JoinGroup;
import io.flotilla.proto.v1.JoinWork;
import io.flotilla.proto.v1.Nack;

/** Validates and interprets the requests of workers. Stateless. */
final class WorkChecks {
  /** The most ack ids in one request. */
  static final int IDS_MAX = 10_000;

  private static final int CONCURRENCY_MAX = 5_000;
  private static final int LEASE_MS_MIN = 100;
  private static final int LEASE_MS_MAX = 86_400_000;
  private static final int LEASE_MS_DEFAULT = 600_000;
  private static final int ATTEMPTS_MAX = 1_000_000;
  private static final int ATTEMPTS_DEFAULT = 10;
  private static final int BACKOFF_MS_MAX = 604_800_000;
  private static final int MIN_BACKOFF_MS_DEFAULT = 1_000;
  private static final int MAX_BACKOFF_MS_DEFAULT = 300_000;
  private static final int REASON_CHARS_MAX = 200;

  private WorkChecks() {}

  /** The part of a join that workers have in common with consumers. */
  static JoinGroup asMember(JoinWork join) {
    Position earliest = Position.newBuilder().setKind(StartFrom.START_FROM_EARLIEST).build();
    return JoinGroup.newBuilder()
        .setGroup(join.getGroup())
        .addAllTopics(join.getTopicsList())
        .setStart(join.hasStart() ? join.getStart() : earliest)
        .setClientId(join.getClientId())
        .setSessionTimeoutMs(join.getSessionTimeoutMs())
        .setSessionToken(join.getSessionToken())
        .build();
  }

  static void join(JoinWork join) {
    JoinChecks.join(asMember(join));
    FieldChecks.zeroTo("concurrency", join.getConcurrency(), CONCURRENCY_MAX);
    FieldChecks.zeroTo("lease_ms", join.getLeaseMs(), LEASE_MS_MAX);
    FieldChecks.zeroTo("max_attempts", join.getMaxAttempts(), ATTEMPTS_MAX);
    FieldChecks.zeroTo("min_backoff_ms", join.getMinBackoffMs(), BACKOFF_MS_MAX);
    FieldChecks.zeroTo("max_backoff_ms", join.getMaxBackoffMs(), BACKOFF_MS_MAX);
    FieldChecks.zeroTo("the number of in_progress", join.getInProgressCount(), IDS_MAX);
    FieldChecks.notNegative("resume_count", join.getResumeCount());
    RetryPolicy policy = policy(join);
    if (policy.getLeaseMs() < LEASE_MS_MIN) {
      throw FlotillaException.invalid("lease_ms must be 0, or at least " + LEASE_MS_MIN);
    }
    if (policy.getMaxBackoffMs() < policy.getMinBackoffMs()) {
      throw FlotillaException.invalid(
          "max_backoff_ms is %d, less than min_backoff_ms of %d"
              .formatted(policy.getMaxBackoffMs(), policy.getMinBackoffMs()));
    }
    if (!join.getSessionToken().isEmpty() && join.getResumeCount() == 0) {
      throw FlotillaException.invalid(
          "session_token requires resume_count: 1 for the first try, and higher for"
              + " each later one");
    }
    if (!join.getInProgressList().stream().allMatch(id -> AckId.parse(id) != null)) {
      throw FlotillaException.invalid("in_progress has a text that is no ack id");
    }
    if (policy.getHasDeadLetterTopic()) {
      String topic = join.getDeadLetterTopic();
      TopicName.check(topic);
      if (join.getTopicsList().stream().anyMatch(one -> new TopicPattern(one).matches(topic))) {
        throw FlotillaException.invalid(
            "dead_letter_topic \"" + topic + "\" matches topics, so its events would come back");
      }
    }
  }

  static RetryPolicy policy(JoinWork join) {
    int minBackoffMs = or(join.getMinBackoffMs(), MIN_BACKOFF_MS_DEFAULT);
    return RetryPolicy.newBuilder()
        .setLeaseMs(or(join.getLeaseMs(), LEASE_MS_DEFAULT))
        .setMaxAttempts(or(join.getMaxAttempts(), ATTEMPTS_DEFAULT))
        .setMinBackoffMs(minBackoffMs)
        .setMaxBackoffMs(or(join.getMaxBackoffMs(), Math.max(minBackoffMs, MAX_BACKOFF_MS_DEFAULT)))
        .setHasDeadLetterTopic(!join.getDeadLetterTopic().isEmpty())
        .build();
  }

  private static int or(int value, int otherwise) {
    return value == 0 ? otherwise : value;
  }

  static Answer.Builder nack(Nack nack) {
    FieldChecks.zeroTo("backoff_ms", nack.getBackoffMs(), BACKOFF_MS_MAX);
    Answer.Builder answer = nack(nack.getReason()).setNoRetry(nack.getNoRetry());
    return nack.hasBackoffMs() ? answer.setBackoffMs(nack.getBackoffMs()) : answer;
  }

  static Answer.Builder nack(String reason) {
    StringBuilder cut = new StringBuilder();
    reason.codePoints().limit(REASON_CHARS_MAX).forEach(cut::appendCodePoint);
    return answer(AnswerKind.ANSWER_KIND_NACK).setReason(cut.toString());
  }

  static Answer.Builder answer(AnswerKind kind) {
    return Answer.newBuilder().setKind(kind);
  }
}
