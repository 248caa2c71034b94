package io.flotilla.node.kafka.admin;

import io.flotilla.kafka.wire.protocol.ApiKeys;
import io.flotilla.kafka.wire.protocol.ApiMessage;
import io.flotilla.kafka.wire.protocol.Errors;
import io.flotilla.node.kafka.call.Api;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.v1.ListTopicsRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * APIs that a node lists, and always refuses, as Kafka does with a feature that is turned off.
 * Tools guess a broker's release from the first API that is missing, and would take a node for
 * Kafka 0.11. Stateless.
 */
final class RefusedApis {
  private RefusedApis() {}

  static List<Api<?>> all() {
    return Stream.of(
            refuse(
                Errors.DELEGATION_TOKEN_AUTH_DISABLED,
                "there are no delegation tokens",
                ApiKeys.CREATE_DELEGATION_TOKEN,
                ApiKeys.RENEW_DELEGATION_TOKEN,
                ApiKeys.EXPIRE_DELEGATION_TOKEN,
                ApiKeys.DESCRIBE_DELEGATION_TOKEN),
            refuse(
                Errors.UNSUPPORTED_VERSION,
                "set group.protocol=classic in Kafka Streams",
                ApiKeys.STREAMS_GROUP_HEARTBEAT,
                ApiKeys.STREAMS_GROUP_DESCRIBE),
            refuse(
                Errors.POLICY_VIOLATION,
                "a node has one folder for events",
                ApiKeys.ALTER_REPLICA_LOG_DIRS),
            refuse(
                Errors.POLICY_VIOLATION, "use flotilla cluster upgrade", ApiKeys.UPDATE_FEATURES),
            refuse(
                Errors.POLICY_VIOLATION,
                "the cluster chooses its voters; to remove a node, use flotilla node remove",
                ApiKeys.UNREGISTER_BROKER,
                ApiKeys.ADD_RAFT_VOTER,
                ApiKeys.REMOVE_RAFT_VOTER),
            refuse(
                Errors.UNSUPPORTED_VERSION,
                "only Kafka's brokers send this request",
                ApiKeys.INITIALIZE_SHARE_GROUP_STATE,
                ApiKeys.READ_SHARE_GROUP_STATE,
                ApiKeys.WRITE_SHARE_GROUP_STATE,
                ApiKeys.DELETE_SHARE_GROUP_STATE,
                ApiKeys.READ_SHARE_GROUP_STATE_SUMMARY))
        .flatMap(apis -> apis)
        .toList();
  }

  private static Stream<Api<?>> refuse(Errors error, String reason, ApiKeys... keys) {
    Api.Handler<ApiMessage> handler =
        (request, call) ->
            call.admit(ListTopicsRequest.getDescriptor())
                .thenCompose(
                    admitted -> CompletableFuture.failedFuture(FlotillaException.invalid(reason)));
    return Stream.of(keys)
        .map(
            key ->
                Api.of(
                        key,
                        key.oldestVersion(),
                        key.latestVersion(false),
                        ApiMessage.class,
                        handler)
                    .withErrors(why -> error));
  }
}
