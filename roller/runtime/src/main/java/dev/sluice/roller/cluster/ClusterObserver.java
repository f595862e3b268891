package dev.sluice.roller.cluster;

import static dev.sluice.roller.cluster.MissingAclCollector.ALTER;
import static dev.sluice.roller.cluster.MissingAclCollector.DESCRIBE;

import dev.sluice.planner.Planner;
import dev.sluice.planner.RollHistory;
import dev.sluice.planner.RollPolicy;
import dev.sluice.planner.config.ConfigChange;
import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.config.ConfigKeyCatalog;
import dev.sluice.planner.config.CurrentConfig;
import dev.sluice.planner.config.CurrentConfigEntry;
import dev.sluice.planner.config.DesiredConfig;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.NodeStatus;
import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.Observed.Known;
import dev.sluice.planner.snapshot.Observed.Missing;
import dev.sluice.planner.snapshot.PartitionTable;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.PlatformStatus.Asked;
import dev.sluice.planner.snapshot.PlatformStatus.Kind;
import dev.sluice.planner.snapshot.QuorumStatus;
import dev.sluice.planner.snapshot.Reassignments;
import dev.sluice.planner.snapshot.Role;
import dev.sluice.roller.NodeConfig;
import dev.sluice.roller.Observation;
import dev.sluice.roller.Observer;
import dev.sluice.roller.Platform;
import dev.sluice.roller.RecoveryProbe;
import dev.sluice.roller.RollRequest;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.ListPartitionReassignmentsOptions;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/**
 * Observes a Kafka cluster with concurrent probes that share a deadline and fail independently.
 *
 * <p>Partitions are described only when the planner needs them. Use only on the roll thread.
 */
public final class ClusterObserver implements Observer, AutoCloseable {

  /**
   * Describing partitions takes many requests. By default, a slower result would be too stale to
   * use.
   */
  private static final int PARTITIONS_LIMIT_FACTOR = 3;

  private static final String NOT_NEEDED = "nobody looked: nothing to do depends on them";

  private final Parts parts;
  private final ConfigKeyCatalog keys = ConfigKeyCatalogLoader.load();
  private final Clock clock;
  private final ParallelProbeRunner gathering;
  private final ParallelProbeRunner partitionGathering;
  private final PortProbe ports;
  private final QuorumLossDetector leaderless = new QuorumLossDetector();
  private final MissingAclCollector missingAcls = new MissingAclCollector();

  /** Nodes that are configured as brokers or were seen as brokers. */
  private final Set<Integer> brokerIds = ConcurrentHashMap.newKeySet();

  /**
   * The observer's dependencies and settings.
   *
   * @param clusterId the expected cluster ID; responses from other clusters are rejected
   * @param servers the nodes to observe
   * @param request the roll request; empty when only planning
   * @param limit the timeout of one observation
   */
  public record Parts(
      String clusterId,
      AdminClients kafka,
      Platform platform,
      RecoveryProbe recovery,
      DesiredConfigSource desired,
      List<NodeConfig> servers,
      Optional<RollRequest> request,
      Duration limit) {
    public Parts {
      servers = List.copyOf(servers);
    }

    /** Returns a copy with the given request. */
    public Parts with(RollRequest asked) {
      return new Parts(
          clusterId, kafka, platform, recovery, desired, servers, Optional.of(asked), limit);
    }
  }

  public ClusterObserver(Parts parts, Clock clock) {
    this.parts = parts;
    this.clock = clock;
    this.gathering = new ParallelProbeRunner(clock, parts.limit());
    this.partitionGathering =
        new ParallelProbeRunner(clock, parts.limit().multipliedBy(PARTITIONS_LIMIT_FACTOR));
    this.ports = new PortProbe(parts, missingAcls);
    parts.servers().stream().filter(NodeConfig::broker).map(NodeConfig::id).forEach(brokerIds::add);
  }

  @Override
  public Observation look(RollHistory memory, RollPolicy policy) throws InterruptedException {
    Cheap seen = cheap(memory, policy);
    ClusterSnapshot cheap = seen.view();
    if (!Planner.looksAtPartitions(cheap, memory, policy)) {
      return Observation.of(cheap);
    }
    return switch (seen.registered()) {
      case Missing<Map<Integer, Node>>(String why) ->
          Observation.of(cheap.withPartitions(Observed.missing(why)));
      case Known<Map<Integer, Node>>(Map<Integer, Node> brokers, _) ->
          withPartitions(cheap, brokers.values());
    };
  }

  private Observation withPartitions(ClusterSnapshot cheap, Collection<Node> brokers)
      throws InterruptedException {
    Observed<PartitionProbe.Reduced> reduced =
        partitionGathering
            .ask(
                "partitions",
                partitionGathering.deadline(),
                () -> PartitionProbe.of(parts.kafka().brokers(), brokers, parts.limit()))
            .answer();
    ClusterSnapshot view =
        new ClusterSnapshot(
            clock.instant(),
            cheap.servers(),
            cheap.quorum(),
            reduced.map(PartitionProbe.Reduced::partitions),
            cheap.reassignments(),
            cheap.anotherRoll(),
            cheap.missingAcls(),
            cheap.estimatedChanges());
    return reduced instanceof Known<PartitionProbe.Reduced>(PartitionProbe.Reduced read, _)
        ? new Observation(view, read.astray(), read.starving())
        : Observation.of(view);
  }

  /**
   * A snapshot without partitions, and the brokers to query for them if the cluster ID was
   * verified.
   */
  private record Cheap(ClusterSnapshot view, Observed<Map<Integer, Node>> registered) {}

  private Cheap cheap(RollHistory memory, RollPolicy policy) throws InterruptedException {
    long deadline = gathering.deadline();
    var brokers = gathering.ask("brokers", deadline, this::brokers);
    var controllers =
        gathering.ask("controllers", deadline, missingAcls.requiring(ALTER, this::controllers));
    var quorum = gathering.ask("quorum", deadline, this::quorum);
    var reassignments =
        gathering.ask(
            "reassignments", deadline, missingAcls.requiring(DESCRIBE, this::reassignments));
    List<PendingNodeProbes> questions = new ArrayList<>();
    for (NodeConfig server : parts.servers()) {
      questions.add(ask(server, deadline));
    }
    Observed<Map<Integer, Node>> registered = brokers.answer();
    Observed<Map<Integer, Node>> known = controllers.answer();
    ports.remember(registered, known);
    questions.replaceAll(
        each -> each.port().isPresent() ? each : each.withPort(port(each.server(), deadline)));
    Observed<QuorumStatus> described =
        unlessMissing(parts.kafka().controllers().isPresent() ? known : registered, quorum);
    Observed<Reassignments> moving = unlessMissing(registered, reassignments);
    List<NodeProbeResults> answers = new ArrayList<>();
    for (PendingNodeProbes each : questions) {
      answers.add(each.answers());
    }
    Observed<QuorumStatus> seenQuorum = leaderless.judge(described, answers, clock.instant());
    SortedMap<Integer, NodeStatus> servers = new TreeMap<>();
    for (NodeProbeResults each : answers) {
      servers.put(each.server().id(), reading(each, registered, seenQuorum, memory, policy));
    }
    ClusterSnapshot view =
        new ClusterSnapshot(
            clock.instant(),
            servers,
            seenQuorum,
            Observed.<PartitionTable>missing(NOT_NEEDED),
            moving,
            Optional.empty(),
            missingAcls.drain(),
            estimatedChanges(answers, servers));
    return new Cheap(view, registered);
  }

  private Map<Integer, List<ConfigChange>> estimatedChanges(
      List<NodeProbeResults> answers, Map<Integer, NodeStatus> nodes) {
    Map<Set<Role>, List<CurrentConfig>> peersByRoles = new HashMap<>();
    List<NodeConfig> unreadable = new ArrayList<>();
    for (NodeProbeResults node : answers) {
      Set<Role> roles = Objects.requireNonNull(nodes.get(node.server().id())).roles();
      if (PortProbe.configuration(node.port())
          instanceof Known<Map<String, CurrentConfigEntry>>(var entries, _)) {
        peersByRoles
            .computeIfAbsent(roles, _ -> new ArrayList<>())
            .add(
                CurrentConfig.of(
                    entries, roles.contains(Role.BROKER), roles.contains(Role.CONTROLLER)));
      } else {
        unreadable.add(node.server());
      }
    }
    Map<Integer, List<ConfigChange>> changes = new HashMap<>();
    for (NodeConfig node : unreadable) {
      var peers =
          peersByRoles.getOrDefault(
              Objects.requireNonNull(nodes.get(node.id())).roles(), List.of());
      try {
        parts
            .desired()
            .of(node)
            .ifPresent(
                desired ->
                    changes.put(node.id(), ConfigDiff.destructiveOnPeers(desired, peers, keys)));
      } catch (IOException _) {
        // The node's own observation reports the unreadable file.
      }
    }
    return changes;
  }

  /** Awaits a result, and discards it unless the same endpoint has confirmed the cluster ID. */
  private static <T> Observed<T> unlessMissing(
      Observed<Map<Integer, Node>> members, ParallelProbeRunner.Asked<T> asked)
      throws InterruptedException {
    Observed<T> answer = asked.answer();
    return members instanceof Missing<Map<Integer, Node>>(String why)
        ? Observed.missing(why)
        : answer;
  }

  /** Submits a node's probes. The listener probe is deferred if the address is not known yet. */
  private PendingNodeProbes ask(NodeConfig server, long deadline) {
    String of = " of " + server.id();
    return new PendingNodeProbes(
        server,
        gathering.ask("platform" + of, deadline, () -> parts.platform().look(server)),
        gathering.ask("recovery" + of, deadline, () -> parts.recovery().look(server)),
        ports.knows(server) ? Optional.of(port(server, deadline)) : Optional.empty());
  }

  private ParallelProbeRunner.Asked<PortProbe.Seen> port(NodeConfig server, long deadline) {
    return gathering.ask("port of " + server.id(), deadline, () -> ports.look(server));
  }

  private Map<Integer, Node> brokers() throws Exception {
    Map<Integer, Node> brokers;
    try {
      brokers = describeBrokers(true);
    } catch (ExecutionException e) {
      if (!(e.getCause() instanceof UnsupportedVersionException)) {
        throw e;
      }
      // Kafka omits fenced brokers before 4.0. Without an entry, a fenced combined node would be
      // taken for a dedicated controller and skip the partition checks.
      brokers = describeBrokers(false);
      for (int id : brokerIds) {
        brokers.putIfAbsent(id, new Node(id, "", -1, null, true));
      }
    }
    brokerIds.addAll(brokers.keySet());
    return brokers;
  }

  private Map<Integer, Node> describeBrokers(boolean includeFenced) throws Exception {
    var options = new DescribeClusterOptions().includeFencedBrokers(includeFenced);
    return MembersProbe.of(parts.kafka().brokers(), options, parts.clusterId(), parts.limit());
  }

  private Map<Integer, Node> controllers() throws Exception {
    Optional<Admin> controllers = parts.kafka().controllers();
    return controllers.isEmpty()
        ? Map.of()
        : MembersProbe.of(
            controllers.get(), new DescribeClusterOptions(), parts.clusterId(), parts.limit());
  }

  private QuorumStatus quorum() throws Exception {
    Callable<QuorumStatus> request = () -> QuorumProbe.of(parts.kafka(), parts.limit());
    // The controller client also fails this request if it only lacks Alter, which it needs to
    // bootstrap. Listing the reassignments detects a missing Describe in that case.
    return parts.kafka().controllers().isPresent()
        ? request.call()
        : missingAcls.requiring(DESCRIBE, request).call();
  }

  private Reassignments reassignments() throws Exception {
    var options = new ListPartitionReassignmentsOptions().timeoutMs((int) parts.limit().toMillis());
    Map<Integer, String> byServer = new TreeMap<>();
    AdminClients.get(
            parts.kafka().brokers().listPartitionReassignments(options).reassignments(),
            parts.limit())
        .forEach(
            (partition, moving) ->
                moving.replicas().forEach(id -> byServer.putIfAbsent(id, partition.toString())));
    return Reassignments.of(byServer);
  }

  private NodeStatus reading(
      NodeProbeResults told,
      Observed<Map<Integer, Node>> brokers,
      Observed<QuorumStatus> quorum,
      RollHistory memory,
      RollPolicy policy) {
    NodeConfig server = told.server();
    Set<Role> roles = actualRoles(server, brokers, quorum);
    return new NodeStatus(
        server.id(),
        roles,
        told.platform().map(reading -> withRequest(server, reading)),
        told.recovery(),
        answering(told, roles, quorum, policy.patience().startGrace()),
        brokers.map(nodes -> roles.contains(Role.BROKER) && isFenced(nodes, server)),
        differences(server, roles, PortProbe.configuration(told.port()), memory, policy));
  }

  /**
   * Falls back to the quorum status for a dedicated controller whose listener is not accessible.
   */
  private Observed<Boolean> answering(
      NodeProbeResults told, Set<Role> roles, Observed<QuorumStatus> quorum, Duration grace) {
    NodeConfig server = told.server();
    Observed<Boolean> probed = ports.answering(server, told.port(), told.platform(), grace);
    // A probe that failed outright may have reached a node of another cluster.
    boolean probeFailed = ports.knows(server) && told.port() instanceof Missing<PortProbe.Seen>;
    if (roles.contains(Role.BROKER) || parts.kafka().controllers().isPresent() || probeFailed) {
      return probed;
    }
    if (quorum instanceof Known<QuorumStatus>(QuorumStatus status, Instant at)
        && told.platform() instanceof Known<PlatformStatus>(PlatformStatus process, _)
        && status.isCaughtUp(server.id(), process.since())) {
      return Observed.known(true, at);
    }
    return ports.knows(server)
        ? probed
        : Observed.missing("the metadata quorum does not report the controller as caught up");
  }

  /**
   * Returns the roles reported by Kafka, or the configured roles if Kafka does not report the node.
   */
  static Set<Role> actualRoles(
      NodeConfig server, Observed<Map<Integer, Node>> brokers, Observed<QuorumStatus> quorum) {
    if (!(brokers instanceof Known<Map<Integer, Node>>(Map<Integer, Node> nodes, _)
        && quorum instanceof Known<QuorumStatus>(QuorumStatus seen, _))) {
      return server.roles();
    }
    Set<Role> roles = EnumSet.noneOf(Role.class);
    if (nodes.containsKey(server.id())) {
      roles.add(Role.BROKER);
    }
    if (seen.voters().stream().anyMatch(voter -> voter.id() == server.id())) {
      roles.add(Role.CONTROLLER);
    }
    return roles.isEmpty() ? server.roles() : roles;
  }

  /** Treats an unregistered broker as fenced, because it serves no partitions either. */
  private static boolean isFenced(Map<Integer, Node> brokers, NodeConfig server) {
    Node node = brokers.get(server.id());
    return node == null || node.isFenced();
  }

  private PlatformStatus withRequest(NodeConfig server, PlatformStatus platform) {
    Optional<RollRequest> request = parts.request().filter(each -> each.includes(server.id()));
    if (request.isEmpty() || request.get().reason().isEmpty()) {
      return platform;
    }
    List<Asked> asked = new ArrayList<>(platform.asked());
    asked.add(new Asked(Kind.BY_HAND, request.get().reason().get(), request.get().requestedAt()));
    return platform.withAsked(asked);
  }

  private Observed<ConfigDiff> differences(
      NodeConfig server,
      Set<Role> roles,
      Observed<Map<String, CurrentConfigEntry>> entries,
      RollHistory memory,
      RollPolicy policy) {
    try {
      Optional<DesiredConfig> desired = parts.desired().of(server);
      if (desired.isEmpty()) {
        return Observed.known(
            ConfigDiff.notCompared(memory.managedConfigs().of(server.id())), clock.instant());
      }
      return entries.map(
          found ->
              ConfigDiff.between(
                  desired.get(),
                  CurrentConfig.of(
                      found, roles.contains(Role.BROKER), roles.contains(Role.CONTROLLER)),
                  keys,
                  memory.managedConfigs().of(server.id()),
                  policy.configApprovals()));
    } catch (IOException e) {
      return Observed.missing("what is desired could not be read: " + ParallelProbeRunner.said(e));
    }
  }

  @Override
  public void close() {
    gathering.close();
    partitionGathering.close();
  }
}
