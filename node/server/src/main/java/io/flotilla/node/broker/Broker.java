package io.flotilla.node.broker;

import io.flotilla.node.backup.Backups;
import io.flotilla.node.broker.access.AccessApi;
import io.flotilla.node.broker.access.Admission;
import io.flotilla.node.broker.access.Arrival;
import io.flotilla.node.broker.access.Audit;
import io.flotilla.node.broker.access.Authentication;
import io.flotilla.node.broker.access.ConnectionLogins;
import io.flotilla.node.broker.access.ConsoleLogins;
import io.flotilla.node.broker.access.Gate;
import io.flotilla.node.broker.access.JoinApi;
import io.flotilla.node.broker.access.SecurityReport;
import io.flotilla.node.broker.backup.BackupApi;
import io.flotilla.node.broker.cluster.ClusterApi;
import io.flotilla.node.broker.cluster.ClusterConnectivity;
import io.flotilla.node.broker.cluster.ClusterDependencies;
import io.flotilla.node.broker.cluster.SettingsApi;
import io.flotilla.node.broker.command.CommandReceiver;
import io.flotilla.node.broker.command.CommandSender;
import io.flotilla.node.broker.command.TransactionCalls;
import io.flotilla.node.broker.group.GroupApi;
import io.flotilla.node.broker.group.GroupCalls;
import io.flotilla.node.broker.group.GroupDependencies;
import io.flotilla.node.broker.group.HeldPositions;
import io.flotilla.node.broker.group.LeaderOffsetCalls;
import io.flotilla.node.broker.group.OffsetEviction;
import io.flotilla.node.broker.group.OffsetRouting;
import io.flotilla.node.broker.group.OrderedWork;
import io.flotilla.node.broker.kafka.cluster.CatalogApi;
import io.flotilla.node.broker.kafka.cluster.TopologyApi;
import io.flotilla.node.broker.kafka.group.KafkaGroupApi;
import io.flotilla.node.broker.kafka.publish.RecordPublishApi;
import io.flotilla.node.broker.kafka.read.RecordReadApi;
import io.flotilla.node.broker.kafka.share.ShareGroupApi;
import io.flotilla.node.broker.kafka.share.ShareRecordApi;
import io.flotilla.node.broker.kafka.transaction.KafkaListingApi;
import io.flotilla.node.broker.kafka.transaction.KafkaTransactionApi;
import io.flotilla.node.broker.member.MemberApi;
import io.flotilla.node.broker.publish.PublishApi;
import io.flotilla.node.broker.publish.PublishForCaller;
import io.flotilla.node.broker.quota.Quotas;
import io.flotilla.node.broker.read.ReadApi;
import io.flotilla.node.broker.request.BrokerSettings;
import io.flotilla.node.broker.request.Caller;
import io.flotilla.node.broker.request.CurrentRules;
import io.flotilla.node.broker.request.PageToken;
import io.flotilla.node.broker.schedule.LeaderSchedules;
import io.flotilla.node.broker.schedule.ScheduleApi;
import io.flotilla.node.broker.stream.OpenStreams;
import io.flotilla.node.broker.topic.BackupFirst;
import io.flotilla.node.broker.topic.DeadLetterTopics;
import io.flotilla.node.broker.topic.SelfDescription;
import io.flotilla.node.broker.topic.TopicApi;
import io.flotilla.node.broker.topic.TopicCalls;
import io.flotilla.node.broker.topic.TopicsOnDemand;
import io.flotilla.node.broker.transaction.AtomicApi;
import io.flotilla.node.broker.transaction.TransactionAdminApi;
import io.flotilla.node.broker.work.Dispatchers;
import io.flotilla.node.broker.work.ReceiveQueues;
import io.flotilla.node.broker.work.WorkApi;
import io.flotilla.node.broker.work.WorkContext;
import io.flotilla.node.budget.Budget;
import io.flotilla.node.config.GrpcConfig;
import io.flotilla.node.config.SecurityConfig;
import io.flotilla.node.metrics.JobMeters;
import io.flotilla.node.metrics.NodeMeters;
import io.flotilla.node.metrics.RequestMeters;
import io.flotilla.node.model.Time;
import io.flotilla.node.router.ImageWait;
import io.flotilla.node.router.Route;
import io.flotilla.node.router.Router;
import io.flotilla.node.security.NodeSecurity;
import io.flotilla.node.trace.Traces;
import io.flotilla.proto.state.v1.PartitionCommand;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * The only way from a listener to the data. For each call, a listener gets an {@link Admission}
 * from {@link #admit}, reads the request, and passes both to a method of an entry class. It calls
 * both on a call thread, through the call's account.
 *
 * <p>The broker owns the budget with the call threads, the quotas, the audit log and the open
 * streams. Thread-safe.
 */
public final class Broker {

  private final Time clock;
  private final Budget budget;
  private final RequestMeters meters;
  private final Audit audit = new Audit();
  private final OpenStreams streams;
  private final CurrentRules rules;
  private final boolean secured;
  private final ClusterConnectivity connectivity;
  private final Gate gate;
  private final ConsoleLogins consoleLogins;
  private final ConnectionLogins connectionLogins;
  private final SelfDescription self;

  private final AccessApi access;
  private final BackupApi backup;
  private final JoinApi joins;
  private final TopicApi topics;
  private final CatalogApi catalog;
  private final ClusterApi cluster;
  private final SettingsApi clusterSettings;
  private final TopologyApi topology;
  private final PublishApi publish;
  private final ReadApi read;
  private final CommandReceiver receiver;
  private final CommandSender sender;
  private final TransactionCalls transactionCalls;
  private final LeaderSchedules leaderSchedules;
  private final ScheduleApi schedule;
  private final AtomicApi atomic;
  private final RecordPublishApi recordPublish;
  private final RecordReadApi recordRead;
  private final CompletableFuture<Void> leaving = new CompletableFuture<>();
  private final GroupCalls groupCalls;
  private final OffsetRouting offsets;
  private final GroupApi groups;
  private final KafkaGroupApi kafkaGroups;
  private final KafkaTransactionApi kafkaTransactions;
  private final KafkaListingApi kafkaListings;
  private final ShareGroupApi shareGroups;
  private final MemberApi members;
  private final WorkApi work;
  private final ShareRecordApi shareRecords;
  private final TransactionAdminApi transactionAdmin;
  private final Dispatchers dispatchers;

  public Broker(
      BrokerSettings settings,
      Router router,
      ClusterDependencies node,
      GroupDependencies grouping,
      LeaderSchedules.Timer timer,
      Backups backups,
      NodeSecurity security,
      NodeMeters nodeMeters,
      Traces traces) {
    GrpcConfig config = settings.calls();
    clock = router.clock();
    meters = new RequestMeters(nodeMeters);
    budget = new Budget(Budget.Limits.of(config), nodeMeters, Time.SYSTEM);
    Executor ownWork = budget.ownWork();
    streams =
        new OpenStreams(
            ownWork,
            config.connectionAgeMax(),
            GrpcConfig.CONNECTION_GRACE,
            config.streamSilenceMax());
    connectivity =
        new ClusterConnectivity(() -> !(router.metadataLeader() instanceof Route.Nowhere));

    rules = new CurrentRules(router, security);
    secured = security.tls() != null;
    if (secured) {
      var unused = router.onImage(() -> ownWork.execute(streams::checkCallers));
    }
    Authentication callers = new Authentication(security, router, audit, rules);
    Quotas quotas = new Quotas(rules, meters, Time.SYSTEM);
    gate =
        new Gate(
            router,
            callers,
            quotas,
            audit,
            streams,
            node.recovery()::obstacle,
            connectivity::isLost);
    consoleLogins = new ConsoleLogins(callers, audit);
    connectionLogins = new ConnectionLogins(security, router, callers, rules, audit);
    PageToken pages = new PageToken(node.identity());
    SecurityReport report = new SecurityReport(security, router, streams);
    access = new AccessApi(router, pages, report, clock);
    joins = new JoinApi(security, router, audit);

    self =
        new SelfDescription(
            router,
            node.disk(),
            grouping.partitions(),
            node.facts(),
            node.replicas(),
            report,
            clock);
    ImageWait images = new ImageWait(router.metadataGroup().images(), ownWork);
    TopicCalls topicCalls =
        new TopicCalls(router, node.controller(), images, new BackupFirst(router, backups));
    backup = new BackupApi(router, backups, secured);
    TopicsOnDemand onDemand =
        new TopicsOnDemand(topicCalls, audit, settings.autoCreate(), settings.partitions());
    catalog = new CatalogApi(router, self);
    clusterSettings = new SettingsApi(router, security.mode() == SecurityConfig.Mode.ENFORCE);
    cluster = new ClusterApi(router, settings, node, connectivity, self, backups);
    topology = new TopologyApi(router, node, onDemand);
    transactionCalls = new TransactionCalls(router, grouping.transactions());
    publish = new PublishApi(router, onDemand, transactionCalls, settings, meters, traces);
    read = new ReadApi(router, settings, traces);
    leaderSchedules =
        new LeaderSchedules(
            router, timer, publish.node.intake(), settings.limits(), grouping.time()::lagMs);
    groupCalls = new GroupCalls(router);
    receiver =
        new CommandReceiver(
            router,
            Map.of(
                PartitionCommand.CommandCase.APPEND,
                CommandReceiver::append,
                PartitionCommand.CommandCase.COMMITTED_OFFSET,
                new OffsetEviction(groupCalls, ownWork)::propose,
                PartitionCommand.CommandCase.SCHEDULE,
                leaderSchedules::propose));
    sender =
        new CommandSender(receiver, router.channels()::peer, ownWork, config.messageBytesMax() / 4);
    schedule = new ScheduleApi(onDemand, pages, leaderSchedules, sender);
    recordPublish = new RecordPublishApi(publish);
    recordRead = new RecordReadApi(router, settings, security.time());

    atomic = new AtomicApi(publish, groupCalls);
    offsets = new OffsetRouting(router, sender, new LeaderOffsetCalls(router));
    OrderedWork orderedWork = new OrderedWork(router, groupCalls, offsets);
    topics = new TopicApi(topicCalls, onDemand, pages, self, orderedWork, sender);
    groups = new GroupApi(router, pages, groupCalls, offsets);
    kafkaGroups =
        new KafkaGroupApi(router, groupCalls, offsets, grouping.coordinators(), transactionCalls);
    kafkaTransactions = new KafkaTransactionApi(groupCalls, transactionCalls);
    kafkaListings = new KafkaListingApi(groupCalls, transactionCalls, offsets);
    shareGroups = new ShareGroupApi(groupCalls, offsets, kafkaGroups);
    members = new MemberApi(router, groupCalls, offsets, settings, traces);
    WorkContext forWork =
        new WorkContext(
            router,
            groupCalls,
            new PublishForCaller(publish),
            new DeadLetterTopics(router, topics, audit),
            quotas,
            settings,
            traces,
            budget);
    dispatchers =
        new Dispatchers(forWork, grouping.time(), new JobMeters(nodeMeters), gate::isOpen);
    var queues = new ReceiveQueues(forWork, dispatchers);
    work = new WorkApi(queues, pages, offsets, leaving);
    shareRecords = new ShareRecordApi(queues);
    transactionAdmin =
        new TransactionAdminApi(transactionCalls, grouping.partitions(), grouping.time(), pages);
    grouping.coordinators().expireUnless(new HeldPositions(router, offsets, ownWork));
  }

  /**
   * Authenticates a call and counts it against its caller's quota, or throws a FlotillaException.
   * May wait briefly for the metadata, if the token is unknown.
   *
   * @param loggedIn gets the caller, whom the account must charge from then on; may reject the call
   */
  public Admission admit(Arrival call, Consumer<Caller> loggedIn) {
    return gate.admit(call, loggedIn);
  }

  public AccessApi access() {
    return access;
  }

  public BackupApi backup() {
    return backup;
  }

  public JoinApi joins() {
    return joins;
  }

  public TopicApi topics() {
    return topics;
  }

  public CatalogApi catalog() {
    return catalog;
  }

  public ClusterApi cluster() {
    return cluster;
  }

  public SettingsApi clusterSettings() {
    return clusterSettings;
  }

  public TopologyApi topology() {
    return topology;
  }

  public PublishApi publish() {
    return publish;
  }

  public AtomicApi atomic() {
    return atomic;
  }

  public CommandSender sender() {
    return sender;
  }

  /** For the services between nodes, and the backup. */
  public TransactionCalls transactionCalls() {
    return transactionCalls;
  }

  public CommandReceiver receiver() {
    return receiver;
  }

  public ScheduleApi schedule() {
    return schedule;
  }

  /** For the services between nodes. */
  public LeaderSchedules leaderSchedules() {
    return leaderSchedules;
  }

  public RecordPublishApi recordPublish() {
    return recordPublish;
  }

  public RecordReadApi recordRead() {
    return recordRead;
  }

  public ReadApi read() {
    return read;
  }

  public GroupApi groups() {
    return groups;
  }

  public KafkaGroupApi kafkaGroups() {
    return kafkaGroups;
  }

  public KafkaTransactionApi kafkaTransactions() {
    return kafkaTransactions;
  }

  public KafkaListingApi kafkaListings() {
    return kafkaListings;
  }

  public ShareGroupApi shareGroups() {
    return shareGroups;
  }

  public MemberApi members() {
    return members;
  }

  public TransactionAdminApi transactionAdmin() {
    return transactionAdmin;
  }

  public ShareRecordApi shareRecords() {
    return shareRecords;
  }

  public WorkApi work() {
    return work;
  }

  /** For the services between nodes. */
  public Dispatchers dispatchers() {
    return dispatchers;
  }

  /** The budget of this node's callers. Its threads end with the broker. */
  public Budget budget() {
    return budget;
  }

  /** The time on this node's clock, in milliseconds since 1970. */
  public long unixMs() {
    return clock.unixMs();
  }

  public RequestMeters meters() {
    return meters;
  }

  /** The console's login check. It authenticates users in the same way as {@link #admit}. */
  public ConsoleLogins consoleLogins() {
    return consoleLogins;
  }

  /** For listeners whose clients log in once for each connection. */
  public ConnectionLogins connectionLogins() {
    return connectionLogins;
  }

  /** For the services between nodes. */
  public SelfDescription self() {
    return self;
  }

  /** For the services between nodes. */
  public OpenStreams streams() {
    return streams;
  }

  /** For the upkeep. */
  public GroupCalls groupCalls() {
    return groupCalls;
  }

  /** For the upkeep. */
  public OffsetRouting offsets() {
    return offsets;
  }

  /** How long a connection must outlive its maximum age, so that streams get their full grace. */
  public Duration connectionGrace() {
    return streams.connectionGrace();
  }

  /** Starts the periodic tasks. */
  public void start() {
    connectivity.start();
    if (secured) {
      rules.start(streams::checkCallers);
    }
  }

  /** Rejects new calls of clients, and stops the periodic tasks. */
  public void leave() {
    gate.close();
    recordRead.leave();
    leaving.complete(null);
    connectivity.close();
    rules.close();
  }

  /** Sends GoAway on all streams, so that they end within this time. */
  public void endStreams(Duration within) {
    streams.goAway(
        "the node is shutting down: continue on another one",
        within.minus(OpenStreams.END_MAX.multipliedBy(2)));
  }

  /** Waits for the call threads. Call it when the listeners have ended their calls. */
  public void close() {
    budget.close();
    audit.endPeriod();
  }
}
