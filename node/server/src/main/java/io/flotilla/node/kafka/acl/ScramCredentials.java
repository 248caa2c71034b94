package io.flotilla.node.kafka.acl;

import com.google.common.collect.LinkedHashMultiset;
import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multiset;
import com.google.protobuf.ByteString;
import io.flotilla.kafka.wire.message.AlterUserScramCredentialsRequestData;
import io.flotilla.kafka.wire.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import io.flotilla.kafka.wire.message.AlterUserScramCredentialsResponseData;
import io.flotilla.kafka.wire.message.AlterUserScramCredentialsResponseData.AlterUserScramCredentialsResult;
import io.flotilla.kafka.wire.message.DescribeUserScramCredentialsRequestData;
import io.flotilla.kafka.wire.message.DescribeUserScramCredentialsResponseData;
import io.flotilla.kafka.wire.message.DescribeUserScramCredentialsResponseData.CredentialInfo;
import io.flotilla.kafka.wire.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import io.flotilla.kafka.wire.protocol.ApiKeys;
import io.flotilla.kafka.wire.protocol.Errors;
import io.flotilla.node.kafka.call.Api;
import io.flotilla.node.kafka.call.Call;
import io.flotilla.node.kafka.call.Items;
import io.flotilla.node.kafka.call.Items.Outcome;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.security.Scram;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.v1.AlterUserRequest;
import io.flotilla.proto.v1.ScramCredential;
import io.flotilla.proto.v1.User;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The calls that describe and alter passwords. They neither show nor change tokens. Thread-safe.
 */
public record ScramCredentials(Users users) {

  /** Kafka numbers them from 1. */
  private static final List<Scram> MECHANISMS = List.of(Scram.SHA_256, Scram.SHA_512);

  /** A new password, or without one a deletion. */
  private record Edit(byte mechanism, @Nullable ScramCredentialUpsertion password) {}

  public List<Api<?>> apis() {
    return List.of(
        Api.of(
            ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
            0,
            0,
            DescribeUserScramCredentialsRequestData.class,
            this::describe),
        Api.of(
            ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
            0,
            0,
            AlterUserScramCredentialsRequestData.class,
            this::alter));
  }

  private static Map<String, List<CredentialInfo>> passwords(List<User> all) {
    Map<String, List<CredentialInfo>> found = new LinkedHashMap<>();
    for (User user : all) {
      for (ScramCredential one : user.getPasswordsList()) {
        byte mechanism = (byte) (MECHANISMS.indexOf(Scram.named(one.getMechanism())) + 1);
        found
            .computeIfAbsent(user.getName(), name -> new ArrayList<>())
            .add(new CredentialInfo().setMechanism(mechanism).setIterations(one.getIterations()));
      }
    }
    return found;
  }

  private CompletableFuture<DescribeUserScramCredentialsResponseData> describe(
      DescribeUserScramCredentialsRequestData request, Call call) {
    // Kafka's code for an error response does not expect null.
    request.setUsers(Objects.requireNonNullElse(request.users(), List.of()));
    call.reserve(request.users().size() * Users.ENTRY_BYTES);
    Multiset<String> asked = LinkedHashMultiset.create();
    request.users().forEach(user -> asked.add(user.name()));
    return users
        .allOrNone(call)
        .thenApply(all -> described(asked, passwords(all)))
        .exceptionallyCompose(ScramCredentials::denied);
  }

  /** Kafka's own error response counts no error without users, so it would not be sent. */
  private static CompletableFuture<DescribeUserScramCredentialsResponseData> denied(Throwable why) {
    Errors error = Items.error(why);
    return error != Errors.CLUSTER_AUTHORIZATION_FAILED
        ? CompletableFuture.failedFuture(why)
        : CompletableFuture.completedFuture(
            new DescribeUserScramCredentialsResponseData()
                .setErrorCode(error.code())
                .setErrorMessage(FlotillaException.unwrap(why).getMessage()));
  }

  private static DescribeUserScramCredentialsResponseData described(
      Multiset<String> asked, Map<String, List<CredentialInfo>> passwords) {
    var response = new DescribeUserScramCredentialsResponseData();
    for (String name : asked.isEmpty() ? passwords.keySet() : asked.elementSet()) {
      var result = new DescribeUserScramCredentialsResult().setUser(name);
      if (asked.count(name) > 1) {
        result
            .setErrorCode(Errors.DUPLICATE_RESOURCE.code())
            .setErrorMessage("the request names this user more than once");
      } else if (passwords.containsKey(name)) {
        result.setCredentialInfos(passwords.get(name));
      } else {
        result
            .setErrorCode(Errors.RESOURCE_NOT_FOUND.code())
            .setErrorMessage("this user has no password");
      }
      response.results().add(result);
    }
    return response;
  }

  private CompletableFuture<AlterUserScramCredentialsResponseData> alter(
      AlterUserScramCredentialsRequestData request, Call call) {
    call.reserve(Users.ENTRY_BYTES * (request.deletions().size() + request.upsertions().size()));
    ListMultimap<String, Edit> edits = LinkedListMultimap.create();
    request.deletions().forEach(one -> edits.put(one.name(), new Edit(one.mechanism(), null)));
    request.upsertions().forEach(one -> edits.put(one.name(), new Edit(one.mechanism(), one)));
    return users
        .all(Operation.OPERATION_ALTER, call)
        .thenApply(ScramCredentials::passwords)
        .thenCompose(
            passwords ->
                Items.each(
                    call,
                    edits.keySet(),
                    Users.AT_ONCE,
                    name -> users.alter(change(name, edits.get(name), passwords), call)))
        .thenApply(
            all ->
                new AlterUserScramCredentialsResponseData()
                    .setResults(all.stream().map(ScramCredentials::result).toList()));
  }

  private static AlterUserScramCredentialsResult result(Outcome<String, ?> one) {
    return new AlterUserScramCredentialsResult()
        .setUser(one.item())
        .setErrorCode(one.code())
        .setErrorMessage(one.message());
  }

  private static AlterUserRequest.Builder change(
      String name, List<Edit> edits, Map<String, List<CredentialInfo>> passwords) {
    if (edits.stream().map(Edit::mechanism).distinct().count() < edits.size()) {
      throw Errors.DUPLICATE_RESOURCE.exception("the request changes a password twice");
    }
    AlterUserRequest.Builder change = AlterUserRequest.newBuilder().setName(name);
    for (Edit edit : edits) {
      if (edit.mechanism < 1 || edit.mechanism > MECHANISMS.size()) {
        throw Errors.UNSUPPORTED_SASL_MECHANISM.exception("the SCRAM mechanism is unknown");
      }
      Scram scram = MECHANISMS.get(edit.mechanism - 1);
      if (edit.password != null) {
        change.addSetPasswords(credential(scram, edit.password));
      } else if (passwords.getOrDefault(name, List.of()).stream()
          .anyMatch(one -> one.mechanism() == edit.mechanism)) {
        change.addDeletePasswords(scram.mechanism());
      } else {
        throw Errors.RESOURCE_NOT_FOUND.exception(
            "this user has no password for " + scram.mechanism());
      }
    }
    return change;
  }

  private static ScramCredential credential(Scram scram, ScramCredentialUpsertion given) {
    try {
      Principals.withPassword(given.name());
      var challenge = new Scram.Challenge(ByteString.copyFrom(given.salt()), given.iterations());
      var keys = scram.keys(challenge, given.saltedPassword());
      return ScramCredential.newBuilder()
          .setMechanism(scram.mechanism())
          .setIterations(keys.getIterations())
          .setSalt(keys.getSalt())
          .setStoredKey(keys.getStoredKey())
          .setServerKey(keys.getServerKey())
          .build();
    } catch (FlotillaException why) {
      throw Errors.UNACCEPTABLE_CREDENTIAL.exception(why.getMessage());
    }
  }
}
