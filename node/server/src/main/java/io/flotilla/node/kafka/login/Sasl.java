package io.flotilla.node.kafka.login;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.kafka.wire.message.SaslAuthenticateRequestData;
import io.flotilla.kafka.wire.message.SaslAuthenticateResponseData;
import io.flotilla.kafka.wire.message.SaslHandshakeRequestData;
import io.flotilla.kafka.wire.message.SaslHandshakeResponseData;
import io.flotilla.kafka.wire.protocol.ApiKeys;
import io.flotilla.kafka.wire.protocol.Errors;
import io.flotilla.node.broker.access.ConnectionLogins;
import io.flotilla.node.broker.access.Login;
import io.flotilla.node.config.KafkaConfig;
import io.flotilla.node.kafka.call.Api;
import io.flotilla.node.kafka.call.Call;
import io.flotilla.node.kafka.call.Session;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.security.AuthenticatedUser;
import io.flotilla.node.security.Scram;
import io.flotilla.proto.types.v1.ErrorReason;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The APIs SaslHandshake and SaslAuthenticate. Any failure closes the connection. Clients give up
 * after SASL_AUTHENTICATION_FAILED, so a node that cannot check a login now closes the connection
 * without a response. Thread-safe.
 */
public record Sasl(ConnectionLogins logins, KafkaConfig config) {
  private static final List<String> MECHANISMS =
      List.of("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER");

  /** Room for a JWT with many roles. */
  private static final int MESSAGE_BYTES_MAX = 32 << 10;

  /** The login that a connection has begun. */
  private static final class Begun {
    volatile @Nullable Mechanism mechanism;
  }

  public List<Api<?>> apis() {
    return List.of(
        Api.of(ApiKeys.SASL_HANDSHAKE, 0, 1, SaslHandshakeRequestData.class, this::handshake),
        Api.of(
            ApiKeys.SASL_AUTHENTICATE,
            0,
            2,
            SaslAuthenticateRequestData.class,
            this::authenticate));
  }

  private static Begun begun(Call call) {
    return call.connection().state(Begun.class, Begun::new);
  }

  private CompletableFuture<SaslHandshakeResponseData> handshake(
      SaslHandshakeRequestData request, Call call) {
    Session session = call.connection().session();
    var response = new SaslHandshakeResponseData().setMechanisms(MECHANISMS);
    Mechanism mechanism = mechanism(request.mechanism(), session.host());
    boolean plaintextAllowed =
        logins.isSecured() && config.saslPlaintext().contains(call.connection().listener().name());
    if (!session.isEncrypted() && !plaintextAllowed) {
      String why =
          logins.isSecured()
              ? "SASL needs TLS: set security.protocol=SASL_SSL, or kafka.sasl-plaintext"
              : "this cluster has no users: set security.protocol=PLAINTEXT";
      refuse(call, AuthenticatedUser.rejection(why));
      // The response has no message, but clients print this list.
      response
          .setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code())
          .setMechanisms(List.of("none; " + why));
    } else if (mechanism == null) {
      refuse(call, AuthenticatedUser.rejection("sasl.mechanism must be one of " + MECHANISMS));
      response.setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code());
    } else if (begun(call).mechanism != null) {
      refuse(call, AuthenticatedUser.rejection("the client began a login during another"));
      response.setErrorCode(Errors.ILLEGAL_SASL_STATE.code());
    } else {
      begun(call).mechanism = mechanism;
      session.beginSasl(call.version() == 0);
    }
    return CompletableFuture.completedFuture(response);
  }

  private @Nullable Mechanism mechanism(String name, String host) {
    ConnectionLogins.Attempt attempt = logins.attempt(host);
    return switch (name) {
      case "PLAIN" ->
          (message, sinceNanos) -> {
            SaslMessages.Token shown = SaslMessages.plain(message);
            return new Mechanism.Step("", attempt.byPlain(shown.name(), shown.token(), sinceNanos));
          };
      case "OAUTHBEARER" -> (message, sinceNanos) -> byToken(SaslMessages.bearer(message));
      case "SCRAM-SHA-256" -> new ScramLogin(attempt, Scram.SHA_256);
      case "SCRAM-SHA-512" -> new ScramLogin(attempt, Scram.SHA_512);
      default -> null;
    };
  }

  private Mechanism.Step byToken(SaslMessages.Token shown) {
    return new Mechanism.Step("", logins.byToken(shown.name(), shown.token()));
  }

  private CompletableFuture<SaslAuthenticateResponseData> authenticate(
      SaslAuthenticateRequestData request, Call call) {
    Mechanism mechanism = begun(call).mechanism;
    if (mechanism == null) {
      return failed(
          call,
          Errors.ILLEGAL_SASL_STATE,
          AuthenticatedUser.rejection("SaslHandshake must come first"));
    }
    if (request.authBytes().length > MESSAGE_BYTES_MAX) {
      String why = "a SASL message has at most " + MESSAGE_BYTES_MAX + " bytes";
      return failed(call, Errors.SASL_AUTHENTICATION_FAILED, AuthenticatedUser.rejection(why));
    }
    return step(mechanism, new String(request.authBytes(), UTF_8), System.nanoTime(), call);
  }

  private CompletableFuture<SaslAuthenticateResponseData> step(
      Mechanism mechanism, String message, long sinceNanos, Call call) {
    try {
      Mechanism.Step step = mechanism.next(message, sinceNanos);
      var response = new SaslAuthenticateResponseData().setAuthBytes(step.reply().getBytes(UTF_8));
      Login login = step.login();
      if (login != null) {
        call.connection().session().endSasl(login);
        begun(call).mechanism = null;
        response.setSessionLifetimeMs(logins.lifetimeMs(login));
      }
      return CompletableFuture.completedFuture(response);
    } catch (FlotillaException why) {
      Duration delay = why.retryAfter();
      if (delay != null
          && !call.isOver()
          && System.nanoTime() - sinceNanos < Session.LOGIN_MAX.toNanos()) {
        return call.after(delay, () -> step(mechanism, message, sinceNanos, call));
      }
      if (why.reason() == ErrorReason.ERROR_REASON_UNAUTHENTICATED) {
        return failed(call, Errors.SASL_AUTHENTICATION_FAILED, why);
      }
      refuse(call, why);
      return CompletableFuture.failedFuture(why);
    }
  }

  private static CompletableFuture<SaslAuthenticateResponseData> failed(
      Call call, Errors error, FlotillaException why) {
    refuse(call, why);
    return CompletableFuture.completedFuture(
        new SaslAuthenticateResponseData()
            .setErrorCode(error.code())
            .setErrorMessage(why.getMessage()));
  }

  private static void refuse(Call call, FlotillaException why) {
    call.connection().endAfterResponses(call.connection().session().rejected(why));
  }
}
