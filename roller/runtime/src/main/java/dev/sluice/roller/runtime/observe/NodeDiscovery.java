// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import dev.sluice.roller.planner.config.DesiredConfig;
import dev.sluice.roller.planner.snapshot.ExpiredCertificate;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.Observed.Missing;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.client.CertificateProbe;
import dev.sluice.roller.runtime.client.MissingAclCollector;
import dev.sluice.roller.runtime.client.NodeConfigProbe;
import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.observe.partition.PartitionProbe;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeMetadataQuorumOptions;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.utils.Utils;

/** Asks Kafka for its nodes. An instance is used for one discovery. */
public final class NodeDiscovery {

  private static final Pattern VOTER = Pattern.compile("(\\d{1,10})@\\[?(.+?)]?:(\\d{1,5})");

  /**
   * Kafka's default fetch timeout. The leader lists an observer for five minutes after it is gone
   * (LeaderState.observerStates).
   */
  private static final long MAX_FETCH_AGE_MS = 2_000;

  private static final int MAX_CONFIG_ATTEMPTS = 3;

  private final AdminClients adminClients;
  private final String clusterId;
  private final Duration timeout;
  private final MissingAclCollector missingAcls = new MissingAclCollector();
  private final Set<Integer> replicaIds = new TreeSet<>();
  private final Set<Integer> voterIds = new TreeSet<>();
  private final Set<Integer> laggingVoterIds = new TreeSet<>();
  private final Set<Integer> observerIds = new TreeSet<>();
  private final Map<Integer, Node> controllerListeners = new TreeMap<>();

  private List<String> quorumBootstrapServers = List.of();
  private volatile boolean authenticationFailed;

  private record Brokers(Map<Integer, Node> byId, boolean includesFenced) {}

  private NodeDiscovery(AdminClients adminClients, String clusterId, Duration timeout) {
    this.adminClients = adminClients;
    this.clusterId = clusterId;
    this.timeout = timeout;
  }

  /**
   * Merges the nodes that Kafka reports with the given ones.
   *
   * @param timeout the timeout of each request
   * @throws IOException if the brokers or the controllers are known from no source
   */
  public static DiscoveredNodes discover(
      AdminClients adminClients,
      String clusterId,
      Duration timeout,
      List<RollNode> configured,
      List<RollNode> saved)
      throws IOException, InterruptedException {
    try (var runner = new ParallelProbeRunner(Clock.systemUTC(), timeout)) {
      return new NodeDiscovery(adminClients, clusterId, timeout).run(runner, configured, saved);
    }
  }

  /**
   * Like {@link #discover}, and then connects to any dedicated controllers, if that is possible.
   */
  public static DiscoveredNodes discoverAndConnect(
      AdminClients adminClients,
      String clusterId,
      Duration timeout,
      List<RollNode> configured,
      List<RollNode> saved)
      throws IOException, InterruptedException {
    var discovery = new NodeDiscovery(adminClients, clusterId, timeout);
    DiscoveredNodes result;
    try (var runner = new ParallelProbeRunner(Clock.systemUTC(), timeout)) {
      result = discovery.run(runner, configured, saved);
    }
    if (!result.nodes().stream().allMatch(RollNode::isBroker)) {
      adminClients.tryControllers(discovery.voterAddresses(), clusterId);
    }
    return result;
  }

  private List<String> voterAddresses() {
    List<String> addresses = new ArrayList<>();
    for (Node listener : controllerListeners.values()) {
      if (voterIds.contains(listener.id())) {
        addresses.add(Utils.formatAddress(listener.host(), listener.port()));
      }
    }
    return addresses;
  }

  private DiscoveredNodes run(
      ParallelProbeRunner runner, List<RollNode> configured, List<RollNode> saved)
      throws IOException, InterruptedException {
    long deadlineNanos = runner.newDeadlineNanos();
    var pendingBrokers = runner.submit("brokers", deadlineNanos, this::fetchBrokers);
    var pendingControllers = runner.submit("controllers", deadlineNanos, this::fetchControllers);
    NodeRole quorumSource =
        adminClients.controllers().isPresent() ? NodeRole.CONTROLLER : NodeRole.BROKER;
    var pendingQuorum =
        runner.submit(
            "quorum",
            deadlineNanos,
            missingAcls.requiring(MissingAclCollector.DESCRIBE, quorumSource, this::fetchQuorum));
    Observed<Brokers> brokers = pendingBrokers.await();
    Observed<QuorumInfo> quorum = pendingQuorum.await();
    if (quorum instanceof Known<QuorumInfo>(var info, _)) {
      addQuorum(info);
    }
    if (pendingControllers.await() instanceof Known<Map<Integer, Node>>(var controllers, _)) {
      controllers.values().forEach(this::addControllerListener);
    }
    ClusterTopology topology =
        switch (brokers) {
          case Missing<Brokers>(var reason) ->
              topology(new Brokers(Map.of(), false), Optional.of(reason));
          case Known<Brokers>(var registered, _) -> {
            if (voterIds.isEmpty() || !controllerListeners.keySet().containsAll(voterIds)) {
              addStaticVoters(registered);
            }
            Optional<String> brokerListError = Optional.empty();
            if (mayOmitBroker(registered, saved)) {
              brokerListError = addReplicasOrExplain(registered);
            }
            yield topology(registered, brokerListError);
          }
        };
    DiscoveredNodes result = DiscoveredNodes.merge(configured, saved, topology);
    // If an ACL is missing, let the planner fail instead, because it lists all missing ACLs.
    if (missingAcls.drain().isEmpty()) {
      requireRole(result, NodeRole.BROKER, brokers);
      if (voterIds.isEmpty()) {
        requireRole(result, NodeRole.CONTROLLER, quorum);
      }
    }
    return result;
  }

  /**
   * Returns whether a broker may show only in the replica assignments. DescribeCluster omits a
   * broker that lacks the client's listener and, before Kafka 4.0, one that is down (KIP-1073).
   */
  private boolean mayOmitBroker(Brokers brokers, List<RollNode> saved) {
    Set<Integer> knownIds = new TreeSet<>(voterIds);
    knownIds.addAll(observerIds);
    saved.forEach(node -> knownIds.add(node.id()));
    return !brokers.includesFenced() || !brokers.byId().keySet().containsAll(knownIds);
  }

  /**
   * Fails if the request for the nodes with this role has failed, and no such node is known
   * otherwise.
   */
  private void requireRole(DiscoveredNodes result, NodeRole role, Observed<?> response)
      throws IOException {
    if (response instanceof Missing<?>(String reason)
        && result.nodes().stream().noneMatch(node -> node.roles().contains(role))) {
      Optional<String> expired = adminClients.describeExpiredCertificates();
      if (expired.isEmpty()) {
        expired = CertificateProbe.describeExpired(quorumBootstrapServers);
      }
      if (expired.isPresent()) {
        throw new IOException(
            "Cannot discover the %ss: %s. %s"
                .formatted(
                    role.name().toLowerCase(Locale.ROOT),
                    expired.get(),
                    ExpiredCertificate.REMEDY));
      }
      String remedy =
          authenticationFailed
              ? "Check the credentials in --command-config and --controller-command-config, or in the 'kafka' section of the configuration file."
              : "If they are down, list them with their roles under 'nodes' in a configuration file.";
      throw new IOException(
          "Cannot discover the %ss: %s. %s"
              .formatted(role.name().toLowerCase(Locale.ROOT), reason, remedy));
    }
  }

  private ClusterTopology topology(Brokers brokers, Optional<String> brokerListError) {
    Map<Integer, String> controllerHosts = new TreeMap<>();
    controllerListeners.forEach((id, listener) -> controllerHosts.put(id, listener.host()));
    return new ClusterTopology(
        brokers.byId(),
        brokers.includesFenced(),
        replicaIds,
        brokerListError,
        voterIds,
        laggingVoterIds,
        observerIds,
        controllerHosts);
  }

  private Brokers fetchBrokers() throws Exception {
    try {
      return new Brokers(describe(adminClients.brokers(), true), true);
    } catch (ExecutionException e) {
      if (!(e.getCause() instanceof UnsupportedVersionException)) {
        throw e;
      }
      return new Brokers(describe(adminClients.brokers(), false), false);
    }
  }

  private Map<Integer, Node> fetchControllers() throws Exception {
    Optional<Admin> controllers = adminClients.controllers();
    return controllers.isEmpty() ? Map.of() : describe(controllers.get(), false);
  }

  private QuorumInfo fetchQuorum() throws Exception {
    Admin admin = adminClients.quorum();
    var _ = describe(admin, false); // A DescribeQuorum response has no cluster ID to verify.
    var options = new DescribeMetadataQuorumOptions().timeoutMs((int) timeout.toMillis());
    return AdminClients.get(admin.describeMetadataQuorum(options).quorumInfo(), timeout);
  }

  private Map<Integer, Node> describe(Admin admin, boolean includeFenced) throws Exception {
    try {
      return ClusterMembershipProbe.describe(
          admin,
          new DescribeClusterOptions().includeFencedBrokers(includeFenced),
          clusterId,
          timeout);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof AuthenticationException) {
        authenticationFailed = true;
      }
      throw e;
    }
  }

  private void addQuorum(QuorumInfo quorum) {
    long latestFetchMs =
        quorum.voters().stream().mapToLong(NodeDiscovery::lastFetchMs).max().orElse(0);
    long cutoffMs = latestFetchMs - MAX_FETCH_AGE_MS;
    for (var voter : quorum.voters()) {
      voterIds.add(voter.replicaId());
      if (lastFetchMs(voter) < cutoffMs) {
        laggingVoterIds.add(voter.replicaId());
      }
    }
    for (var observer : quorum.observers()) {
      if (observer.replicaId() >= 0 && lastFetchMs(observer) >= cutoffMs) {
        observerIds.add(observer.replicaId());
      }
    }
    for (var node : quorum.nodes().entrySet()) {
      for (var endpoint : node.getValue().endpoints()) {
        addControllerListener(new Node(node.getKey(), endpoint.host(), endpoint.port()));
      }
    }
  }

  private static long lastFetchMs(QuorumInfo.ReplicaState replica) {
    return replica.lastFetchTimestamp().orElse(0);
  }

  /**
   * Reads the voters from a broker's {@code controller.quorum.voters}. DescribeQuorum is not
   * enough, because it has no endpoints before Kafka 3.9 (KIP-853), and fails if the quorum has no
   * leader.
   */
  private void addStaticVoters(Brokers brokers) throws InterruptedException {
    List<Node> unfenced =
        brokers.byId().values().stream().filter(node -> !node.isFenced()).toList();
    Duration attemptTimeout = timeout.dividedBy(MAX_CONFIG_ATTEMPTS);
    for (Node broker : unfenced.subList(0, Math.min(unfenced.size(), MAX_CONFIG_ATTEMPTS))) {
      try {
        var config = NodeConfigProbe.describe(adminClients.brokers(), broker.id(), attemptTimeout);
        var servers = config.get("controller.quorum.bootstrap.servers");
        if (servers != null && servers.value() != null) {
          quorumBootstrapServers = List.of(servers.value().strip().split("\\s*,\\s*"));
        }
        var entry = config.get(DesiredConfig.VOTERS_KEY);
        Map<Integer, Node> voters =
            parseVoters(entry == null ? "" : Objects.toString(entry.value(), ""));
        voters.values().forEach(this::addControllerListener);
        if (voterIds.isEmpty()) {
          voterIds.addAll(voters.keySet());
          laggingVoterIds.addAll(voters.keySet());
        }
        return;
      } catch (ExecutionException | TimeoutException | NumberFormatException _) {
        // Try the next broker. A controller whose host is needed but unknown is reported later.
      }
    }
  }

  static Map<Integer, Node> parseVoters(String voters) {
    Map<Integer, Node> listeners = new TreeMap<>();
    for (String voter : voters.split(",", -1)) {
      var matcher = VOTER.matcher(voter.strip());
      if (matcher.matches()) {
        int id = Integer.parseInt(matcher.group(1));
        listeners.put(id, new Node(id, matcher.group(2), Integer.parseInt(matcher.group(3))));
      }
    }
    return listeners;
  }

  private void addControllerListener(Node listener) {
    if (DiscoveredNodes.isSafeHost(listener.host())) {
      controllerListeners.putIfAbsent(listener.id(), listener);
    }
  }

  /** Adds the brokers that host replicas. Returns why some may be missing, or empty if none is. */
  private Optional<String> addReplicasOrExplain(Brokers brokers) throws InterruptedException {
    try {
      PartitionTable table =
          PartitionProbe.describe(
              adminClients, PartitionProbe.Scope.of(brokers.byId().values()), timeout);
      Arrays.stream(table.nodeIds()).forEach(replicaIds::add);
      return table.visibility().missingAcls().stream()
          .findFirst()
          .map(acl -> "missing ACL: " + acl);
    } catch (ExecutionException | TimeoutException e) {
      return Optional.of("cannot describe the partitions: " + ParallelProbeRunner.errorMessage(e));
    }
  }
}
