package dev.sluice.kubernetes;

import dev.sluice.planner.RollDecision;
import dev.sluice.planner.RollHistory;
import dev.sluice.planner.RollPolicy;
import dev.sluice.planner.config.ConfigDiff;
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
import dev.sluice.planner.snapshot.Role;
import dev.sluice.roller.Actuator;
import dev.sluice.roller.NodeConfig;
import dev.sluice.roller.Observation;
import dev.sluice.roller.Observer;
import dev.sluice.roller.Platform;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Simulates brokers that share one partition and are healthy exactly when their pods are ready.
 *
 * <p>The clock runs fast while a pod cannot start, so that tests need not wait for policy timeouts.
 */
final class SimKafka implements Observer, Actuator {

  private static final int CONTROLLER = 100;
  private static final Duration HASTE = Duration.ofMinutes(1);

  private final Platform platform;
  private final List<NodeConfig> servers;
  private final SortedMap<Integer, PlatformStatus> readings = new TreeMap<>();
  private Duration ahead = Duration.ZERO;

  SimKafka(Platform platform, List<NodeConfig> servers) {
    this.platform = platform;
    this.servers = List.copyOf(servers);
  }

  /** Returns the last observed statuses, by node ID. */
  SortedMap<Integer, PlatformStatus> readings() {
    return readings;
  }

  @Override
  public Observation look(RollHistory memory, RollPolicy policy) throws InterruptedException {
    try {
      for (NodeConfig server : servers) {
        readings.put(server.id(), platform.look(server));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (readings.values().stream().anyMatch(each -> each.phase() == ProcessState.CANNOT_START)) {
      ahead = ahead.plus(HASTE);
    }
    Instant now = Instant.now().plus(ahead);
    SortedMap<Integer, NodeStatus> seen = new TreeMap<>();
    readings.forEach((id, reading) -> seen.put(id, reading(id, reading, now)));
    return Observation.of(
        new ClusterSnapshot(
            now,
            seen,
            Observed.known(quorum(now), now),
            Observed.known(partitions(), now),
            Observed.known(Reassignments.NONE, now),
            Optional.empty()));
  }

  private static NodeStatus reading(int id, PlatformStatus reading, Instant now) {
    return new NodeStatus(
        id,
        Set.of(Role.BROKER),
        Observed.known(reading, now),
        Observed.known(RecoveryStatus.NOT_RECOVERING, now),
        Observed.known(reading.ready(), now),
        Observed.known(!reading.ready(), now),
        Observed.known(ConfigDiff.NONE, now));
  }

  private static QuorumStatus quorum(Instant now) {
    return new QuorumStatus(
        OptionalInt.of(CONTROLLER),
        List.of(new Replica(CONTROLLER, QuorumStatus.ANY_DIRECTORY, now.toEpochMilli())),
        List.of(),
        Duration.ofSeconds(2));
  }

  private PartitionTable partitions() {
    int[] all = readings.keySet().stream().mapToInt(id -> id).toArray();
    int[] inSync =
        readings.entrySet().stream()
            .filter(each -> each.getValue().ready())
            .mapToInt(Map.Entry::getKey)
            .toArray();
    return PartitionTable.builder().topic("t", all.length - 1).partition(0, all, inSync).build();
  }

  @Override
  public List<Performed> perform(RollDecision.Act act) throws InterruptedException {
    List<Performed> performed = new ArrayList<>();
    for (NodeConfig server : servers) {
      PlatformStatus reading = readings.get(server.id());
      if (reading != null && act.targets().containsKey(server.id())) {
        performed.add(new Performed(server.id(), restarted(server, reading)));
      }
    }
    return performed;
  }

  private Optional<String> restarted(NodeConfig server, PlatformStatus reading)
      throws InterruptedException {
    try {
      platform.restart(server, Optional.of(reading.since()));
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public void electPreferred(List<Observation.Astray> astray) {}

  @Override
  public List<String> lastWords(int server) {
    return servers.stream()
        .filter(each -> each.id() == server)
        .findFirst()
        .map(each -> platform.lastWords(each, 10))
        .orElse(List.of());
  }
}
