package io.flotilla.node.kafka.acl;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import io.flotilla.kafka.wire.acl.AccessControlEntryFilter;
import io.flotilla.kafka.wire.acl.AclBinding;
import io.flotilla.kafka.wire.acl.AclBindingFilter;
import io.flotilla.kafka.wire.acl.AclOperation;
import io.flotilla.kafka.wire.acl.AclPermissionType;
import io.flotilla.kafka.wire.message.CreateAclsRequestData;
import io.flotilla.kafka.wire.message.CreateAclsRequestData.AclCreation;
import io.flotilla.kafka.wire.message.CreateAclsResponseData;
import io.flotilla.kafka.wire.message.CreateAclsResponseData.AclCreationResult;
import io.flotilla.kafka.wire.message.DeleteAclsRequestData;
import io.flotilla.kafka.wire.message.DeleteAclsRequestData.DeleteAclsFilter;
import io.flotilla.kafka.wire.message.DeleteAclsResponseData;
import io.flotilla.kafka.wire.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import io.flotilla.kafka.wire.message.DeleteAclsResponseData.DeleteAclsMatchingAcl;
import io.flotilla.kafka.wire.message.DescribeAclsRequestData;
import io.flotilla.kafka.wire.message.DescribeAclsResponseData;
import io.flotilla.kafka.wire.protocol.ApiKeys;
import io.flotilla.kafka.wire.requests.ApiError;
import io.flotilla.kafka.wire.requests.DeleteAclsResponse;
import io.flotilla.kafka.wire.requests.DescribeAclsResponse;
import io.flotilla.kafka.wire.resource.PatternType;
import io.flotilla.kafka.wire.resource.ResourcePatternFilter;
import io.flotilla.kafka.wire.resource.ResourceType;
import io.flotilla.node.kafka.acl.AclMapping.Held;
import io.flotilla.node.kafka.call.Api;
import io.flotilla.node.kafka.call.Call;
import io.flotilla.node.kafka.call.Items;
import io.flotilla.node.kafka.call.Items.Outcome;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.v1.AlterUserRequest;
import io.flotilla.proto.v1.AlterUserResponse;
import io.flotilla.proto.v1.User;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * DescribeAcls, CreateAcls and DeleteAcls, on the rules of users and roles. Without security they
 * fail with SECURITY_DISABLED. Thread-safe.
 */
public record Acls(Users users) {
  public List<Api<?>> apis() {
    return List.of(
        Api.of(ApiKeys.DESCRIBE_ACLS, 1, 3, DescribeAclsRequestData.class, this::describe),
        Api.of(ApiKeys.CREATE_ACLS, 1, 3, CreateAclsRequestData.class, this::create),
        Api.of(ApiKeys.DELETE_ACLS, 1, 3, DeleteAclsRequestData.class, this::delete));
  }

  /** All current rules, if the caller may do this to the cluster. */
  private CompletableFuture<List<Held>> rules(Operation needed, Call call) {
    return users.all(needed, call).thenApply(all -> all.stream().flatMap(Acls::rules).toList());
  }

  private static Stream<Held> rules(User user) {
    return user.getRulesList().stream().map(rule -> new Held(user.getName(), rule));
  }

  private CompletableFuture<DescribeAclsResponseData> describe(
      DescribeAclsRequestData request, Call call) {
    AclBindingFilter filter =
        filter(
            new DeleteAclsFilter()
                .setResourceTypeFilter(request.resourceTypeFilter())
                .setResourceNameFilter(request.resourceNameFilter())
                .setPatternTypeFilter(request.patternTypeFilter())
                .setPrincipalFilter(request.principalFilter())
                .setHostFilter(request.hostFilter())
                .setOperation(request.operation())
                .setPermissionType(request.permissionType()));
    return rules(Operation.OPERATION_DESCRIBE, call)
        .thenApply(
            rules -> {
              List<AclBinding> found =
                  rules.stream()
                      .flatMap(held -> AclMapping.matching(held, filter).stream())
                      .toList();
              return new DescribeAclsResponseData()
                  .setErrorMessage(null)
                  .setResources(DescribeAclsResponse.aclsResources(found));
            });
  }

  private static AclBindingFilter filter(DeleteAclsFilter fields) {
    AclBindingFilter filter =
        new AclBindingFilter(
            new ResourcePatternFilter(
                ResourceType.fromCode(fields.resourceTypeFilter()),
                fields.resourceNameFilter(),
                PatternType.fromCode(fields.patternTypeFilter())),
            new AccessControlEntryFilter(
                fields.principalFilter(),
                fields.hostFilter(),
                AclOperation.fromCode(fields.operation()),
                AclPermissionType.fromCode(fields.permissionType())));
    if (filter.isUnknown()) {
      throw FlotillaException.invalid("the filter has an unknown type, operation or permission");
    }
    return filter;
  }

  private CompletableFuture<CreateAclsResponseData> create(
      CreateAclsRequestData request, Call call) {
    return rules(Operation.OPERATION_ALTER, call)
        .thenApply(Set::copyOf)
        .thenCompose(
            rules ->
                Items.each(call, request.creations(), Users.AT_ONCE, acl -> add(acl, rules, call)))
        .thenApply(
            all ->
                new CreateAclsResponseData()
                    .setResults(
                        all.stream()
                            .map(
                                one ->
                                    new AclCreationResult()
                                        .setErrorCode(one.code())
                                        .setErrorMessage(one.message()))
                            .toList()));
  }

  /** Skips a rule that exists, because MirrorMaker sends all of them every few minutes. */
  private CompletableFuture<AlterUserResponse> add(AclCreation acl, Set<Held> rules, Call call) {
    Held held = AclMapping.rule(acl);
    users.requireUsable(held.who());
    return rules.contains(held)
        ? CompletableFuture.completedFuture(AlterUserResponse.getDefaultInstance())
        : users.alter(
            AlterUserRequest.newBuilder().setName(held.who()).addAddRules(held.rule()), call);
  }

  private CompletableFuture<DeleteAclsResponseData> delete(
      DeleteAclsRequestData request, Call call) {
    return rules(Operation.OPERATION_ALTER, call)
        .thenCompose(
            rules ->
                Items.each(call, request.filters(), 1, one -> remove(filter(one), rules, call)))
        .thenApply(
            all ->
                new DeleteAclsResponseData()
                    .setFilterResults(all.stream().map(Acls::result).toList()));
  }

  private static DeleteAclsFilterResult result(
      Outcome<DeleteAclsFilter, List<DeleteAclsMatchingAcl>> one) {
    return new DeleteAclsFilterResult()
        .setErrorCode(one.code())
        .setErrorMessage(one.message())
        .setMatchingAcls(Objects.requireNonNullElse(one.value(), List.of()));
  }

  /** One change for each holder, so that its allow and deny rules go together. */
  private CompletableFuture<List<DeleteAclsMatchingAcl>> remove(
      AclBindingFilter filter, List<Held> rules, Call call) {
    Map<String, AlterUserRequest.Builder> changes = new LinkedHashMap<>();
    ListMultimap<String, AclBinding> found = ArrayListMultimap.create();
    for (Held held : rules) {
      Optional<AclBinding> acl = AclMapping.matching(held, filter);
      if (acl.isPresent()) {
        call.reserve(Users.ENTRY_BYTES);
        found.put(held.who(), acl.get());
        changes
            .computeIfAbsent(held.who(), who -> AlterUserRequest.newBuilder().setName(who))
            .addRemoveRules(held.rule());
      }
    }
    return Items.each(call, changes.values(), Users.AT_ONCE, change -> users.alter(change, call))
        .thenApply(
            all ->
                all.stream()
                    .flatMap(
                        one ->
                            found.get(one.item().getName()).stream()
                                .map(
                                    acl ->
                                        DeleteAclsResponse.matchingAcl(
                                            acl, new ApiError(one.error(), one.message()))))
                    .toList());
  }
}
