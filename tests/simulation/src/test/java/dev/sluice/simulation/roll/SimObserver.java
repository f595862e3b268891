package dev.sluice.simulation.roll;

import dev.sluice.planner.RollHistory;
import dev.sluice.planner.RollPolicy;
import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.config.ConfigUpdateMode;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.NodeStatus;
import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.PartitionTable;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.ProcessState;
import dev.sluice.planner.snapshot.QuorumStatus;
import dev.sluice.planner.snapshot.QuorumStatus.Replica;
import dev.sluice.planner.snapshot.Reassignments;
import dev.sluice.planner.snapshot.RecoveryStatus;
import dev.sluice.planner.snapshot.Visibility;
import dev.sluice.simulation.roll.SimServer.State;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * One observation of the simulated cluster. Reads the platform and probes when it starts, and Kafka
 * when it completes.
 */
final class SimObserver {

  private static final ConfigDiff CHANGE =
      ConfigDiff.of(
          List.of(
              new ConfigOperation.Set(
                  "log.cleaner.threads", ConfigUpdateMode.PER_BROKER, "2", false)),
          List.of());

  private record Early(Observed<PlatformStatus> platform, Observed<RecoveryStatus> recovery) {}

  private final SimCluster cluster;
  private final SortedMap<Integer, Early> early = new TreeMap<>();

  private SimObserver(SimCluster cluster) {
    this.cluster = cluster;
  }

  static SimObserver begin(SimCluster cluster) {
    SimObserver looks = new SimObserver(cluster);
    Instant now = cluster.time.now();
    for (SimServer server : cluster.servers) {
      looks.early.put(server.id, new Early(platform(cluster, server, now), recovery(server, now)));
    }
    return looks;
  }

  ClusterSnapshot end(RollHistory memory, RollPolicy policy) {
    Instant now = cluster.time.now();
    boolean silent =
        cluster.serving() == 0 || (cluster.swarm.silentCluster() && cluster.chance.onceIn(12));
    SortedMap<Integer, NodeStatus> servers = new TreeMap<>();
    early.forEach(
        (id, seen) -> servers.put(id, server(cluster.servers.get(id), seen, now, memory, policy)));
    return new ClusterSnapshot(
        now,
        servers,
        quorum(now),
        silent
            ? Observed.missing("the listing of topics timed out")
            : Observed.known(partitions(), now),
        silent
            ? Observed.missing("the listing of reassignments timed out")
            : Observed.known(reassignments(), now),
        Optional.empty());
  }

  private static Observed<PlatformStatus> platform(
      SimCluster cluster, SimServer server, Instant now) {
    if (server.platformSilent(now)) {
      return Observed.missing("the platform timed out");
    }
    boolean down = server.state == State.DOWN;
    ProcessState phase =
        !down
            ? ProcessState.RUNNING
            : server.cannotStart ? ProcessState.CANNOT_START : ProcessState.ABSENT;
    return Observed.known(
        new PlatformStatus(
            phase,
            server.process,
            server.state == State.UP,
            server.cannotStart ? "it crashes at every start" : "",
            server.running,
            cluster.desired,
            List.of()),
        now);
  }

  private static Observed<RecoveryStatus> recovery(SimServer server, Instant now) {
    if (server.agentSilent(now) || server.state == State.DOWN) {
      return Observed.missing("the agent is silent");
    }
    return Observed.known(
        server.state == State.RECOVERING
            ? new RecoveryStatus(true, 1, server.segmentsLeft(now))
            : RecoveryStatus.NOT_RECOVERING,
        now);
  }

  private NodeStatus server(
      SimServer server, Early seen, Instant now, RollHistory memory, RollPolicy policy) {
    boolean answers = server.state == State.UP;
    return new NodeStatus(
        server.id,
        server.roles(),
        seen.platform(),
        seen.recovery(),
        answers ? Observed.known(true, now) : Observed.missing("it does not answer"),
        Observed.known(server.broker && !server.serves(), now),
        answers
            ? Observed.known(
                cluster
                    .configs
                    .map(model -> model.compare(server, memory, policy))
                    .orElse(server.pendingChange ? CHANGE : ConfigDiff.NONE),
                now)
            : Observed.missing("it does not answer"));
  }

  private Observed<QuorumStatus> quorum(Instant now) {
    List<Replica> voters = new ArrayList<>();
    boolean anybody = false;
    for (SimServer server : cluster.servers) {
      if (server.controller) {
        anybody |= server.votes();
        voters.add(
            new Replica(
                server.id, QuorumStatus.ANY_DIRECTORY, cluster.caughtUpAt(server).toEpochMilli()));
      }
    }
    boolean silent = cluster.swarm.silentCluster() && cluster.chance.onceIn(12);
    return silent || !anybody
        ? Observed.missing("no controller answered")
        : Observed.known(
            new QuorumStatus(
                cluster.leader < 0 ? OptionalInt.empty() : OptionalInt.of(cluster.leader),
                voters,
                List.of(),
                SimCluster.FETCH_TIMEOUT),
            now);
  }

  private PartitionTable partitions() {
    PartitionTable.Builder builder = PartitionTable.builder();
    List<String> missingAcls = new ArrayList<>();
    SortedMap<Integer, String> unverifiedBrokers = new TreeMap<>();
    for (SimPartition partition : cluster.partitions) {
      if (!cluster.time.now().isBefore(partition.hiddenUntil)) {
        builder
            .topic(partition.topic, partition.minimum)
            .partition(0, ids(partition.replicas), ids(partition.inSync), ids(partition.eligible));
      } else if (partition.denied) {
        missingAcls.add("Describe on Topic " + partition.topic);
      } else {
        Arrays.stream(ids(partition.replicas))
            .forEach(id -> unverifiedBrokers.put(id, "DescribeLogDirs timed out"));
      }
    }
    return builder.visibility(new Visibility(missingAcls, unverifiedBrokers)).build();
  }

  private Reassignments reassignments() {
    SortedMap<Integer, String> byServer = new TreeMap<>();
    for (SimPartition partition : cluster.partitions) {
      if (partition.reassigning) {
        for (int id : ids(partition.replicas)) {
          byServer.put(id, partition.topic + "-0");
        }
      }
    }
    return new Reassignments(byServer);
  }

  private static int[] ids(int bits) {
    int[] ids = new int[Integer.bitCount(bits)];
    int next = 0;
    for (int id = 0; bits >>> id != 0; id++) {
      if ((bits & (1 << id)) != 0) {
        ids[next++] = id;
      }
    }
    return ids;
  }
}
