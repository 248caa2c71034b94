package io.flotilla.node.grpc.access;

import io.flotilla.certs.ClusterFile;
import io.flotilla.certs.NodeTls;
import io.flotilla.node.core.metadata.AccessImage;
import io.flotilla.node.grpc.call.CallGate;
import io.flotilla.node.grpc.call.CallScope;
import io.flotilla.node.grpc.call.Caller;
import io.flotilla.node.grpc.call.StatusMapper;
import io.flotilla.node.grpc.call.UnaryAnswer;
import io.flotilla.node.model.FeatureLevel;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Time;
import io.flotilla.node.router.Router;
import io.flotilla.node.security.AuthenticatedUser;
import io.flotilla.node.security.NodeSecurity;
import io.flotilla.proto.state.v1.AccessState;
import io.flotilla.proto.state.v1.ClaimJoinToken;
import io.flotilla.proto.state.v1.JoinTokenState;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.MetadataOutcome;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.CreateJoinTokenRequest;
import io.flotilla.proto.v1.CreateJoinTokenResponse;
import io.flotilla.proto.v1.JoinServiceGrpc;
import io.flotilla.proto.v1.RedeemJoinTokenRequest;
import io.flotilla.proto.v1.RedeemJoinTokenResponse;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * gRPC service that creates join tokens, and returns the cluster file in exchange for one. The file
 * is sent only after the metadata group has recorded the use of the token. Runs on flotilla-call;
 * thread-safe.
 */
public final class JoinService extends JoinServiceGrpc.JoinServiceImplBase {

  private static final Duration VALID = Duration.ofMinutes(30);
  private static final String REDEEM = "RedeemJoinToken";

  private final NodeSecurity security;
  private final Router router;
  private final Audit audit;
  private final Executor executor;
  private final Time time;
  private final RefreshGate refreshes;

  public JoinService(
      NodeSecurity security, Router router, Audit audit, Executor executor, Time time) {
    this.security = security;
    this.router = router;
    this.audit = audit;
    this.executor = executor;
    this.time = time;
    this.refreshes = new RefreshGate(time);
  }

  /** Authenticates calls that redeem a join token by that token. Delegates all other calls. */
  public BiFunction<ServerCall<?, ?>, Metadata, Caller> before(
      BiFunction<ServerCall<?, ?>, Metadata, Caller> others) {
    String redeem = JoinServiceGrpc.getRedeemJoinTokenMethod().getFullMethodName();
    return (call, headers) ->
        call.getMethodDescriptor().getFullMethodName().equals(redeem)
            ? bearer(call, headers)
            : others.apply(call, headers);
  }

  /** Rejects callers without a valid join token, so that they cannot write to the Raft log. */
  private Caller bearer(ServerCall<?, ?> call, Metadata headers) {
    String header = Objects.requireNonNullElse(headers.get(JoinTokens.HEADER), "");
    String token = header.replace(JoinTokens.BEARER, "");
    try {
      if (JoinTokens.fingerprint(token) == null
          || call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION) == null) {
        throw AuthenticatedUser.refusal("this call needs TLS and a complete join token");
      }
      JoinTokenState stored =
          find(token)
              .or(() -> findFresh(token))
              .filter(found -> found.getExpiresUnixMs() > time.unixMs())
              .orElseThrow(
                  () ->
                      AuthenticatedUser.refusal(
                          "the join token has expired, or is not of this cluster"));
      if (!stored.getCreator().isEmpty() && !isAdministrator(stored.getCreator())) {
        throw AuthenticatedUser.refusal(
            "the user who made the join token is no longer an administrator");
      }
      return Caller.administrator(stored.getName()); // Only for this method.
    } catch (FlotillaException refusal) {
      audit.refused("", CallGate.host(call), REDEEM, refusal);
      throw refusal;
    }
  }

  private boolean isAdministrator(String user) {
    AccessState row = router.wholeImage().access().rows().get(user);
    return row != null && !row.getLocked() && row.getRolesList().contains(AccessImage.ADMIN);
  }

  private Optional<JoinTokenState> find(String token) {
    byte[] hash = cluster().joinTokenHash(token).getBytes(StandardCharsets.US_ASCII);
    return router.image().joinTokens().stream()
        .filter(each -> MessageDigest.isEqual(each.getHashBytes().toByteArray(), hash))
        .findFirst();
  }

  private Optional<JoinTokenState> findFresh(String token) {
    refreshes.pass();
    router.refresh();
    return find(token);
  }

  @Override
  public void createJoinToken(
      CreateJoinTokenRequest request, StreamObserver<CreateJoinTokenResponse> observer) {
    CallScope scope = CallScope.current();
    ClusterFile cluster = cluster();
    String token = JoinTokens.create(cluster.fingerprint());
    JoinTokenState.Builder stored =
        JoinTokenState.newBuilder()
            .setName(JoinTokens.name(token))
            .setCreator(scope.caller().rights().isEmpty() ? "" : scope.caller().name())
            .setHash(cluster.joinTokenHash(token))
            .setExpiresUnixMs(time.unixMs() + VALID.toMillis());
    var answer =
        propose(
                MetadataCommand.newBuilder().setAddJoinToken(stored),
                "CreateJoinToken",
                stored.getName())
            .thenApply(done -> CreateJoinTokenResponse.newBuilder().setToken(token).build());
    UnaryAnswer.answer(observer, answer, scope, executor);
  }

  @Override
  public void redeemJoinToken(
      RedeemJoinTokenRequest request, StreamObserver<RedeemJoinTokenResponse> observer) {
    if (request.getClaim().size() != JoinTokens.SECRET_BYTES) {
      throw FlotillaException.invalid("claim must have " + JoinTokens.SECRET_BYTES + " bytes");
    }
    CallScope scope = CallScope.current();
    String text = read();
    ClaimJoinToken.Builder claim =
        ClaimJoinToken.newBuilder()
            .setName(scope.caller().name())
            .setClaimHash(JoinTokens.hash(request.getClaim()));
    var answer =
        propose(MetadataCommand.newBuilder().setClaimJoinToken(claim), REDEEM, claim.getName())
            .thenApply(done -> RedeemJoinTokenResponse.newBuilder().setClusterFile(text).build());
    UnaryAnswer.answer(observer, answer, scope, executor);
  }

  /** The audit log records the token's name instead of the request, which may contain a secret. */
  private CompletableFuture<MetadataOutcome> propose(
      MetadataCommand.Builder change, String method, String name) {
    CallScope scope = CallScope.current();
    String host = CallScope.host();
    MetadataCommand command = change.build();
    FeatureLevel.demand(command, router.image().featureLevel());
    return router
        .propose(command, scope.left())
        .whenCompleteAsync(
            (done, thrown) -> {
              String result =
                  thrown == null ? "OK" : String.valueOf(StatusMapper.refusal(thrown).getMessage());
              audit.changed(scope.caller().name(), host, method, name, result);
            },
            executor);
  }

  /** Fails in the mode observe, where any client can write metadata and become an administrator. */
  private ClusterFile cluster() {
    NodeTls tls = security.tls();
    Supplier<ClusterFile> cluster = tls == null ? null : tls.cluster();
    if (cluster == null) {
      throw refusal("this cluster has no security.cluster-file, so nodes join it without a token");
    }
    if (security.observes()) {
      throw refusal("join tokens need security.mode enforce: copy cluster.pem to the new node");
    }
    return cluster.get();
  }

  /** Reads the file on each call, since it may be replaced while the node runs. */
  private String read() {
    try {
      return Files.readString(Path.of(security.clusterFile()));
    } catch (IOException e) {
      throw refusal("this node cannot read its cluster file; ask another node: " + e);
    }
  }

  private static FlotillaException refusal(String why) {
    return new FlotillaException(ErrorReason.ERROR_REASON_NO_JOIN_TOKENS, why);
  }
}
