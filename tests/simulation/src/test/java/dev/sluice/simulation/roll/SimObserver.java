// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.config.ConfigUpdateMode;
import dev.sluice.roller.planner.config.DynamicConfigSupport;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.AccessReport;
import dev.sluice.roller.planner.snapshot.CanaryStatus;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.ConnectionFailure;
import dev.sluice.roller.planner.snapshot.ConnectionFailure.Kind;
import dev.sluice.roller.planner.snapshot.ListenerReport;
import dev.sluice.roller.planner.snapshot.LogRecoveryStatus;
import dev.sluice.roller.planner.snapshot.NodeChecks;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Obstacles;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PartitionVisibility;
import dev.sluice.roller.planner.snapshot.Pause;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.PlatformStatus.RestartRequest;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.planner.snapshot.QuorumStatus.Replica;
import dev.sluice.roller.planner.snapshot.Reassignments;
import dev.sluice.roller.planner.snapshot.Reassignments.Reassignment;
import dev.sluice.roller.planner.snapshot.ReplicationStatus;
import dev.sluice.roller.planner.snapshot.ServerInfo;
import dev.sluice.roller.planner.snapshot.ShutdownReport;
import dev.sluice.roller.planner.snapshot.StartupConfig;
import dev.sluice.roller.planner.snapshot.StorageReport;
import dev.sluice.simulation.roll.SimNode.Defect;
import dev.sluice.simulation.roll.SimNode.State;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Observes the simulated cluster for one run, as {@code ClusterObserver} does. */
final class SimObserver {

  static final String UPDATE_KEY = "log.cleaner.threads";

  /** As in {@code QuorumLossDetector}, a shorter time without a leader passes for an election. */
  private static final Duration ELECTION_GRACE_PERIOD = Duration.ofSeconds(5);

  /** How much earlier than Kafka a slow observation may have read the platform. */
  static final Duration MAX_TORN_DURATION = Duration.ofSeconds(10);

  private static final ListenerReport NO_LISTENERS =
      new ListenerReport(
          List.of(),
          Optional.empty(),
          Optional.empty(),
          Map.of(),
          List.of(),
          Optional.of(SimKafkaCluster.REPLICA_LAG_TIME));

  private static final long RECORDS = 100;

  /** As in {@code ReplicationProbe}, a high watermark must reach the log end of this long ago. */
  private static final Duration MAX_REPLICATION_DELAY = Duration.ofSeconds(3);

  private record ProbeResults(
      Observed<PlatformStatus> platform,
      Observed<LogRecoveryStatus> recovery,
      boolean responsive) {}

  /** The written partitions whose high watermarks were last read from one broker process. */
  private record ReplicationSample(
      Instant processStartedAt, Map<SimPartition, Instant> highWatermarks, boolean advanced) {}

  private final SimKafkaCluster cluster;
  private final List<RestartRequest> requests;
  private final Optional<SimClients.Observer> clients;
  private final Instant runStartedAt;
  private final SimLagProbe lag;
  private boolean runsCanary = true;
  private final Map<Integer, ReplicationSample> replicationSamples = new HashMap<>();

  SimObserver(SimKafkaCluster cluster, List<RestartRequest> requests) {
    this.cluster = cluster;
    this.requests = requests;
    this.runStartedAt = cluster.time.now();
    this.lag = new SimLagProbe(cluster);
    this.clients = cluster.clients.map(model -> model.new Observer());
  }

  /** Like a plan, knows of the canary without running it. */
  SimObserver withoutCanary() {
    runsCanary = false;
    return this;
  }

  private static CanaryStatus notRun(CanaryStatus canary) {
    return new CanaryStatus(
        canary.name(),
        Instant.EPOCH,
        CanaryStatus.Route.OTHER_BROKER,
        CanaryStatus.Counts.ZERO,
        Optional.empty(),
        Instant.EPOCH);
  }

  Observation start(RollHistory history, RollPolicy policy) {
    return start(history, policy, true);
  }

  /** Starts an observation. One that precedes an action is never slow enough to be torn. */
  Observation start(RollHistory history, RollPolicy policy, boolean mayTear) {
    return new Observation(history, policy, mayTear);
  }

  /** Reads the platform and the probes when it starts, and Kafka when it completes. */
  final class Observation {
    private final RollHistory history;
    private final RollPolicy policy;
    private final Instant startedAt = cluster.time.now();
    private final List<ProbeResults> probeResults = new ArrayList<>();
    private final boolean torn;
    private boolean readsPartitions;
    private boolean readsQuorum;

    private Observation(RollHistory history, RollPolicy policy, boolean mayTear) {
      this.history = history;
      this.policy = policy;
      List<SimNode> changing =
          cluster.nodes.stream()
              .filter(node -> history.forNode(node.id).change().pending().isPresent())
              .toList();
      this.torn =
          mayTear
              && cluster.faults.tornObservations()
              && !changing.isEmpty()
              && changing.stream()
                  .allMatch(
                      node ->
                          node.state != State.UP
                              && history.forNode(node.id).pendingRestart().isPresent()
                              && !history.forNode(node.id).hasFailed());
      for (SimNode node : cluster.nodes) {
        probeResults.add(
            new ProbeResults(
                platform(node, policy, startedAt),
                recovery(node, startedAt),
                node.state == State.UP));
      }
    }

    /**
     * Returns whether a slow call lets the listeners and the partitions show different processes.
     */
    boolean isTorn() {
      return torn;
    }

    Instant startedAt() {
      return startedAt;
    }

    boolean readsPartitions() {
      return readsPartitions;
    }

    boolean readsQuorum() {
      return readsQuorum;
    }

    ClusterSnapshot complete() {
      Instant now = cluster.time.now();
      readsPartitions = cluster.servingMask() != 0 && requestSucceeds();
      readsQuorum =
          (cluster.leader >= 0
                  || (cluster.leaderlessSince.plus(ELECTION_GRACE_PERIOD).isBefore(now)
                      && cluster.nodes.stream().anyMatch(SimNode::canVote)))
              && requestSucceeds();
      cluster.replication.advance();
      // The Admin client's open connections outlive the login, but the lag probe opens new ones.
      boolean logsIn = cluster.nodes.stream().noneMatch(node -> node.rejectsRoller);
      lag.measure(readsPartitions && readsQuorum && cluster.leader >= 0 && logsIn);
      SortedMap<Integer, NodeStatus> nodes = new TreeMap<>();
      for (SimNode node : cluster.nodes) {
        nodes.put(
            node.id,
            nodeStatus(
                node,
                probeResults.get(node.id),
                torn && history.forNode(node.id).pendingRestart().isPresent(),
                now,
                history,
                policy));
      }
      return new ClusterSnapshot(
          now,
          nodes,
          readsQuorum ? Observed.known(quorum(), now) : Observed.missing("DescribeQuorum failed"),
          readsPartitions
              ? Observed.known(partitions(history), now)
              : Observed.missing("ListTopics failed"),
          readsPartitions
              ? Observed.known(reassignments(), now)
              : Observed.missing("ListPartitionReassignments failed"),
          new Obstacles(
              Optional.empty(),
              Optional.empty(),
              List.of(),
              cluster.rejectsCredentials ? List.of("cannot authenticate") : List.of(),
              List.of(),
              cluster.hasUnmanagedNode
                  ? Map.of(cluster.nodes.size(), "its host is unknown")
                  : Map.of(),
              Pause.NONE,
              List.of()));
    }
  }

  private boolean requestSucceeds() {
    return !cluster.rejectsCredentials
        && !(cluster.faults.adminTimeouts() && cluster.random.oneIn(12));
  }

  private Observed<PlatformStatus> platform(SimNode node, RollPolicy policy, Instant now) {
    if (node.isPlatformDown(now)) {
      return Observed.missing("the platform timed out");
    }
    ProcessState processState =
        switch (node.state) {
          case DOWN -> node.cannotStart ? ProcessState.CANNOT_START : ProcessState.ABSENT;
          case STOPPING -> ProcessState.STOPPING;
          case STARTING, RECOVERING, UP -> ProcessState.RUNNING;
        };
    return Observed.known(
        new PlatformStatus(
            processState,
            node.processStartedAt,
            node.state == State.UP && node.defect != Defect.WRONG_PROBES,
            node.cannotStart ? "crash loop" : "",
            node.runningRevision,
            cluster.desiredRevision,
            policy.skippedNodes().contains(node.id) ? List.of() : requests,
            Optional.empty(),
            node.processStartedAt,
            recoveryCpuTime(node, now),
            node.bootId,
            Optional.of(unitOf(node)),
            Optional.empty()),
        now);
  }

  private static PlatformStatus.Unit unitOf(SimNode node) {
    List<String> dependents =
        node.runningDependents().stream().map(other -> "unit-" + other.id).toList();
    return new PlatformStatus.Unit("unit-" + node.id, dependents);
  }

  /** Every other host hides its threads. */
  private static Optional<Duration> recoveryCpuTime(SimNode node, Instant now) {
    if (node.state != State.RECOVERING || node.id % 2 == 1) {
      return Optional.empty();
    }
    return Optional.of(Duration.between(node.stateChangedAt, now));
  }

  private ConfigDiff pendingUpdate(SimNode node) {
    return new ConfigDiff(
        node.pendingConfigUpdate ? List.of(update(cluster.desiredUpdate)) : List.of(),
        List.of(),
        List.of(),
        Set.of(),
        Map.of(),
        List.of(),
        Optional.empty(),
        true,
        List.of(update(node.appliedUpdate)),
        List.of(),
        DynamicConfigSupport.WITH_LOG_DEFAULTS,
        Optional.empty());
  }

  private static ConfigOperation.Set update(String name) {
    return new ConfigOperation.Set(UPDATE_KEY, ConfigUpdateMode.PER_BROKER, name, false);
  }

  private static Observed<LogRecoveryStatus> recovery(SimNode node, Instant now) {
    if (node.isAgentDown(now) || node.state == State.DOWN) {
      return Observed.missing("the agent is unreachable");
    }
    return Observed.known(
        node.state == State.RECOVERING
            ? new LogRecoveryStatus(true, 1, node.remainingSegments(now))
            : LogRecoveryStatus.NOT_RECOVERING,
        now);
  }

  private NodeStatus nodeStatus(
      SimNode node,
      ProbeResults probes,
      boolean torn,
      Instant now,
      RollHistory history,
      RollPolicy policy) {
    boolean up = torn ? probes.responsive() : node.state == State.UP;
    boolean responsive =
        up && !node.paused && node.defect != Defect.REJECTS_LOGINS && !node.rejectsRoller;
    NodeChecks clientChecks =
        clients.map(observer -> observer.observe(node)).orElse(NodeChecks.NONE);
    NodeHistory nodeHistory = history.forNode(node.id);
    return new NodeStatus(
        node.id,
        node.roles(),
        probes.platform(),
        probes.recovery(),
        responsive ? Observed.known(true, now) : Observed.missing("no response"),
        Observed.known(node.broker && !(up && node.state == State.UP && !node.fenced), now),
        responsive
            ? Observed.known(
                cluster
                    .configs
                    .map(model -> model.compare(node, history, policy))
                    .orElseGet(() -> pendingUpdate(node)),
                now)
            : Observed.missing("no response"),
        responsive ? serverInfo(node, now) : ServerInfo.UNKNOWN,
        new StartupConfig(
            cluster.faults.missingVoters() ? Optional.of(desiredVoters()) : Optional.empty(),
            List.of(),
            List.of(),
            Optional.of(
                cluster.configs.map(model -> model.digest(node)).orElse(cluster.desiredUpdate))),
        new NodeChecks(
                clients.isPresent() ? clientChecks.listeners() : Observed.known(NO_LISTENERS, now),
                runsCanary
                    ? clientChecks.canaries()
                    : clientChecks.canaries().stream().map(SimObserver::notRun).toList(),
                clientChecks.hook(),
                node.isServing()
                    ? Observed.known(storage(node, nodeHistory), now)
                    : Observed.missing("the node is not serving"),
                nodeHistory.pendingRestart().flatMap(restart -> shutdown(node, restart)),
                lag.lagOf(node.id),
                lag.lagBehind(node.id),
                Observed.known(true, now))
            .withAccess(access(node, up, now)),
        node.hostName);
  }

  /** Like {@code AccessMonitor}, tries new connections with the roller's and the canary's login. */
  private static AccessReport access(SimNode node, boolean up, Instant now) {
    Optional<ConnectionFailure> own = connect(node, up, node.rejectsRoller);
    Map<String, ConnectionFailure> canaries = new HashMap<>();
    connect(node, up, !now.isBefore(node.rejectsCanarySince))
        .ifPresent(failure -> canaries.put(SimClients.CANARY, failure));
    return new AccessReport(own, canaries, Set.of());
  }

  private static Optional<ConnectionFailure> connect(SimNode node, boolean up, boolean expired) {
    if (!up) {
      return Optional.of(new ConnectionFailure(Kind.UNREACHABLE, "connection refused"));
    }
    if (node.paused) {
      return Optional.of(new ConnectionFailure(Kind.NO_RESPONSE, "no response"));
    }
    if (expired || node.defect == Defect.REJECTS_LOGINS) {
      return Optional.of(new ConnectionFailure(Kind.LOGIN, "invalid credentials"));
    }
    return Optional.empty();
  }

  /**
   * Every log has the same end offset, so that only the leader epoch reveals one that was refilled.
   */
  private StorageReport storage(SimNode node, NodeHistory history) {
    List<StorageReport.Directory> directories = new ArrayList<>();
    for (int index = 0; index < (node.lacksSecondDirectory ? 1 : 2); index++) {
      var id = Optional.of(index + "-" + node.directoryIds[index]);
      directories.add(
          new StorageReport.Directory(
              "/data" + index, id.filter(_ -> cluster.faults.identifiesStorage()), true));
    }
    List<StorageReport.Log> baseline =
        history
            .change()
            .pending()
            .map(change -> change.baseline().storage().logs())
            .orElse(List.of());
    List<StorageReport.Log> logs = new ArrayList<>();
    for (SimPartition partition : cluster.partitions) {
      long end = (partition.emptyReplicas & node.bit()) == 0 ? RECORDS : 0;
      for (StorageReport.Log log : baseline) {
        if (log.topic().equals(partition.topic) && partition.hasReplica(node.id)) {
          logs.add(
              log.withEndOffset(log.onlyCopy() && log.leaderEpoch() != partition.losses ? 0 : end));
        }
      }
      if (partition.isInSync(node.id) && !partition.isOffline()) {
        logs.add(
            new StorageReport.Log(
                partition.topic, "id", 0, partition.losses, end, partition.isr == node.bit()));
      }
    }
    return new StorageReport(directories, logs, 0, Map.of());
  }

  /** Like {@code ShutdownMonitor}, sees only the end of a broker that this run has stopped. */
  private Optional<ShutdownReport> shutdown(SimNode node, Restart restart) {
    boolean watched =
        node.broker
            && node.stoppedAt.isAfter(runStartedAt)
            && restart.processStartedAt().equals(Optional.of(node.stoppedProcess));
    if (!watched) {
      return Optional.empty();
    }
    if (!node.showsExitStatus(cluster.time.now())) {
      return Optional.of(ShutdownReport.handedOver());
    }
    return Optional.of(
        node.stopWasKill
            ? ShutdownReport.uncontrolled("it was killed")
            : ShutdownReport.controlled("it exited"));
  }

  private static ServerInfo serverInfo(SimNode node, Instant now) {
    return new ServerInfo(
        Optional.of(node.defect == Defect.OLD_VERSION ? "3.9" : SimKafkaCluster.VERSION),
        Observed.known(node.defect == Defect.OFFLINE_LOG_DIR ? List.of("/data") : List.of(), now));
  }

  private Set<Integer> desiredVoters() {
    return IntStream.range(0, cluster.voterCount() + cluster.missingVoters)
        .mapToObj(id -> id < cluster.voterCount() ? id : 100 + id)
        .collect(Collectors.toSet());
  }

  private QuorumStatus quorum() {
    List<Replica> voters = new ArrayList<>();
    for (SimNode node : cluster.nodes) {
      if (node.controller) {
        voters.add(
            new Replica(
                node.id, QuorumStatus.NO_DIRECTORY_ID, cluster.caughtUpAt(node).toEpochMilli()));
      }
    }
    return new QuorumStatus(
        cluster.leader < 0 ? OptionalInt.empty() : OptionalInt.of(cluster.leader),
        voters,
        List.of(),
        SimKafkaCluster.FETCH_TIMEOUT);
  }

  private PartitionTable partitions(RollHistory history) {
    PartitionTable.Builder builder = PartitionTable.builder();
    List<String> missingAcls = new ArrayList<>();
    SortedMap<Integer, String> unverifiedBrokers = new TreeMap<>();
    for (SimNode node : cluster.nodes) {
      if (node.isServing() && history.forNode(node.id).change().pending().isPresent()) {
        builder.replication(node.id, sampleReplication(node));
      }
    }
    // Only a serving broker can be asked for its default.
    int servingMask = cluster.servingMask();
    int lenientMask = servingMask & ~cluster.strictBrokers;
    for (SimPartition partition : cluster.partitions) {
      if (!partition.isHidden(cluster.time.now())) {
        builder
            .topic(
                partition.topic,
                partition.minIsr(lenientMask == 0 ? servingMask : lenientMask),
                partition.minIsr(servingMask))
            .uncleanElections(partition.allowsUncleanElection)
            .partition(
                0,
                partition.leader,
                assignment(partition),
                nodeIds(partition.isr),
                nodeIds(partition.elr));
      } else if (partition.denied) {
        missingAcls.add("Describe on Topic " + partition.topic);
      } else {
        Arrays.stream(nodeIds(partition.replicas))
            .forEach(id -> unverifiedBrokers.put(id, "DescribeLogDirs timed out"));
      }
    }
    return builder.visibility(new PartitionVisibility(missingAcls, unverifiedBrokers)).build();
  }

  /** Like {@code ReplicationProbe}, needs two samples of a partition to tell anything. */
  private ReplicationStatus sampleReplication(SimNode node) {
    Instant now = cluster.time.now();
    Map<SimPartition, Instant> highWatermarks = new HashMap<>();
    for (SimPartition partition : cluster.partitions) {
      boolean followed = partition.leader == node.id && partition.isr != node.bit();
      if (followed
          && partition.hasWrites
          && !partition.isHidden(now)
          && !partition.rejectsWrites()) {
        highWatermarks.put(partition, partition.highWatermark);
      }
    }
    boolean advanced = false;
    Set<String> heldBack = new TreeSet<>();
    ReplicationSample previous = replicationSamples.get(node.id);
    if (previous != null && previous.processStartedAt().equals(node.processStartedAt)) {
      advanced = previous.advanced();
      for (var earlier : previous.highWatermarks().entrySet()) {
        Instant highWatermark = highWatermarks.get(earlier.getKey());
        if (highWatermark == null) {
          continue;
        }
        boolean moved = highWatermark.isAfter(earlier.getValue());
        advanced |= moved;
        if (!moved || highWatermark.plus(MAX_REPLICATION_DELAY).isBefore(now)) {
          heldBack.add(earlier.getKey().topic + "-0");
        }
      }
    }
    replicationSamples.put(
        node.id, new ReplicationSample(node.processStartedAt, highWatermarks, advanced));
    return new ReplicationStatus(advanced, heldBack);
  }

  /** Returns the replicas with the preferred leader first. */
  private static int[] assignment(SimPartition partition) {
    int[] replicas = nodeIds(partition.replicas);
    replicas[Arrays.binarySearch(replicas, partition.preferredLeader)] = replicas[0];
    replicas[0] = partition.preferredLeader;
    return replicas;
  }

  private Reassignments reassignments() {
    Map<String, Reassignment> byPartition = new HashMap<>();
    for (SimPartition partition : cluster.partitions) {
      if (partition.adding != 0) {
        byPartition.put(
            partition.topic + "-0",
            new Reassignment(nodeIdSet(partition.replicas), nodeIdSet(partition.adding)));
      }
    }
    return Reassignments.of(byPartition).withLag(lag.lagOfReassignments());
  }

  private static Set<Integer> nodeIdSet(int mask) {
    return Arrays.stream(nodeIds(mask)).boxed().collect(Collectors.toSet());
  }

  private static int[] nodeIds(int mask) {
    int[] nodeIds = new int[Integer.bitCount(mask)];
    int next = 0;
    for (int id = 0; mask >>> id != 0; id++) {
      if ((mask & (1 << id)) != 0) {
        nodeIds[next++] = id;
      }
    }
    return nodeIds;
  }
}
