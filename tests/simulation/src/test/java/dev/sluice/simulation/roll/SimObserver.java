package dev.sluice.simulation.roll;

import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.config.ConfigUpdateMode;
import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.LogRecoveryStatus;
import dev.sluice.planner.snapshot.NodeStatus;
import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.PartitionTable;
import dev.sluice.planner.snapshot.PartitionVisibility;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.ProcessState;
import dev.sluice.planner.snapshot.QuorumStatus;
import dev.sluice.planner.snapshot.QuorumStatus.Replica;
import dev.sluice.planner.snapshot.Reassignments;
import dev.sluice.simulation.roll.SimNode.State;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * One observation of the simulated cluster. Reads the platform and probes when it starts, and Kafka
 * when it completes.
 */
final class SimObserver {

  private static final ConfigDiff PENDING_UPDATE =
      ConfigDiff.of(
          List.of(
              new ConfigOperation.Set(
                  "log.cleaner.threads", ConfigUpdateMode.PER_BROKER, "2", false)),
          List.of());

  private record ProbeResults(
      Observed<PlatformStatus> platform, Observed<LogRecoveryStatus> recovery) {}

  private final SimKafkaCluster cluster;
  private final SortedMap<Integer, ProbeResults> probeResults = new TreeMap<>();

  private SimObserver(SimKafkaCluster cluster) {
    this.cluster = cluster;
  }

  static SimObserver start(SimKafkaCluster cluster) {
    SimObserver observer = new SimObserver(cluster);
    Instant now = cluster.time.now();
    for (SimNode node : cluster.nodes) {
      observer.probeResults.put(
          node.id, new ProbeResults(platform(cluster, node, now), recovery(node, now)));
    }
    return observer;
  }

  ClusterSnapshot complete(RollHistory history, RollPolicy policy) {
    Instant now = cluster.time.now();
    boolean timedOut =
        cluster.rejectsCredentials
            || cluster.servingMask() == 0
            || (cluster.faults.adminTimeouts() && cluster.random.oneIn(12));
    SortedMap<Integer, NodeStatus> nodes = new TreeMap<>();
    probeResults.forEach(
        (id, probes) ->
            nodes.put(id, nodeStatus(cluster.nodes.get(id), probes, now, history, policy)));
    return new ClusterSnapshot(
        now,
        nodes,
        cluster.rejectsCredentials ? Observed.missing("cannot authenticate") : quorum(now),
        timedOut ? Observed.missing("ListTopics timed out") : Observed.known(partitions(), now),
        timedOut
            ? Observed.missing("ListPartitionReassignments timed out")
            : Observed.known(reassignments(), now),
        Optional.empty(),
        List.of(),
        cluster.rejectsCredentials ? List.of("cannot authenticate") : List.of(),
        Map.of(),
        cluster.hasUnmanagedNode ? Map.of(cluster.nodes.size(), "its host is unknown") : Map.of());
  }

  private static Observed<PlatformStatus> platform(
      SimKafkaCluster cluster, SimNode node, Instant now) {
    if (node.isPlatformDown(now)) {
      return Observed.missing("the platform timed out");
    }
    boolean down = node.state == State.DOWN;
    ProcessState processState =
        !down
            ? ProcessState.RUNNING
            : node.cannotStart ? ProcessState.CANNOT_START : ProcessState.ABSENT;
    return Observed.known(
        new PlatformStatus(
            processState,
            node.processStartedAt,
            node.state == State.UP,
            node.cannotStart ? "crash loop" : "",
            node.runningRevision,
            cluster.desiredRevision,
            List.of()),
        now);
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
      SimNode node, ProbeResults probes, Instant now, RollHistory history, RollPolicy policy) {
    boolean responsive = node.state == State.UP;
    return new NodeStatus(
        node.id,
        node.roles(),
        probes.platform(),
        probes.recovery(),
        responsive ? Observed.known(true, now) : Observed.missing("no response"),
        Observed.known(node.broker && !node.isServing(), now),
        responsive
            ? Observed.known(
                cluster
                    .configs
                    .map(model -> model.compare(node, history, policy))
                    .orElse(node.pendingConfigUpdate ? PENDING_UPDATE : ConfigDiff.NONE),
                now)
            : Observed.missing("no response"));
  }

  private Observed<QuorumStatus> quorum(Instant now) {
    List<Replica> voters = new ArrayList<>();
    boolean anyVoterUp = false;
    for (SimNode node : cluster.nodes) {
      if (node.controller) {
        anyVoterUp |= node.canVote();
        voters.add(
            new Replica(
                node.id, QuorumStatus.NO_DIRECTORY_ID, cluster.caughtUpAt(node).toEpochMilli()));
      }
    }
    boolean timedOut = cluster.faults.adminTimeouts() && cluster.random.oneIn(12);
    return timedOut || !anyVoterUp
        ? Observed.missing("DescribeQuorum timed out")
        : Observed.known(
            new QuorumStatus(
                cluster.leader < 0 ? OptionalInt.empty() : OptionalInt.of(cluster.leader),
                voters,
                List.of(),
                SimKafkaCluster.FETCH_TIMEOUT),
            now);
  }

  private PartitionTable partitions() {
    PartitionTable.Builder builder = PartitionTable.builder();
    List<String> missingAcls = new ArrayList<>();
    SortedMap<Integer, String> unverifiedBrokers = new TreeMap<>();
    for (SimPartition partition : cluster.partitions) {
      if (!cluster.time.now().isBefore(partition.hiddenUntil)) {
        builder
            .topic(partition.topic, partition.minIsr)
            .partition(
                0, nodeIds(partition.replicas), nodeIds(partition.isr), nodeIds(partition.elr));
      } else if (partition.denied) {
        missingAcls.add("Describe on Topic " + partition.topic);
      } else {
        Arrays.stream(nodeIds(partition.replicas))
            .forEach(id -> unverifiedBrokers.put(id, "DescribeLogDirs timed out"));
      }
    }
    return builder.visibility(new PartitionVisibility(missingAcls, unverifiedBrokers)).build();
  }

  private Reassignments reassignments() {
    SortedMap<Integer, String> byNode = new TreeMap<>();
    for (SimPartition partition : cluster.partitions) {
      if (partition.reassigning) {
        for (int id : nodeIds(partition.replicas)) {
          byNode.put(id, partition.topic + "-0");
        }
      }
    }
    return new Reassignments(byNode);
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
