package dev.sluice.roller.cluster;

import static dev.sluice.roller.cluster.client.MissingAclCollector.ALTER;
import static dev.sluice.roller.cluster.client.MissingAclCollector.DESCRIBE;

import dev.sluice.planner.Planner;
import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.config.CurrentConfig;
import dev.sluice.planner.config.DesiredConfig;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.journal.RollRequest;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.observe.NodeRole;
import dev.sluice.planner.observe.NodeStatus;
import dev.sluice.planner.observe.Observed;
import dev.sluice.planner.observe.Observed.Known;
import dev.sluice.planner.observe.Observed.Missing;
import dev.sluice.planner.observe.Obstacles;
import dev.sluice.planner.observe.PartitionTable;
import dev.sluice.planner.observe.PlatformStatus;
import dev.sluice.planner.observe.PlatformStatus.RestartRequest;
import dev.sluice.planner.observe.PlatformStatus.RestartTrigger;
import dev.sluice.planner.observe.ProcessState;
import dev.sluice.planner.observe.QuorumStatus;
import dev.sluice.planner.observe.Reassignments;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.roller.ClusterStateSource;
import dev.sluice.roller.LogRecoveryProbe;
import dev.sluice.roller.Observation;
import dev.sluice.roller.Platform;
import dev.sluice.roller.RollNode;
import dev.sluice.roller.cluster.client.AdminClients;
import dev.sluice.roller.cluster.client.MissingAclCollector;
import dev.sluice.roller.cluster.client.ParallelProbeRunner;
import dev.sluice.roller.cluster.client.PermanentErrorDetector;
import dev.sluice.roller.cluster.partition.PartitionProbe;
import dev.sluice.roller.cluster.partition.ReplicationProbe;
import dev.sluice.roller.verify.VerifySettings;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.ListPartitionReassignmentsOptions;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.AuthenticationException;

/**
 * Observes a Kafka cluster with concurrent probes that share a deadline and fail independently.
 *
 * <p>Use only on the roll thread.
 */
public final class ClusterObserver implements ClusterStateSource, AutoCloseable {

  /**
   * Describing partitions takes many requests. By default, a slower result would be too stale to
   * use.
   */
  private static final int PARTITION_TIMEOUT_FACTOR = 3;

  private static final String PARTITIONS_NOT_NEEDED =
      "not fetched because no pending action needs them";

  private final Context context;

  private final NodeConfigComparer configComparer;
  private final Clock clock;
  private final UnmanagedNodeTracker unmanagedNodes;
  private final ParallelProbeRunner probeRunner;
  private final ParallelProbeRunner partitionProbeRunner;
  private final NodeListenerProbe listenerProbe;
  private final QuorumLossDetector quorumLossDetector = new QuorumLossDetector();

  /** The nodes with the racks that they last registered, which they keep while they are down. */
  private final List<RollNode> nodesWithRacks;

  private final MissingAclCollector missingAcls = new MissingAclCollector();
  private final PermanentErrorDetector permanentErrors = new PermanentErrorDetector();

  private final ClusterMembershipProbe membership;

  /** By node ID and process start time, so that one process cannot vouch for the next. */
  private final Map<Map.Entry<Integer, Instant>, ReplicationProbe> replicationProbes =
      new HashMap<>();

  private Map<Integer, Node> latestBrokers = Map.of();

  /**
   * The observer's dependencies and settings.
   *
   * @param clusterId the expected cluster ID; responses from other clusters are rejected
   * @param nodes the nodes to observe
   * @param request the roll request; empty when only planning
   * @param timeout the timeout of one observation
   * @param unmanagedNodes by node ID, why a discovered node is not among the nodes
   */
  public record Context(
      String clusterId,
      AdminClients adminClients,
      Platform platform,
      LogRecoveryProbe recoveryProbe,
      DesiredConfigSource configSource,
      List<RollNode> nodes,
      Optional<RollRequest> request,
      Duration timeout,
      Map<Integer, String> unmanagedNodes,
      VerifySettings verify) {
    /** Creates a context without unmanaged nodes or optional checks. */
    public Context(
        String clusterId,
        AdminClients adminClients,
        Platform platform,
        LogRecoveryProbe recoveryProbe,
        DesiredConfigSource configSource,
        List<RollNode> nodes,
        Optional<RollRequest> request,
        Duration timeout) {
      this(
          clusterId,
          adminClients,
          platform,
          recoveryProbe,
          configSource,
          nodes,
          request,
          timeout,
          Map.of(),
          VerifySettings.NONE);
    }

    public Context {
      nodes = List.copyOf(nodes);
    }

    /** Returns a copy with the given request. */
    public Context withRequest(RollRequest newRequest) {
      return new Context(
          clusterId,
          adminClients,
          platform,
          recoveryProbe,
          configSource,
          nodes,
          Optional.of(newRequest),
          timeout,
          unmanagedNodes,
          verify);
    }
  }

  public ClusterObserver(Context context, Clock clock) {
    this.context = context;
    this.clock = clock;
    this.unmanagedNodes =
        new UnmanagedNodeTracker(context.nodes(), context.unmanagedNodes(), context.request());
    this.probeRunner = new ParallelProbeRunner(clock, context.timeout(), permanentErrors);
    this.configComparer =
        new NodeConfigComparer(
            context.clusterId(), context.configSource(), ConfigKeyCatalogLoader.load(), clock);
    this.partitionProbeRunner =
        new ParallelProbeRunner(
            clock, context.timeout().multipliedBy(PARTITION_TIMEOUT_FACTOR), permanentErrors);
    this.nodesWithRacks = new ArrayList<>(context.nodes());
    this.listenerProbe = new NodeListenerProbe(context, missingAcls);
    this.membership =
        new ClusterMembershipProbe(
            context.adminClients(), context.clusterId(), context.nodes(), context.timeout());
  }

  @Override
  public Observation observe(RollHistory history, RollPolicy policy) throws InterruptedException {
    return toObservation(withPartitions(observeWithoutPartitions(history, policy), history));
  }

  /** Returns the brokers that were last found registered, by ID. */
  Map<Integer, Node> brokers() {
    return latestBrokers;
  }

  /** Describes the partitions, by far the most expensive step, only if a broker needs a restart. */
  Observation observeWhileIdle(RollHistory history, RollPolicy policy) throws InterruptedException {
    BaseObservation base = observeWithoutPartitions(history, policy);
    return toObservation(
        Planner.needsPartitions(base.snapshot(), history, policy)
            ? withPartitions(base, history)
            : base.snapshot());
  }

  private Observation toObservation(ClusterSnapshot snapshot) {
    return new Observation(
        unmanagedNodes.track(snapshot, membership.knownBrokerIds()), nodesWithRacks);
  }

  private ClusterSnapshot withPartitions(BaseObservation base, RollHistory history)
      throws InterruptedException {
    ClusterSnapshot snapshot = base.snapshot();
    if (base.registeredBrokers() instanceof Missing<Map<Integer, Node>>(String reason)) {
      return snapshot.withPartitions(Observed.missing(reason));
    }
    var scope =
        partitionScope(
            snapshot, base.registeredBrokers().toOptional().orElseThrow().values(), history);
    Observed<PartitionTable> partitions =
        partitionProbeRunner
            .submit(
                "partitions",
                partitionProbeRunner.newDeadlineNanos(),
                () -> PartitionProbe.describe(context.adminClients(), scope, context.timeout()))
            .await();
    return new ClusterSnapshot(
        clock.instant(),
        snapshot.nodes(),
        snapshot.quorum(),
        partitions,
        snapshot.reassignments(),
        snapshot
            .obstacles()
            .plusErrors(List.of(), permanentErrors.drain(history, clock.instant())));
  }

  private PartitionProbe.Scope partitionScope(
      ClusterSnapshot snapshot, Collection<Node> brokers, RollHistory history) {
    Map<Integer, ReplicationProbe> probes = new HashMap<>();
    for (int id : history.nodes().keySet()) {
      NodeStatus status = snapshot.nodes().get(id);
      var restart = history.forNode(id).pendingRestart();
      if (status != null
          && restart.isPresent()
          && status.platform() instanceof Observed.Known<PlatformStatus>(var process, _)
          && restart.get().hasReplacedProcess(process)) {
        probes.put(
            id,
            replicationProbes.computeIfAbsent(
                Map.entry(id, process.since()), _ -> new ReplicationProbe()));
      }
    }
    replicationProbes.keySet().removeIf(key -> !probes.containsKey(key.getKey()));
    // A failed node may refuse to answer, and its own settings end with its rollback.
    Set<Integer> respondingIds =
        snapshot.nodes().values().stream()
            .filter(NodeStatus::responds)
            .filter(node -> !history.awaitsRollback(node.id()))
            .map(NodeStatus::id)
            .collect(Collectors.toSet());
    // Any unfenced broker may answer for the whole cluster, so all of them must be up to date.
    Optional<String> staleness =
        snapshot
            .quorum()
            .toOptional()
            .flatMap(
                quorum ->
                    brokers.stream()
                        .filter(
                            broker ->
                                !broker.isFenced()
                                    && respondingIds.contains(broker.id())
                                    && quorum.isLagging(broker.id()))
                        .findFirst())
            .map(
                broker ->
                    "broker "
                        + broker.id()
                        + " lags behind the metadata log and may report outdated ISRs");
    Set<Integer> desiredMinIsrs =
        context.nodes().stream()
            .filter(RollNode::isBroker)
            .flatMap(node -> configComparer.desired(node).flatMap(DesiredConfig::minIsr).stream())
            .collect(Collectors.toSet());
    return new PartitionProbe.Scope(brokers, respondingIds, desiredMinIsrs, staleness, probes);
  }

  /**
   * A snapshot without partitions, and the brokers to query for them if the cluster ID was
   * verified.
   */
  private record BaseObservation(
      ClusterSnapshot snapshot, Observed<Map<Integer, Node>> registeredBrokers) {}

  private BaseObservation observeWithoutPartitions(RollHistory history, RollPolicy policy)
      throws InterruptedException {
    context.adminClients().reloadCredentials();
    long deadlineNanos = probeRunner.newDeadlineNanos();
    var authenticationFailure = new AtomicReference<String>();
    var brokers =
        probeRunner.submit(
            "brokers",
            deadlineNanos,
            recordingAuthenticationFailure(
                "brokers", authenticationFailure, membership::fetchBrokers));
    var controllers =
        probeRunner.submit(
            "controllers",
            deadlineNanos,
            recordingAuthenticationFailure(
                "controllers",
                authenticationFailure,
                missingAcls.requiring(ALTER, NodeRole.CONTROLLER, membership::fetchControllers)));
    var quorum = probeRunner.submit("quorum", deadlineNanos, this::fetchQuorum);
    var reassignments =
        probeRunner.submit(
            "reassignments",
            deadlineNanos,
            missingAcls.requiring(DESCRIBE, NodeRole.BROKER, this::fetchReassignments));
    List<PendingNodeProbes> pendingProbes = new ArrayList<>();
    for (RollNode node : context.nodes()) {
      pendingProbes.add(submitProbes(node, deadlineNanos));
    }
    Observed<Map<Integer, Node>> registeredBrokers = brokers.await();
    Observed<Map<Integer, Node>> registeredControllers = controllers.await();
    if (registeredBrokers instanceof Known<Map<Integer, Node>>(var brokersById, _)) {
      latestBrokers = brokersById;
      nodesWithRacks.replaceAll(node -> withReportedRack(node, brokersById));
    }
    listenerProbe.addDiscoveredAddresses(registeredBrokers, registeredControllers);
    pendingProbes.replaceAll(
        probes ->
            probes.listenerProbe().isPresent()
                ? probes
                : probes.withListenerProbe(submitListenerProbe(probes.node(), deadlineNanos)));
    Observed<QuorumStatus> describedQuorum =
        awaitIfVerified(
            context.adminClients().controllers().isPresent()
                ? registeredControllers
                : registeredBrokers,
            quorum);
    Observed<Reassignments> activeReassignments = awaitIfVerified(registeredBrokers, reassignments);
    List<NodeProbeResults> results = new ArrayList<>();
    String failure = authenticationFailure.get();
    for (PendingNodeProbes probes : pendingProbes) {
      NodeProbeResults result = probes.awaitAll();
      // Rejected credentials hide part of the cluster. Marking every node as unknown blocks all
      // actions.
      results.add(
          failure == null
              ? result
              : new NodeProbeResults(
                  result.node(), Observed.missing(failure), result.recovery(), result.listener()));
    }
    Observed<QuorumStatus> quorumStatus =
        quorumLossDetector.evaluate(describedQuorum, results, clock.instant());
    SortedMap<Integer, NodeStatus> nodes = new TreeMap<>();
    for (NodeProbeResults probes : results) {
      nodes.put(
          probes.node().id(),
          toNodeStatus(probes, results, registeredBrokers, quorumStatus, history, policy));
    }
    ClusterSnapshot snapshot =
        new ClusterSnapshot(
            clock.instant(),
            nodes,
            quorumStatus,
            Observed.<PartitionTable>missing(PARTITIONS_NOT_NEEDED),
            activeReassignments,
            Obstacles.NONE.plusErrors(
                missingAcls.drain(), permanentErrors.drain(history, clock.instant())));
    return new BaseObservation(snapshot, registeredBrokers);
  }

  private static <T> Callable<T> recordingAuthenticationFailure(
      String target, AtomicReference<String> failure, Callable<T> request) {
    return () -> {
      try {
        return request.call();
      } catch (ExecutionException e) {
        if (e.getCause() instanceof AuthenticationException) {
          failure.set(
              "cannot authenticate with the "
                  + target
                  + ": "
                  + ParallelProbeRunner.errorMessage(e));
        }
        throw e;
      }
    };
  }

  /** Awaits a result, and discards it unless the same endpoint has confirmed the cluster ID. */
  private static <T> Observed<T> awaitIfVerified(
      Observed<Map<Integer, Node>> members, ParallelProbeRunner.PendingProbe<T> probe)
      throws InterruptedException {
    Observed<T> result = probe.await();
    return members instanceof Missing<Map<Integer, Node>>(String reason)
        ? Observed.missing(reason)
        : result;
  }

  /** Submits a node's probes. The listener probe is deferred if the address is not known yet. */
  private PendingNodeProbes submitProbes(RollNode node, long deadlineNanos) {
    String suffix = " of " + node.id();
    return new PendingNodeProbes(
        node,
        probeRunner.submit(
            "platform" + suffix, deadlineNanos, () -> context.platform().status(node)),
        probeRunner.submit(
            "recovery" + suffix, deadlineNanos, () -> context.recoveryProbe().probe(node)),
        listenerProbe.hasAddress(node)
            ? Optional.of(submitListenerProbe(node, deadlineNanos))
            : Optional.empty());
  }

  private ParallelProbeRunner.PendingProbe<NodeListenerProbe.Result> submitListenerProbe(
      RollNode node, long deadlineNanos) {
    return probeRunner.submit(
        PermanentErrorDetector.listenerKey(node.id()),
        deadlineNanos,
        () -> listenerProbe.probe(node));
  }

  private QuorumStatus fetchQuorum() throws Exception {
    Callable<QuorumStatus> request =
        () -> QuorumProbe.describe(context.adminClients(), context.timeout());
    // The controller client also fails this request if it only lacks Alter, which it needs to
    // bootstrap. Listing the reassignments detects a missing Describe in that case.
    return context.adminClients().controllers().isPresent()
        ? request.call()
        : missingAcls.requiring(DESCRIBE, NodeRole.BROKER, request).call();
  }

  private Reassignments fetchReassignments() throws Exception {
    var options =
        new ListPartitionReassignmentsOptions().timeoutMs((int) context.timeout().toMillis());
    Map<Integer, String> partitionByNode = new TreeMap<>();
    AdminClients.get(
            context.adminClients().brokers().listPartitionReassignments(options).reassignments(),
            context.timeout())
        .forEach(
            (partition, reassignment) ->
                reassignment
                    .replicas()
                    .forEach(id -> partitionByNode.putIfAbsent(id, partition.toString())));
    return Reassignments.of(partitionByNode);
  }

  private NodeStatus toNodeStatus(
      NodeProbeResults results,
      List<NodeProbeResults> allResults,
      Observed<Map<Integer, Node>> brokers,
      Observed<QuorumStatus> quorum,
      RollHistory history,
      RollPolicy policy) {
    RollNode node = results.node();
    Set<NodeRole> roles = actualRoles(node, brokers, quorum);
    Observed<Boolean> responsive =
        responsiveness(results, roles, quorum, policy.timeouts().startupTimeout());
    Observed<ConfigDiff> configDiff =
        configComparer.compare(
            node,
            currentConfig(results, roles),
            results.platform(),
            history,
            policy.configApprovals());
    List<CurrentConfig> peers =
        describedConfig(results, roles) instanceof Known<CurrentConfig>
            ? List.of()
            : allResults.stream()
                .filter(peer -> actualRoles(peer.node(), brokers, quorum).equals(roles))
                .flatMap(peer -> describedConfig(peer, roles).toOptional().stream())
                .toList();
    Optional<String> stranger =
        brokers.toOptional().flatMap(byId -> describeStranger(node, byId, context.nodes()));
    return new NodeStatus(
        node.id(),
        roles,
        crossCheck(results.platform(), responsive)
            .map(status -> withRequest(node, stranger.map(status::withReason).orElse(status))),
        results.recovery(),
        responsive,
        brokers.map(nodes -> roles.contains(NodeRole.BROKER) && isFenced(nodes, node)),
        configDiff,
        NodeListenerProbe.serverOf(results.listener()),
        configComparer.startupConfig(node, configDiff, peers));
  }

  /**
   * Falls back to the quorum status for a dedicated controller whose listener is not accessible.
   */
  private Observed<Boolean> responsiveness(
      NodeProbeResults results,
      Set<NodeRole> roles,
      Observed<QuorumStatus> quorum,
      Duration startupTimeout) {
    RollNode node = results.node();
    Observed<Boolean> probed =
        listenerProbe.responsiveness(node, results.listener(), results.platform(), startupTimeout);
    // A probe that failed outright may have reached a node of another cluster.
    boolean probeFailed =
        listenerProbe.hasAddress(node)
            && results.listener() instanceof Missing<NodeListenerProbe.Result>;
    if (roles.contains(NodeRole.BROKER)
        || context.adminClients().controllers().isPresent()
        || probeFailed) {
      return probed;
    }
    if (quorum instanceof Known<QuorumStatus>(QuorumStatus status, Instant at)
        && results.platform() instanceof Known<PlatformStatus>(PlatformStatus process, _)
        && status.isFetching(node.id(), Duration.between(process.localSince(), at))) {
      return Observed.known(true, at);
    }
    return listenerProbe.hasAddress(node)
        ? probed
        : Observed.missing("the metadata quorum does not report the controller as caught up");
  }

  /**
   * Returns the roles reported by Kafka, or the configured roles if Kafka does not report the node.
   */
  static Set<NodeRole> actualRoles(
      RollNode node, Observed<Map<Integer, Node>> brokers, Observed<QuorumStatus> quorum) {
    if (!(brokers instanceof Known<Map<Integer, Node>>(Map<Integer, Node> nodes, _)
        && quorum instanceof Known<QuorumStatus>(QuorumStatus status, _))) {
      return node.roles();
    }
    Set<NodeRole> roles = EnumSet.noneOf(NodeRole.class);
    if (nodes.containsKey(node.id())) {
      roles.add(NodeRole.BROKER);
    }
    if (status.voters().stream().anyMatch(voter -> voter.id() == node.id())) {
      roles.add(NodeRole.CONTROLLER);
    }
    return roles.isEmpty() ? node.roles() : roles;
  }

  /**
   * Distrusts a platform that reports a serving node as stopped, which would skip the safety
   * checks.
   */
  static Observed<PlatformStatus> crossCheck(
      Observed<PlatformStatus> platform, Observed<Boolean> responsive) {
    return platform instanceof Known<PlatformStatus>(PlatformStatus status, _)
            && !status.isRunning()
            && responsive instanceof Known<Boolean>(Boolean responds, _)
            && responds
        ? Observed.missing(
            status.processState() == ProcessState.PENDING
                ? "the process is stopping or starting, but Kafka responds"
                : "the process is reported as not running, but Kafka responds; if this persists, check the unit name or status command")
        : platform;
  }

  /** Keeps the last known rack of a fenced broker, which Kafka does not describe before 4.0. */
  static RollNode withReportedRack(RollNode node, Map<Integer, Node> brokers) {
    Node broker = brokers.get(node.id());
    return broker == null || (broker.isFenced() && !broker.hasRack())
        ? node
        : node.withRack(Optional.ofNullable(broker.rack()));
  }

  /**
   * Names the unknown broker that serves at a fenced broker's host, as after a change of node.id.
   */
  static Optional<String> describeStranger(
      RollNode node, Map<Integer, Node> brokers, List<RollNode> nodes) {
    if (!node.isBroker() || !isFenced(brokers, node)) {
      return Optional.empty();
    }
    Set<String> hosts = new HashSet<>();
    node.host().ifPresent(hosts::add);
    Optional.ofNullable(brokers.get(node.id())).map(Node::host).ifPresent(hosts::add);
    return brokers.values().stream()
        .filter(broker -> !broker.isFenced() && hosts.contains(broker.host()))
        .filter(broker -> nodes.stream().noneMatch(known -> known.id() == broker.id()))
        .findFirst()
        .map(
            broker ->
                "broker %d, which is not part of this roll, serves on its host %s; check node.id"
                    .formatted(broker.id(), broker.host()));
  }

  /** Treats an unregistered broker as fenced, because it serves no partitions either. */
  private static boolean isFenced(Map<Integer, Node> brokers, RollNode node) {
    Node broker = brokers.get(node.id());
    return broker == null || broker.isFenced();
  }

  private PlatformStatus withRequest(RollNode node, PlatformStatus platform) {
    Optional<RollRequest> request =
        context.request().filter(candidate -> candidate.includes(node.id()));
    if (request.isEmpty() || request.get().reason().isEmpty()) {
      return platform;
    }
    List<RestartRequest> requests = new ArrayList<>(platform.restartRequests());
    requests.add(
        new RestartRequest(
            RestartTrigger.ROLL, request.get().reason().get(), request.get().requestedAt()));
    return platform.withRestartRequests(requests);
  }

  private Observed<CurrentConfig> currentConfig(NodeProbeResults results, Set<NodeRole> roles) {
    if (!roles.contains(NodeRole.BROKER)
        && context.adminClients().forNode(results.node()).isEmpty()
        && results.platform() instanceof Known<PlatformStatus>(PlatformStatus process, Instant at)
        && process.isRunning()) {
      return Observed.known(CurrentConfig.UNDESCRIBED_CONTROLLER, at);
    }
    return describedConfig(results, roles);
  }

  private static Observed<CurrentConfig> describedConfig(
      NodeProbeResults results, Set<NodeRole> roles) {
    return NodeListenerProbe.configOf(results.listener())
        .map(
            entries ->
                CurrentConfig.of(
                    entries, roles.contains(NodeRole.BROKER), roles.contains(NodeRole.CONTROLLER)));
  }

  @Override
  public void close() {
    probeRunner.close();
    partitionProbeRunner.close();
  }
}
