package io.flotilla.launcher;

import static java.util.stream.Collectors.toMap;

import com.google.common.base.Throwables;
import io.flotilla.node.kafka.migrate.KafkaDescription;
import io.flotilla.node.kafka.migrate.KafkaDescription.Acl;
import io.flotilla.node.kafka.migrate.KafkaDescription.Quota;
import io.flotilla.node.kafka.migrate.KafkaDescription.Topic;
import io.flotilla.node.kafka.migrate.KafkaDescription.Value;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.security.oauthbearer.ClientJwtValidator;

/**
 * Reads a running Kafka for {@code flotilla migrate}, with Kafka's own admin client. It is in this
 * module because {@code flotilla-testing} puts the server beside the user's version of that client.
 * Confined.
 */
final class KafkaDescriber {
  private static final int CONNECT_MS = 15_000;

  private final Admin admin;
  private final List<String> unknown = new ArrayList<>();
  private final List<String> shareGroups = new ArrayList<>();

  private KafkaDescriber(Admin admin) {
    this.admin = admin;
  }

  /** Throws {@link IllegalStateException} with a message for the user. */
  static KafkaDescription read(Properties client) throws InterruptedException {
    Admin admin = null;
    // The default one needs jose4j, which Kafka's client does not declare.
    client.putIfAbsent(
        SaslConfigs.SASL_OAUTHBEARER_JWT_VALIDATOR_CLASS, ClientJwtValidator.class.getName());
    try {
      admin = Admin.create(client);
      return new KafkaDescriber(admin).describe();
    } catch (ExecutionException | KafkaException e) {
      Throwable why = Throwables.getRootCause(e);
      throw new IllegalStateException(
          why instanceof TimeoutException
              ? "a broker does not answer at its address, or not in this security.protocol"
              : why.getMessage(),
          e);
    } finally {
      if (admin != null) {
        admin.close(Duration.ZERO);
      }
    }
  }

  private KafkaDescription describe() throws ExecutionException, InterruptedException {
    var nodes = admin.describeCluster(new DescribeClusterOptions().timeoutMs(CONNECT_MS)).nodes();
    var brokers = settings(ConfigResource.Type.BROKER, nodes.get().stream().map(Node::idString));
    var users = admin.describeUserScramCredentials().users();
    var groups = groups();
    return new KafkaDescription(
        unknown,
        topics(),
        optional("SCRAM users", users, List.of()).stream().sorted().toList(),
        acls(),
        quotas(),
        groups,
        shareGroups,
        groupSettings(groups.keySet()),
        brokers);
  }

  /** A Kafka without an authorizer has no ACLs, and an old one lacks some calls. */
  private <T> T optional(String what, KafkaFuture<T> answer, T none)
      throws ExecutionException, InterruptedException {
    try {
      return answer.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof UnsupportedVersionException) {
        unknown.add(what);
      } else if (!(e.getCause() instanceof SecurityDisabledException)) {
        throw e;
      }
      return none;
    }
  }

  private Map<String, Map<String, Value>> settings(ConfigResource.Type type, Stream<String> names)
      throws ExecutionException, InterruptedException {
    var owners = names.map(name -> new ConfigResource(type, name)).toList();
    return admin.describeConfigs(owners).all().get().entrySet().stream()
        .collect(
            toMap(
                owner -> owner.getKey().name(),
                owner ->
                    owner.getValue().entries().stream()
                        .collect(toMap(ConfigEntry::name, KafkaDescriber::value))));
  }

  private static Value value(ConfigEntry entry) {
    return new Value(String.valueOf(entry.value()), !entry.isDefault());
  }

  private Map<String, Topic> topics() throws ExecutionException, InterruptedException {
    Set<String> names = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
    var settings = settings(ConfigResource.Type.TOPIC, names.stream());
    Map<String, Topic> topics = new HashMap<>();
    for (var topic : admin.describeTopics(names).allTopicNames().get().values()) {
      Map<String, String> kept = new HashMap<>();
      settings
          .getOrDefault(topic.name(), Map.of())
          .forEach((key, value) -> {
            if (value.chosen() || KafkaDescription.REQUIRED_SETTINGS.contains(key)) {
              kept.put(key, value.text());
            }
          });
      // A partition that is being moved has more.
      int replicas =
          topic.partitions().stream().mapToInt(one -> one.replicas().size()).min().orElse(1);
      topics.put(topic.name(), new Topic(topic.partitions().size(), replicas, kept));
    }
    return topics;
  }

  private List<Acl> acls() throws ExecutionException, InterruptedException {
    return optional("ACLs", admin.describeAcls(AclBindingFilter.ANY).values(), List.of()).stream()
        .map(KafkaDescriber::acl)
        .sorted(Comparator.comparing(Acl::toString))
        .toList();
  }

  private static Acl acl(AclBinding acl) {
    return new Acl(
        acl.entry().principal(),
        acl.entry().permissionType().name(),
        acl.entry().operation().name(),
        acl.pattern().resourceType().name(),
        acl.pattern().patternType().name(),
        acl.pattern().name(),
        acl.entry().host());
  }

  private List<Quota> quotas() throws ExecutionException, InterruptedException {
    List<Quota> quotas = new ArrayList<>();
    optional("quotas", admin.describeClientQuotas(ClientQuotaFilter.all()).entities(), Map.of())
        .forEach((entity, limits) -> {
          Map<String, String> names = new HashMap<>(entity.entries());
          names.replaceAll(
              (type, name) -> Objects.requireNonNullElse(name, KafkaDescription.DEFAULT));
          limits.forEach((key, limit) -> quotas.add(new Quota(names, key, limit)));
        });
    quotas.sort(Comparator.comparing(Quota::toString));
    return quotas;
  }

  /** Kafka has them since 4.0. Since 4.1 it also lists the groups that have nothing else. */
  private Map<String, Map<String, String>> groupSettings(Set<String> groups)
      throws ExecutionException, InterruptedException {
    var type = ConfigResource.Type.GROUP;
    var listed = admin.listConfigResources(Set.of(type), new ListConfigResourcesOptions()).all();
    Set<ConfigResource> owners = new HashSet<>(ifKnown(listed).orElse(List.of()));
    Stream.concat(groups.stream(), shareGroups.stream())
        .filter(name -> !name.isEmpty())
        .forEach(name -> owners.add(new ConfigResource(type, name)));
    Map<String, Map<String, String>> all = new HashMap<>();
    for (var owner : admin.describeConfigs(owners).values().entrySet()) {
      for (ConfigEntry entry : ifKnown(owner.getValue()).map(Config::entries).orElse(List.of())) {
        if (entry.source() == ConfigEntry.ConfigSource.DYNAMIC_GROUP_CONFIG) {
          all.computeIfAbsent(owner.getKey().name(), _ -> new HashMap<>())
              .put(entry.name(), value(entry).text());
        }
      }
    }
    return all;
  }

  /** Empty if this Kafka is too old to have what was asked for. */
  private static <T> Optional<T> ifKnown(KafkaFuture<T> answer)
      throws ExecutionException, InterruptedException {
    try {
      return Optional.of(answer.get());
    } catch (ExecutionException e) {
      if (e.getCause() instanceof UnsupportedVersionException
          || e.getCause() instanceof InvalidRequestException) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private Map<String, Map<String, List<Integer>>> groups()
      throws ExecutionException, InterruptedException {
    Map<String, Map<String, List<Integer>>> groups = new HashMap<>();
    for (GroupListing group : admin.listGroups().all().get()) {
      if (group.type().filter(GroupType.SHARE::equals).isPresent()) {
        shareGroups.add(group.groupId());
        continue;
      }
      Map<String, List<Integer>> topics = new HashMap<>();
      var offsets = admin.listConsumerGroupOffsets(group.groupId());
      offsets.partitionsToOffsetAndMetadata().get().entrySet().stream()
          .filter(offset -> offset.getValue() != null)
          .map(Map.Entry::getKey)
          .sorted(Comparator.comparingInt(TopicPartition::partition))
          .forEach(one ->
              topics.computeIfAbsent(one.topic(), any -> new ArrayList<>()).add(one.partition()));
      groups.put(group.groupId(), topics);
    }
    return groups;
  }
}
