// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import static dev.sluice.roller.runtime.client.MissingAclCollector.ALTER;
import static dev.sluice.roller.runtime.client.MissingAclCollector.DESCRIBE;

import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.config.CurrentConfig;
import dev.sluice.roller.planner.config.DesiredConfig;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.Observed.Missing;
import dev.sluice.roller.planner.snapshot.Obstacles;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.PlatformStatus.RestartRequest;
import dev.sluice.roller.planner.snapshot.PlatformStatus.RestartTrigger;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.planner.snapshot.Reassignments;
import dev.sluice.roller.planner.snapshot.Reassignments.Reassignment;
import dev.sluice.roller.planner.snapshot.ServerInfo;
import dev.sluice.roller.planner.snapshot.StartupConfig;
import dev.sluice.roller.runtime.ClusterStateSource;
import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.client.MissingAclCollector;
import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import dev.sluice.roller.runtime.client.ParallelProbeRunner.PendingProbe;
import dev.sluice.roller.runtime.client.PermanentErrorDetector;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.observe.check.VerifySettings;
import dev.sluice.roller.runtime.observe.partition.PartitionProbe;
import dev.sluice.roller.runtime.observe.partition.ReplicationProbe;
import dev.sluice.roller.runtime.observe.recovery.LogRecoveryProbe;
import dev.sluice.roller.runtime.platform.Platform;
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
import org.apache.kafka.clients.admin.ListPartitionReassignmentsOptions;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.AuthenticationException;
import org.jspecify.annotations.Nullable;

/**
 * Builds the planner's snapshot of a Kafka cluster.
 *
 * <p>An observation has two rounds. The first asks Kafka for its members, its quorum and its
 * reassignments, and probes each node's process, log recovery and listener. These probes run
 * concurrently under one deadline. The second round describes the partitions. A probe that fails
 * leaves only its own values missing.
 *
 * <p>Use only on the roll thread.
 */
public final class ClusterObserver implements ClusterStateSource, AutoCloseable {

  /**
   * Describing all partitions takes many requests, so it gets this multiple of the timeout. With
   * the default settings, a result that took longer would be too old to use.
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
  private final ReplicaHolders replicaHolders;

  /**
   * Keyed by node ID and process start time, so that a new process inherits no earlier progress.
   */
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
    this.replicaHolders = new ReplicaHolders(context.nodes());
    this.nodesWithRacks = new ArrayList<>(context.nodes());
    this.listenerProbe = new NodeListenerProbe(context, missingAcls);
    this.membership =
        new ClusterMembershipProbe(
            context.adminClients(), context.clusterId(), context.nodes(), context.timeout());
  }

  @Override
  public Observation observe(RollHistory history, RollPolicy policy) throws InterruptedException {
    BaseObservation base = observeWithoutPartitions(history, policy);
    return toObservation(withPartitions(base, history));
  }

  /** Returns the brokers that were last found registered, by ID. */
  public Map<Integer, Node> brokers() {
    return latestBrokers;
  }

  /** Describes the partitions, by far the most expensive step, only if a broker needs a restart. */
  public Observation observeWhileIdle(RollHistory history, RollPolicy policy)
      throws InterruptedException {
    BaseObservation base = observeWithoutPartitions(history, policy);
    if (Planner.needsPartitions(base.snapshot(), history, policy)) {
      return toObservation(withPartitions(base, history));
    }
    return toObservation(base.snapshot());
  }

  private Observation toObservation(ClusterSnapshot snapshot) {
    List<RollNode> nodes =
        nodesWithRacks.stream().map(listenerProbe::withDiscoveredAddress).toList();
    return new Observation(unmanagedNodes.track(snapshot, membership.knownBrokerIds()), nodes);
  }

  private ClusterSnapshot withPartitions(BaseObservation base, RollHistory history)
      throws InterruptedException {
    ClusterSnapshot snapshot = base.snapshot();
    if (base.registeredBrokers() instanceof Missing<Map<Integer, Node>>(String reason)) {
      ClusterSnapshot incomplete = snapshot.withPartitions(Observed.missing(reason));
      return replicaHolders.track(incomplete, base.registeredBrokers(), history);
    }
    Collection<Node> brokers = base.registeredBrokers().toOptional().orElseThrow().values();
    Observed<PartitionTable> partitions = describePartitions(snapshot, brokers, history);
    Observed<Reassignments> reassignments =
        addNewReassignments(snapshot.reassignments(), partitions);
    Instant now = clock.instant();
    Obstacles obstacles =
        snapshot.obstacles().plusErrors(List.of(), permanentErrors.drain(history, now));
    var complete =
        new ClusterSnapshot(
            now, snapshot.nodes(), snapshot.quorum(), partitions, reassignments, obstacles);
    return replicaHolders.track(complete, base.registeredBrokers(), history);
  }

  /**
   * Adds the reassignments that began while the partitions were being described. The replicas that
   * they add would otherwise look like replicas that have dropped out of the ISR.
   */
  private Observed<Reassignments> addNewReassignments(
      Observed<Reassignments> earlier, Observed<PartitionTable> partitions)
      throws InterruptedException {
    if (!partitions.toOptional().orElse(PartitionTable.EMPTY).hasOutOfSyncReplicas()) {
      return earlier;
    }
    long deadlineNanos = probeRunner.newDeadlineNanos();
    Observed<Reassignments> later =
        probeRunner.submit("new reassignments", deadlineNanos, this::fetchReassignments).await();
    return earlier.map(listed -> listed.plus(later.toOptional().orElse(Reassignments.NONE)));
  }

  private Observed<PartitionTable> describePartitions(
      ClusterSnapshot snapshot, Collection<Node> brokers, RollHistory history)
      throws InterruptedException {
    Set<Integer> respondingIds = respondingNodeIds(snapshot, history);
    Optional<String> staleness = findStaleMetadata(snapshot.quorum(), brokers, respondingIds);
    Map<Integer, ReplicationProbe> probes = updateReplicationProbes(snapshot, history);
    var scope =
        new PartitionProbe.Scope(brokers, respondingIds, desiredMinIsrs(), staleness, probes);

    Callable<PartitionTable> request =
        () -> PartitionProbe.describe(context.adminClients(), scope, context.timeout());
    long deadlineNanos = partitionProbeRunner.newDeadlineNanos();
    return partitionProbeRunner.submit("partitions", deadlineNanos, request).await();
  }

  /**
   * Returns a probe for each node that runs its change but is not accepted yet, by node ID.
   * Discards the probes of all other nodes.
   */
  private Map<Integer, ReplicationProbe> updateReplicationProbes(
      ClusterSnapshot snapshot, RollHistory history) {
    Map<Integer, ReplicationProbe> probes = new HashMap<>();
    for (NodeStatus node : snapshot.nodes().values()) {
      Optional<Change> change = history.forNode(node.id()).change().pending();
      Optional<PlatformStatus> process = node.platform().toOptional();
      if (change.isEmpty() || process.isEmpty()) {
        continue;
      }
      Optional<Restart> restart = change.get().restart();
      if (restart.isEmpty() || restart.get().hasReplacedProcess(process.get())) {
        var processKey = Map.entry(node.id(), process.get().since());
        probes.put(
            node.id(), replicationProbes.computeIfAbsent(processKey, _ -> new ReplicationProbe()));
      }
    }
    replicationProbes.keySet().removeIf(processKey -> !probes.containsKey(processKey.getKey()));
    return probes;
  }

  /**
   * Returns the nodes that can be asked for their min ISR. A node that awaits a rollback is left
   * out, because it may reject the request, and the rollback replaces its settings anyway.
   */
  private static Set<Integer> respondingNodeIds(ClusterSnapshot snapshot, RollHistory history) {
    Set<Integer> ids = new HashSet<>();
    for (NodeStatus node : snapshot.nodes().values()) {
      if (node.responds() && !history.awaitsRollback(node.id())) {
        ids.add(node.id());
      }
    }
    return ids;
  }

  /**
   * Describes the first broker whose metadata is outdated, if any. The Admin client may ask any
   * unfenced broker for the ISRs (KafkaAdminClient.describeTopics), so all of them must be up to
   * date.
   */
  private static Optional<String> findStaleMetadata(
      Observed<QuorumStatus> observedQuorum, Collection<Node> brokers, Set<Integer> respondingIds) {
    if (!(observedQuorum instanceof Known<QuorumStatus>(var quorum, _))) {
      return Optional.empty();
    }
    for (Node broker : brokers) {
      boolean mayAnswer = !broker.isFenced() && respondingIds.contains(broker.id());
      if (mayAnswer && quorum.isLagging(broker.id())) {
        return Optional.of(
            "broker " + broker.id() + " lags behind the metadata log and may report outdated ISRs");
      }
    }
    return Optional.empty();
  }

  /** Returns the values of {@code min.insync.replicas} that brokers will load when they restart. */
  private Set<Integer> desiredMinIsrs() {
    Set<Integer> values = new HashSet<>();
    for (RollNode node : context.nodes()) {
      if (node.isBroker()) {
        configComparer.desired(node).flatMap(DesiredConfig::minIsr).ifPresent(values::add);
      }
    }
    return values;
  }

  /**
   * The result of an observation's first round.
   *
   * @param snapshot has no partitions yet
   * @param registeredBrokers missing unless the brokers have confirmed the cluster ID
   */
  private record BaseObservation(
      ClusterSnapshot snapshot, Observed<Map<Integer, Node>> registeredBrokers) {}

  /**
   * The requests in flight that concern the whole cluster.
   *
   * @param loginFailure set if the brokers or the controllers reject Sluice's credentials
   */
  private record PendingClusterProbes(
      PendingProbe<Map<Integer, Node>> brokers,
      PendingProbe<Map<Integer, Node>> controllers,
      PendingProbe<QuorumStatus> quorum,
      PendingProbe<Reassignments> reassignments,
      AtomicReference<String> loginFailure) {}

  private BaseObservation observeWithoutPartitions(RollHistory history, RollPolicy policy)
      throws InterruptedException {
    context.adminClients().reloadCredentials();
    long deadlineNanos = probeRunner.newDeadlineNanos();
    PendingClusterProbes clusterProbes = submitClusterProbes(deadlineNanos);
    List<PendingNodeProbes> nodeProbes = new ArrayList<>();
    for (RollNode node : context.nodes()) {
      nodeProbes.add(submitNodeProbes(node, deadlineNanos));
    }

    // The member lists supply the addresses of the listeners that could not be probed so far.
    Observed<Map<Integer, Node>> brokers = clusterProbes.brokers().await();
    Observed<Map<Integer, Node>> controllers = clusterProbes.controllers().await();
    rememberMembers(brokers, controllers);
    nodeProbes.replaceAll(probes -> ensureListenerProbe(probes, deadlineNanos));

    Observed<Map<Integer, Node>> quorumSource = hasControllerClient() ? controllers : brokers;
    Observed<QuorumStatus> describedQuorum =
        awaitIfSameCluster(quorumSource, clusterProbes.quorum());
    Observed<Reassignments> reassignments =
        awaitIfSameCluster(brokers, clusterProbes.reassignments());
    List<NodeProbeResults> results =
        awaitNodeProbes(nodeProbes, clusterProbes.loginFailure().get());
    Observed<QuorumStatus> quorum =
        quorumLossDetector.evaluate(describedQuorum, results, clock.instant());

    SortedMap<Integer, NodeStatus> nodes = new TreeMap<>();
    for (NodeProbeResults result : results) {
      NodeStatus status = toNodeStatus(result, results, brokers, quorum, history, policy);
      nodes.put(status.id(), status);
    }
    Instant now = clock.instant();
    Observed<PartitionTable> partitions = Observed.missing(PARTITIONS_NOT_NEEDED);
    Obstacles obstacles =
        Obstacles.NONE.plusErrors(missingAcls.drain(), permanentErrors.drain(history, now));
    var snapshot = new ClusterSnapshot(now, nodes, quorum, partitions, reassignments, obstacles);
    return new BaseObservation(snapshot, brokers);
  }

  private PendingClusterProbes submitClusterProbes(long deadlineNanos) {
    var loginFailure = new AtomicReference<String>();
    var brokers = recordingLoginFailure("brokers", loginFailure, membership::fetchBrokers);
    var fetchControllers =
        missingAcls.requiring(ALTER, NodeRole.CONTROLLER, membership::fetchControllers);
    var controllers = recordingLoginFailure("controllers", loginFailure, fetchControllers);
    var reassignments = missingAcls.requiring(DESCRIBE, NodeRole.BROKER, this::fetchReassignments);
    return new PendingClusterProbes(
        probeRunner.submit("brokers", deadlineNanos, brokers),
        probeRunner.submit("controllers", deadlineNanos, controllers),
        probeRunner.submit("quorum", deadlineNanos, this::fetchQuorum),
        probeRunner.submit("reassignments", deadlineNanos, reassignments),
        loginFailure);
  }

  /** Keeps the addresses and racks that Kafka reports, for use while the nodes are down. */
  private void rememberMembers(
      Observed<Map<Integer, Node>> brokers, Observed<Map<Integer, Node>> controllers) {
    if (brokers instanceof Known<Map<Integer, Node>>(var brokersById, _)) {
      latestBrokers = brokersById;
      nodesWithRacks.replaceAll(node -> withReportedRack(node, brokersById));
    }
    listenerProbe.addDiscoveredAddresses(brokers, controllers);
  }

  private List<NodeProbeResults> awaitNodeProbes(
      List<PendingNodeProbes> nodeProbes, @Nullable String rejection) throws InterruptedException {
    List<NodeProbeResults> results = new ArrayList<>();
    for (PendingNodeProbes probes : nodeProbes) {
      results.add(probes.awaitAll());
    }
    String loginFailure = context.adminClients().findLoginProblem().orElse(rejection);
    if (loginFailure != null) {
      // A failed login hides part of the cluster, and a node may be unable to start while the KDC
      // or the OAuth provider fails. Without a process status, every node counts as unknown, which
      // blocks all actions.
      Observed<PlatformStatus> unknown = Observed.missing(loginFailure);
      results.replaceAll(
          it -> new NodeProbeResults(it.node(), unknown, it.recovery(), it.listener()));
    }
    return results;
  }

  private boolean hasControllerClient() {
    return context.adminClients().controllers().isPresent();
  }

  /** Wraps a request, so that it also stores an authentication error in {@code failure}. */
  private static <T> Callable<T> recordingLoginFailure(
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

  /**
   * Awaits a response that carries no cluster ID, and discards it if it might be from another
   * cluster.
   *
   * @param members the member list from the same Admin client, which is known only if the cluster
   *     ID matched
   */
  private static <T> Observed<T> awaitIfSameCluster(
      Observed<Map<Integer, Node>> members, PendingProbe<T> probe) throws InterruptedException {
    Observed<T> result = probe.await();
    if (members instanceof Missing<Map<Integer, Node>>(String reason)) {
      return Observed.missing(reason);
    }
    return result;
  }

  /** Submits a node's probes. The listener probe is deferred if the address is not known yet. */
  private PendingNodeProbes submitNodeProbes(RollNode node, long deadlineNanos) {
    var process =
        probeRunner.submit(
            "platform of " + node.id(), deadlineNanos, () -> context.platform().status(node));
    var recovery =
        probeRunner.submit(
            "recovery of " + node.id(), deadlineNanos, () -> context.recoveryProbe().probe(node));
    var probes = new PendingNodeProbes(node, process, recovery, Optional.empty());
    return listenerProbe.hasAddress(node) ? ensureListenerProbe(probes, deadlineNanos) : probes;
  }

  /** Submits the probe of the node's listener, unless it has been submitted already. */
  private PendingNodeProbes ensureListenerProbe(PendingNodeProbes probes, long deadlineNanos) {
    if (probes.listenerProbe().isPresent()) {
      return probes;
    }
    RollNode node = probes.node();
    String key = PermanentErrorDetector.listenerKey(node.id());
    return probes.withListenerProbe(
        probeRunner.submit(key, deadlineNanos, () -> listenerProbe.probe(node)));
  }

  private QuorumStatus fetchQuorum() throws Exception {
    Callable<QuorumStatus> request =
        () -> QuorumProbe.describe(context.adminClients(), context.timeout());
    if (hasControllerClient()) {
      // Do not report an authorization error here as a missing Describe ACL, because connecting to
      // controllers also needs Alter (ControllerApis.handleDescribeCluster). The request that lists
      // reassignments detects a missing Describe ACL.
      return request.call();
    }
    return missingAcls.requiring(DESCRIBE, NodeRole.BROKER, request).call();
  }

  private Reassignments fetchReassignments() throws Exception {
    var options =
        new ListPartitionReassignmentsOptions().timeoutMs((int) context.timeout().toMillis());
    var response = context.adminClients().brokers().listPartitionReassignments(options);
    var reassignments = AdminClients.get(response.reassignments(), context.timeout());
    Map<String, Reassignment> byPartition = new HashMap<>();
    for (var entry : reassignments.entrySet()) {
      Set<Integer> replicaIds = Set.copyOf(entry.getValue().replicas());
      Set<Integer> addingIds = Set.copyOf(entry.getValue().addingReplicas());
      byPartition.put(entry.getKey().toString(), new Reassignment(replicaIds, addingIds));
    }
    return Reassignments.of(byPartition);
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
    Observed<Boolean> fenced =
        brokers.map(
            byId -> roles.contains(NodeRole.BROKER) && ReplicaHolders.isFenced(byId, node.id()));
    Observed<PlatformStatus> process =
        discardIfContradicted(results.platform(), responsive)
            .map(status -> withNodeIdHint(node, status, brokers))
            .map(status -> withRestartRequest(node, status));

    Observed<CurrentConfig> config = currentConfig(results, roles);
    Observed<ConfigDiff> diff =
        configComparer.compare(node, config, results.platform(), history, policy.configApprovals());
    // A node that cannot describe its config is compared with the nodes that have the same roles.
    List<CurrentConfig> peerConfigs = List.of();
    if (describedConfig(results, roles) instanceof Missing<CurrentConfig>) {
      peerConfigs = configsOfNodesWithRoles(roles, allResults, brokers, quorum);
    }
    StartupConfig startup = configComparer.startupConfig(node, diff, peerConfigs);

    ServerInfo server = NodeListenerProbe.serverOf(results.listener());
    return new NodeStatus(
            node.id(),
            roles,
            process,
            results.recovery(),
            responsive,
            fenced,
            diff,
            server,
            startup)
        .withHost(context.platform().hostOf(listenerProbe.withDiscoveredAddress(node)));
  }

  private static List<CurrentConfig> configsOfNodesWithRoles(
      Set<NodeRole> roles,
      List<NodeProbeResults> allResults,
      Observed<Map<Integer, Node>> brokers,
      Observed<QuorumStatus> quorum) {
    List<CurrentConfig> configs = new ArrayList<>();
    for (NodeProbeResults results : allResults) {
      if (actualRoles(results.node(), brokers, quorum).equals(roles)) {
        describedConfig(results, roles).toOptional().ifPresent(configs::add);
      }
    }
    return configs;
  }

  /**
   * Returns whether a node responds. If Sluice has no client for the controllers, a dedicated
   * controller also counts as responding while the quorum's leader sees it fetch.
   */
  private Observed<Boolean> responsiveness(
      NodeProbeResults results,
      Set<NodeRole> roles,
      Observed<QuorumStatus> quorum,
      Duration startupTimeout) {
    RollNode node = results.node();
    Observed<Boolean> probed =
        listenerProbe.responsiveness(node, results.listener(), results.platform(), startupTimeout);
    if (roles.contains(NodeRole.BROKER) || hasControllerClient()) {
      return probed;
    }
    boolean hasAddress = listenerProbe.hasAddress(node);
    if (hasAddress && results.listener() instanceof Missing<?>) {
      // The probe of the node's address gave no result, perhaps because another cluster answered
      // there. Report that, even if the quorum shows that the node is fetching.
      return probed;
    }
    if (quorum instanceof Known<QuorumStatus>(var status, Instant observedAt)
        && results.platform() instanceof Known<PlatformStatus>(var process, _)) {
      Duration uptime = Duration.between(process.localSince(), observedAt);
      if (status.isFetching(node.id(), uptime)) {
        return Observed.known(true, observedAt);
      }
    }
    if (hasAddress) {
      return probed;
    }
    return Observed.missing("the metadata quorum does not report the controller as caught up");
  }

  /**
   * Returns the roles reported by Kafka, or the configured roles if Kafka does not report the node.
   * {@link ReplicaHolders} adds the broker role of a node that only the partitions show as a
   * broker.
   */
  static Set<NodeRole> actualRoles(
      RollNode node, Observed<Map<Integer, Node>> brokers, Observed<QuorumStatus> quorum) {
    Optional<Map<Integer, Node>> brokersById = brokers.toOptional();
    Optional<QuorumStatus> quorumStatus = quorum.toOptional();

    Set<NodeRole> roles = EnumSet.noneOf(NodeRole.class);
    if (brokersById.isPresent() && brokersById.get().containsKey(node.id())) {
      roles.add(NodeRole.BROKER);
    }
    if (quorumStatus.isPresent() && quorumStatus.get().voter(node.id()).isPresent()) {
      roles.add(NodeRole.CONTROLLER);
    }
    if (roles.isEmpty() || brokersById.isEmpty() || quorumStatus.isEmpty()) {
      roles.addAll(node.roles());
    }
    return roles;
  }

  /**
   * Discards a process status that says "not running" while Kafka responds. A stopped node is
   * restarted without safety checks, so a wrong status could cause an outage.
   */
  static Observed<PlatformStatus> discardIfContradicted(
      Observed<PlatformStatus> platform, Observed<Boolean> responsive) {
    if (!(platform instanceof Known<PlatformStatus>(var process, _))) {
      return platform;
    }
    boolean responds = responsive.toOptional().orElse(false);
    if (process.isRunning() || !responds) {
      return platform;
    }
    if (process.processState() == ProcessState.PENDING) {
      return Observed.missing("the process is stopping or starting, but Kafka responds");
    }
    return Observed.missing(
        "the process is reported as not running, but Kafka responds; if this persists, check the unit name or status command");
  }

  /**
   * Keeps the last known rack of a fenced broker, which Kafka does not describe before 4.0
   * (KIP-1073).
   */
  static RollNode withReportedRack(RollNode node, Map<Integer, Node> brokers) {
    Node broker = brokers.get(node.id());
    if (broker == null || (broker.isFenced() && !broker.hasRack())) {
      return node;
    }
    return node.withRack(Optional.ofNullable(broker.rack()));
  }

  /** Adds an explanation to the status if the broker seems to run under another {@code node.id}. */
  private PlatformStatus withNodeIdHint(
      RollNode node, PlatformStatus status, Observed<Map<Integer, Node>> brokers) {
    Map<Integer, Node> brokersById = brokers.toOptional().orElse(Map.of());
    Optional<String> hint = describeUnknownBrokerOnHost(node, brokersById, context.nodes());
    return hint.map(status::withReason).orElse(status);
  }

  /**
   * If the node is a fenced broker, describes an unfenced broker on the same host that is not part
   * of the roll. That is how an accidental change of {@code node.id} shows.
   */
  static Optional<String> describeUnknownBrokerOnHost(
      RollNode node, Map<Integer, Node> brokers, List<RollNode> nodes) {
    if (!node.isBroker() || !ReplicaHolders.isFenced(brokers, node.id())) {
      return Optional.empty();
    }
    Set<String> hosts = new HashSet<>();
    node.host().ifPresent(hosts::add);
    Node registration = brokers.get(node.id());
    if (registration != null) {
      hosts.add(registration.host());
    }
    for (Node broker : brokers.values()) {
      boolean servesOnSameHost = !broker.isFenced() && hosts.contains(broker.host());
      if (servesOnSameHost && nodes.stream().noneMatch(known -> known.id() == broker.id())) {
        return Optional.of(
            "broker %d, which is not part of this roll, serves on its host %s; check node.id"
                .formatted(broker.id(), broker.host()));
      }
    }
    return Optional.empty();
  }

  /**
   * Adds a restart request to the status if the roll has a {@code --reason} and selects the node.
   */
  private PlatformStatus withRestartRequest(RollNode node, PlatformStatus status) {
    if (context.request().isEmpty()) {
      return status;
    }
    RollRequest roll = context.request().get();
    if (roll.reason().isEmpty() || !roll.includes(node.id())) {
      return status;
    }
    List<RestartRequest> requests = new ArrayList<>(status.restartRequests());
    requests.add(new RestartRequest(RestartTrigger.ROLL, roll.reason().get(), roll.requestedAt()));
    return status.withRestartRequests(requests);
  }

  /**
   * Returns the node's config, or a placeholder for a running controller that Sluice cannot ask.
   */
  private Observed<CurrentConfig> currentConfig(NodeProbeResults results, Set<NodeRole> roles) {
    boolean inaccessibleController =
        !roles.contains(NodeRole.BROKER)
            && context.adminClients().forNode(results.node()).isEmpty();
    if (inaccessibleController
        && results.platform() instanceof Known<PlatformStatus>(var process, Instant observedAt)
        && process.isRunning()) {
      return Observed.known(CurrentConfig.UNDESCRIBED_CONTROLLER, observedAt);
    }
    return describedConfig(results, roles);
  }

  private static Observed<CurrentConfig> describedConfig(
      NodeProbeResults results, Set<NodeRole> roles) {
    boolean isBroker = roles.contains(NodeRole.BROKER);
    boolean isController = roles.contains(NodeRole.CONTROLLER);
    var support = NodeListenerProbe.serverOf(results.listener()).dynamicConfigs();
    return NodeListenerProbe.configOf(results.listener())
        .map(entries -> CurrentConfig.of(entries, isBroker, isController, support));
  }

  @Override
  public void close() {
    probeRunner.close();
    partitionProbeRunner.close();
  }
}
