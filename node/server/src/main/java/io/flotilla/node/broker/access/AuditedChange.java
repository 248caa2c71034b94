package io.flotilla.node.broker.access;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import io.flotilla.proto.v1.AlterUserRequest;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.CreateTopicsResponse;
import io.flotilla.proto.v1.DeleteTopicsRequest;
import io.flotilla.proto.v1.DeleteTopicsResponse;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes a call that changes something to the audit log, with its request and result. A batch has
 * lines for each topic, with that topic's result. The request is logged in full, since even a call
 * that fails may have made its change. Only an invalid request is cut short. Writes nothing unless
 * it has received a request. Thread-safe.
 */
final class AuditedChange {

  private static final String OK = "OK";

  /** Enough for the largest valid request, which has 10,000 rules. */
  private static final int REQUEST_CHARS_MAX = 3_000_000;

  private final Audit audit;
  private final RequestContext context;
  private final String method;

  /** The text of the request, or of each topic in a batch. Empty until the request arrives. */
  private volatile List<String> requests = List.of();

  AuditedChange(Audit audit, RequestContext context, String method) {
    this.audit = audit;
    this.context = context;
    this.method = method;
  }

  /**
   * Keeps the request for the log. Rejects one that is too long to be logged in full, or that
   * exceeds the user's budget.
   */
  void received(Message request) {
    // A caller that may create users could get any number of budgets, so it has none.
    boolean budgeted =
        !context.caller().may(Operation.OPERATION_ALTER, Resource.RESOURCE_CLUSTER, "");
    List<String> texts = new ArrayList<>();
    BoundedText text = new BoundedText(budgeted ? Audit.CHANGE_CHARS_MAX : REQUEST_CHARS_MAX);
    try {
      for (Message part : parts(request)) {
        TextFormat.printer().emittingSingleLine(true).print(part, text);
        // Tokens are hidden before lines are split, because a split token would not be recognised.
        texts.add(UserTokens.hidden(text.take()));
      }
    } catch (IOException e) {
      throw new UncheckedIOException("a request cannot be printed", e);
    }
    if (budgeted) {
      audit.reserve(context.caller().name(), text.chars + (long) texts.size() * Audit.LINE_CHARS);
    }
    requests = texts;
  }

  /** Collects texts, and rejects the request as soon as they are too long together. */
  private static final class BoundedText extends StringWriter {
    private final int max;
    private long chars;

    BoundedText(int max) {
      this.max = max;
    }

    @Override
    public StringWriter append(CharSequence more) {
      chars += more.length();
      if (chars > max) {
        throw FlotillaException.invalid(
            "the request is too long for the audit log, which takes "
                + max
                + " characters; split it into several calls");
      }
      return super.append(more);
    }

    String take() {
      String text = toString().strip();
      getBuffer().setLength(0);
      return text;
    }
  }

  void succeeded(@Nullable Message response) {
    List<String> texts = requests;
    for (int i = 0; i < texts.size(); i++) {
      audit.changed(context, method, texts.get(i), result(response, i));
    }
  }

  /** Returns the error. */
  FlotillaException failed(FlotillaException why) {
    List<String> texts = requests;
    if (why.reason() == ErrorReason.ERROR_REASON_INVALID_ARGUMENT && !texts.isEmpty()) {
      String first = texts.get(0);
      texts = List.of(first.substring(0, Math.min(first.length(), Audit.PART_CHARS_MAX)));
    }
    texts.forEach(text -> audit.changed(context, method, text, String.valueOf(why.getMessage())));
    return why;
  }

  /** The result of one part of a call that succeeded. */
  private static String result(@Nullable Message reply, int part) {
    return switch (reply) {
      case CreateTopicsResponse batch when batch.getTopics(part).hasFailure() ->
          batch.getTopics(part).getFailure().getMessage();
      case DeleteTopicsResponse batch when batch.getTopics(part).hasFailure() ->
          batch.getTopics(part).getFailure().getMessage();
      case null, default -> OK;
    };
  }

  private static List<? extends Message> parts(Message request) {
    return switch (request) {
      case AlterUserRequest change -> List.of(Passwords.withoutSecrets(change));
      case CreateTopicsRequest batch -> batch.getTopicsList();
      case DeleteTopicsRequest batch -> batch.getTopicsList();
      default -> List.of(request);
    };
  }
}
