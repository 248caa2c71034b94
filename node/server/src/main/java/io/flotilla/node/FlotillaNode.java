package io.flotilla.node;

import com.google.common.collect.Maps;
import io.flotilla.batch.BatchLimits;
import io.flotilla.node.backup.BackupNode;
import io.flotilla.node.backup.Backups;
import io.flotilla.node.backup.Commits;
import io.flotilla.node.broker.Broker;
import io.flotilla.node.broker.cluster.ClusterDependencies;
import io.flotilla.node.broker.group.GroupDependencies;
import io.flotilla.node.broker.request.BrokerSettings;
import io.flotilla.node.bucket.Buckets;
import io.flotilla.node.budget.Budget;
import io.flotilla.node.cleanup.LogCleaner;
import io.flotilla.node.config.HeapShare;
import io.flotilla.node.config.MemoryPlan;
import io.flotilla.node.config.NodeConfig;
import io.flotilla.node.config.PartitionConfig;
import io.flotilla.node.config.RaftConfig;
import io.flotilla.node.controller.Controller;
import io.flotilla.node.controller.MemberRepair;
import io.flotilla.node.controller.MetadataProposer;
import io.flotilla.node.controller.NodeWatch;
import io.flotilla.node.controller.ReplicaBalancer;
import io.flotilla.node.coordinator.CoordinatorLog;
import io.flotilla.node.coordinator.CoordinatorRuntime;
import io.flotilla.node.coordinator.GroupTime;
import io.flotilla.node.coordinator.group.GroupCoordinators;
import io.flotilla.node.coordinator.transaction.TransactionCoordinators;
import io.flotilla.node.core.StateMachine;
import io.flotilla.node.core.log.LogListener;
import io.flotilla.node.core.machine.PartitionRaftGroupMachine;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.transaction.TransactionMachine;
import io.flotilla.node.disk.DiskGuard;
import io.flotilla.node.disk.DiskStatus;
import io.flotilla.node.disk.FullDisks;
import io.flotilla.node.grpc.ServiceHealth;
import io.flotilla.node.grpc.peer.PeerService;
import io.flotilla.node.membership.DamagedData;
import io.flotilla.node.membership.HealthMonitor;
import io.flotilla.node.membership.Membership;
import io.flotilla.node.membership.PeerRaftGroupSource;
import io.flotilla.node.membership.PeerReports;
import io.flotilla.node.membership.RaftGroupSizes;
import io.flotilla.node.membership.Recovery;
import io.flotilla.node.membership.Registration;
import io.flotilla.node.membership.ReportExchange;
import io.flotilla.node.metrics.NodeMeters;
import io.flotilla.node.metrics.TrafficMeters;
import io.flotilla.node.model.IdentityCheck;
import io.flotilla.node.model.NodeClock;
import io.flotilla.node.model.Time;
import io.flotilla.node.model.TrustedTime;
import io.flotilla.node.net.SenderHeaders;
import io.flotilla.node.observe.LeaderChanges;
import io.flotilla.node.observe.MetricSources;
import io.flotilla.node.observe.MetricsSetup;
import io.flotilla.node.partition.LeaderBalancer;
import io.flotilla.node.partition.PartitionSet;
import io.flotilla.node.raft.RaftHost;
import io.flotilla.node.raft.group.AddressBook;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.node.router.MetadataFeed;
import io.flotilla.node.router.MetadataImages;
import io.flotilla.node.router.MetadataObserver;
import io.flotilla.node.router.MetadataRaftGroup;
import io.flotilla.node.router.Outages;
import io.flotilla.node.router.PeerChannels;
import io.flotilla.node.router.Router;
import io.flotilla.node.router.SettingsInForce;
import io.flotilla.node.security.NodeSecurity;
import io.flotilla.node.startup.Bootstrap;
import io.flotilla.node.startup.DataFolder;
import io.flotilla.node.startup.IdentityFile;
import io.flotilla.node.startup.LocalMetadata;
import io.flotilla.node.startup.LostHistories;
import io.flotilla.node.startup.MachineMemory;
import io.flotilla.node.startup.NodeProbe;
import io.flotilla.node.startup.Stage;
import io.flotilla.node.startup.StartupRecovery;
import io.flotilla.node.startup.Version;
import io.flotilla.node.startup.WarmUp;
import io.flotilla.node.store.Store;
import io.flotilla.node.store.rocks.RocksSettings;
import io.flotilla.node.trace.Traces;
import io.flotilla.node.upkeep.ScheduleTimer;
import io.flotilla.node.upkeep.Scrubber;
import io.flotilla.node.upkeep.Upkeep;
import io.flotilla.proto.internal.v1.TransactionCallRequest;
import io.flotilla.proto.internal.v1.TransactionCallResponse;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.task.TaskThread;
import io.flotilla.text.DisplayFormat;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node: builds the layers bottom-up and closes them top-down. Starting and closing block, and
 * each runs on one thread.
 */
public final class FlotillaNode implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(FlotillaNode.class);
  private static final Duration HAND_OVER_MAX = Duration.ofSeconds(3);
  private static final Duration REPORT_MAX = Duration.ofSeconds(5);

  private final NodeConfig config;
  private final IdentityFile identityFile;

  private final ServiceHealth health = new ServiceHealth();
  private final MetadataImages images = new MetadataImages();
  final Store store;
  private final RaftHost raft;
  private volatile LongSupplier rebuildBytes = () -> 0;
  private final LeaderBalancer balancer;
  private final LogCleaner cleaner;
  private final PeerChannels channels;
  private final AddressBook book;
  private final NodeProbe probe;
  private final Membership membership;
  private final MemberRepair members;
  private final ReplicaBalancer replicas;
  private final PeerReports peers;
  private final HealthMonitor monitor;
  private final Registration registration;
  private final DamagedData damaged;
  private final Scrubber scrubber;
  private final Backups backups;
  private final Broker broker;
  private final Upkeep upkeep;
  private final Listeners listeners;
  final NodeMeters meters;
  private final MetricsSetup metricsSetup;
  private final Web web;
  private final NodeSecurity security;
  private final Traces traces;
  private final GroupCoordinators consumerGroups;
  private final TaskThread coordinatorThread =
      new TaskThread("flotilla-coordinator", "coordinator task failed");
  private volatile Stage stage = Stage.FORMING;

  // RoleChanges or tests use these, too.
  final DiskGuard diskGuard;
  final Router router;
  final BiConsumer<String, Throwable> fatal;
  final IdentityCheck identity;
  final LocalMetadata metadata = new LocalMetadata(images);
  final PartitionSet partitions;
  final CoordinatorRuntime coordinators;
  final ReportExchange reports;
  final MetadataObserver observer;
  final LeaderChanges leaderChanges = new LeaderChanges(Time.SYSTEM);
  final LostHistories lost;

  /**
   * @param fatal called, on any thread, when the process must stop
   */
  public FlotillaNode(NodeConfig config, BiConsumer<String, Throwable> fatal) {
    this(config, new NodeClock(), fatal);
  }

  /** A node whose clock a test may advance. */
  public FlotillaNode(NodeConfig config, NodeClock clock, BiConsumer<String, Throwable> fatal) {
    new DataFolder(config.dir()).open();
    this.config = config;
    this.fatal =
        (what, cause) -> {
          health.end();
          fatal.accept(what, cause);
        };
    meters = new NodeMeters(config.id(), config.metrics());
    TrafficMeters traffic = new TrafficMeters(meters, config.metrics().topicsMax(), Time.SYSTEM);
    BatchLimits limits = BatchLimits.defaults().withBatchBytesMax(config.batchBytesMax());
    // First, since later steps may need the space it reserves.
    diskGuard =
        new DiskGuard(config.disk(), config.dir(), List.of(DataFolder.STORE, DataFolder.RAFT));
    MemoryPlan memory = MachineMemory.plan(config);
    RaftConfig raftConfig = config.raft().withHeap(memory.raftCache(), memory.keptLogHeap());
    PartitionConfig partitionConfig = memory.partitions(config);
    identityFile = new IdentityFile(config.dir());
    var inForce =
        new SettingsInForce(
            config.id(),
            SettingsInForce.configured(config),
            images::get,
            config.dir().resolve("reported-settings"));
    security = new NodeSecurity(config, clock, () -> inForce.values().getUserSubjects());
    identity =
        new IdentityCheck(identityFile.open(config.id()), config.self().grpcAddress(), Time.SYSTEM);
    channels =
        new PeerChannels(config.grpc().messageBytesMax(), security, new SenderHeaders(identity));
    book = new AddressBook(config.nodes());
    book.configuredEarlier(identityFile.addresses());
    probe = new NodeProbe(identity, book, channels);
    StartupRecovery startup =
        new StartupRecovery(
            config,
            new RocksSettings(memory.store(), memory.writeBuffers(), memory.openFilesMax())
                .withReclaimable(this::reclaimableBytes)
                .withEraseWithin(config.disk().eraseWithin()),
            identityFile,
            probe,
            this.fatal);
    store = startup.openStore();
    damaged = new DamagedData(config.dir(), diskGuard::status);

    raft =
        new RaftHost(
            raftConfig,
            config.dir().resolve(DataFolder.RAFT),
            identity,
            book,
            store,
            this::open,
            new RoleChanges(this),
            security);
    raft.logPurge().eraseWithin(config.disk().eraseWithin());
    rebuildBytes = raft.rebuilds()::bytesLeft;
    lost = new LostHistories(config.dir(), store, raft, metadata::image);
    partitions =
        new PartitionSet(raft, store, raftConfig, partitionConfig, limits, clock, images::get);
    FullDisks disks = new FullDisks(config.id(), diskGuard::status, diskGuard.budget());
    peers = new PeerReports(disks, Time.SYSTEM);
    Supplier<Map<Integer, Long>> otherClocks =
        () -> Maps.transformValues(peers.clocks(), ms -> ms + clock.aheadMs());
    security.time().follow(otherClocks, () -> book.nodes().size());
    TrustedTime trusted = new TrustedTime(config.id(), clock, otherClocks);
    GroupTime time = new GroupTime(trusted, clock);
    partitions.refuseBy(disks);
    partitions.measureBy(traffic);
    balancer =
        new LeaderBalancer(raft, partitions, images::get, Time.SYSTEM, config.raft().balanceHold());
    MetadataProposer proposer = new MetadataProposer(raft, security.time());
    int entryBytesMax = raftConfig.entryBytesMax();
    NodeWatch watch = new NodeWatch(raft, peers::silence, Time.SYSTEM);
    Controller controller =
        new Controller(raft, proposer, images::get, partitionConfig, entryBytesMax, disks, watch);
    observer = new MetadataObserver(raft, store, images, book, channels, config.dir());
    MetadataRaftGroup group =
        new MetadataRaftGroup(raft, images, observer, new MetadataFeed(raft, store, images));
    router =
        new Router(config.id(), raft, partitions, group, channels, proposer, book, inForce, clock);
    coordinators =
        new CoordinatorRuntime(
            clock.timers(coordinatorThread),
            time,
            Budget::threadNanos,
            images::get,
            id -> CoordinatorLog.of(partitions.get(id)),
            this::send);
    consumerGroups =
        new GroupCoordinators(
            coordinators,
            inForce::offsetRetention,
            router.outages()::ms,
            MetricsSetup.rebalanceTimes(meters));
    var transactions =
        new TransactionCoordinators(
            coordinators,
            TransactionMachine.Limits.ofHeap(HeapShare.transactionBytesMax()),
            disks,
            new SecureRandom()::nextLong);
    membership = Membership.of(router, raft);
    monitor = new HealthMonitor(router, peers, membership.readiness(), diskGuard.folders());
    partitions.leaveWhen(router::isCaughtUp);
    members =
        new MemberRepair(raft, images::get, command -> router.propose(command, REPORT_MAX, null));
    Recovery recovery = new Recovery(group, partitions);
    replicas = controller.balancer(new RaftGroupSizes(router, recovery));
    reports = new ReportExchange(identity, diskGuard, book, router, channels, recovery, peers);
    raft.rebuildFrom(new PeerRaftGroupSource(router));
    membership.readiness().whenReady(this::becameReady);
    registration =
        new Registration(router, membership.readiness(), config, identity.self(), Version.get());
    Time agreed = security.time();
    var buckets = new Buckets(config.backup());
    var parts =
        new BackupNode(
            config, router, raft, store, partitions, controller, disks, agreed, trusted, buckets);
    backups =
        new Backups(
            parts, this::send, new Commits(this::askCoordinator, MetricsSetup.pauseTimes(meters)));
    var settings = BrokerSettings.of(config, memory.grpc(config), limits);
    cleaner =
        new LogCleaner(
            partitions, images::get, inForce::cleanupDefaults, trusted, backups::clusterId);
    traces = Traces.of(config.tracing(), config.id(), Version.get());
    scrubber =
        new Scrubber(
            partitionConfig,
            membership.replicas(),
            partitions,
            this::send,
            Time.SYSTEM,
            config.dir().resolve(DataFolder.STORE));
    var facts = Web.facts(config, leaderChanges, identity, lost);
    var grouping =
        new GroupDependencies(
            consumerGroups, transactions, partitions, inForce::offsetRetention, time);
    var timer = new ScheduleTimer(partitions, router::image, time::dueMs);
    broker =
        new Broker(
            settings,
            router,
            new ClusterDependencies(
                controller, replicas, recovery, identity, peers::silence, diskGuard::status, facts),
            grouping,
            timer,
            backups,
            security,
            meters,
            traces);
    upkeep = new Upkeep(broker, router, grouping, timer);
    var forPeers =
        new PeerService(
            router,
            identity,
            broker.self(),
            broker.receiver(),
            reports,
            membership,
            partitions.exports());
    var forNodes = Listeners.forNodes(forPeers, consumerGroups, backups, broker);
    listeners = new Listeners(config, settings, broker, identity, security, health, forNodes);
    broker.budget().limitBuffers(() -> memory.bufferBytes(config, raft.groups().size()));
    MetricsSetup.transactions(meters, transactions, time);
    metricsSetup =
        new MetricsSetup(
            meters,
            traffic,
            new MetricSources(
                config,
                images::get,
                inForce::topicDefaults,
                diskGuard::status,
                router.clock(),
                store,
                raft,
                partitions,
                consumerGroups,
                upkeep.unclaimedLag(),
                scrubber,
                cleaner,
                replicas::stuckGroups,
                security,
                leaderChanges,
                backups));
    web =
        new Web(
            config,
            security,
            broker,
            listeners.grpc::port,
            () -> stage.obstacle(raft, membership, probe, recovery, images.get()),
            meters::scrape,
            metricsSetup::partitions);
  }

  /** The store leaves a tenth of the disk free. Writers and rebuilds may need more than that. */
  private long reclaimableBytes() {
    DiskStatus disk = diskGuard.status();
    long forWriters = config.disk().acceptFrom(disk.totalBytes()) - disk.totalBytes() / 10;
    return disk.keptLogBytes() - Math.max(0, forWriters) - rebuildBytes.getAsLong();
  }

  private void becameReady() {
    if (config.joins()) {
      identityFile.writeInstance(config.advertised().instance());
    }
    health.whole();
  }

  private StateMachine open(long group) {
    if (group == RaftGroupIds.METADATA) {
      return metadata.open(store);
    }
    return new PartitionRaftGroupMachine(
        group, store, LogListener.late(() -> partitions), coordinators.opening(group, store));
  }

  /** For the layers below the broker, which are built before it. */
  private List<CompletableFuture<AppendOutcome>> send(
      List<PartitionCommand> commands, Duration timeout) {
    return broker.sender().send(commands, timeout);
  }

  private CompletableFuture<TransactionCallResponse> askCoordinator(
      TransactionCallRequest.Builder request, Duration timeout) {
    return broker.transactionCalls().callOnce(request, timeout);
  }

  /** The layer that listeners call. */
  public Broker broker() {
    return broker;
  }

  /** Sets the listener for this node's removal. The node must then stop. */
  public void whenRemoved(Runnable listener) {
    reports.whenRemoved(listener);
  }

  /** Starts, and returns when this node serves. */
  public void start() throws InterruptedException {
    long started = System.nanoTime();
    images.listen(() -> learnRecoveries(images.get()));
    images.listen(partitions::metadataChanged);
    images.listen(consumerGroups::metadataChanged);
    images.listen(lost::metadataChanged);
    images.listen(backups::metadataChanged);
    security.start();
    diskGuard.start(raft.logPurge()::extraBytes, raft::unwrittenBytes);
    listeners.start();
    broker.start();
    upkeep.start();
    web.start();
    MetadataImage known = observer.stored();
    var others = new Bootstrap(config, known, probe).enter(identityFile, reports::calledBy);
    learnRecoveries(known);
    probe.endWait();
    stage = Stage.OPENING;
    reports.start(known);
    raft.start();
    others.forEach(reports.recovery()::compareIfOnlyVoter);
    metadata.start(raft, observer, probe);
    monitor.start(broker.streams()::redirect);
    partitions.start();
    coordinators.start();
    coordinatorThread.repeat(Outages.CHECK_EVERY, Outages.CHECK_EVERY, router.outages()::check);
    balancer.postponeWhile(consumerGroups::awaitsMember);
    balancer.start();
    cleaner.start(router.clock(), config.topics().cleanupInterval());
    members.start();
    replicas.start();
    scrubber.start();
    backups.start();
    stage = Stage.REGISTERING;
    registration.await();
    health.follow(
        reports.recovery()::obstacle,
        () -> !raft.divergence().diverged().isEmpty() || monitor.repelsClients());
    damaged.start(membership.replicas(), reports.recovery());
    listeners.grpc.ready(true);
    stage = Stage.SERVING;
    LOG.info(
        "node serves node={} grpc={} cluster={} ms={}",
        config.id(),
        DisplayFormat.address(config.self().host(), listeners.grpc.port()),
        identity.self().clusterId(),
        (System.nanoTime() - started) / 1_000_000);
  }

  private void learnRecoveries(MetadataImage image) {
    identity.learnRecoveries(image.recoveries(), image.recoveredUnixMs());
  }

  /** Runs the {@link WarmUp}. Call it once per process, after {@link #start}. */
  public void warmUp() {
    WarmUp.run(router);
  }

  /** Transfers leaderships, lets calls end, and closes. No acknowledged data is lost. */
  @Override
  public void close() {
    end(false);
  }

  /**
   * Simulates a crash as far as a running process can: transfers no leadership, aborts calls, and
   * does not flush the store. Data already written to files remains.
   */
  public void kill() {
    end(true);
  }

  private void end(boolean killed) {
    LOG.info("node {} node={}", killed ? "is killed" : "stops", config.id());
    Closing closing = new Closing();
    if (!killed) {
      closing.step(() -> membership.departure().await(config.raft().stopWaitMax(), peers::silence));
    }
    closing.step(registration::close);
    closing.step(health::close);
    closing.step(web::closeConsole);
    listeners.grpc.ready(false);
    stage = Stage.LEAVING;
    closing.step(killed ? balancer::close : () -> balancer.handOver(HAND_OVER_MAX));
    closing.step(upkeep::close);
    listeners.close(killed, closing);
    closing.step(backups::close);
    closing.step(monitor::close);
    closing.step(damaged::close);
    closing.step(reports::close);
    closing.step(observer::close);
    closing.step(scrubber::close);
    closing.step(replicas::close);
    closing.step(members::close);
    closing.step(balancer::close);
    closing.step(cleaner::close);
    closing.step(web::close); // Components closed after this have no metrics.
    closing.step(metricsSetup::close);
    closing.step(meters::close);
    closing.step(traces::close);
    closing.step(security::close);
    closing.step(coordinators::close);
    closing.step(coordinatorThread::finish);
    closing.step(partitions::close);
    closing.step(channels::close);
    closing.step(lost::close);
    closing.step(raft::close);
    closing.step(killed ? () -> {} : store::flush);
    closing.step(store::close);
    closing.step(diskGuard::close);
    closing.end();
    LOG.info("node stopped node={}", config.id());
  }
}
