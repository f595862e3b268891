package dev.sluice.roller;

import dev.sluice.planner.RollDecision;
import dev.sluice.planner.RollHistory;
import dev.sluice.planner.RollPolicy;
import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.NodeStatus;
import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.PartitionTable;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.PlatformStatus.Asked;
import dev.sluice.planner.snapshot.PlatformStatus.Kind;
import dev.sluice.planner.snapshot.ProcessState;
import dev.sluice.planner.snapshot.QuorumStatus;
import dev.sluice.planner.snapshot.QuorumStatus.Replica;
import dev.sluice.planner.snapshot.Reassignments;
import dev.sluice.planner.snapshot.RecoveryStatus;
import dev.sluice.planner.snapshot.Role;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Simulates three combined nodes that take time to restart. Each observation advances the clock.
 */
final class ModelCluster implements Observer, Actuator {

  private static final Duration LOOK = Duration.ofSeconds(5);
  private static final Duration AWAY = Duration.ofSeconds(12);
  private static final int SERVERS = 3;

  final List<String> done = new ArrayList<>();
  final SortedMap<Integer, Instant> processes = new TreeMap<>();
  final RollRequest request;
  Instant now = Instant.parse("2026-01-01T00:00:00Z");
  Optional<Integer> failing = Optional.empty();

  /** How far the nodes' clocks are behind the roller's. */
  Duration behind = Duration.ZERO;

  Runnable beforeActing = () -> {};
  Runnable afterLook = () -> {};

  ModelCluster() {
    for (int id = 1; id <= SERVERS; id++) {
      processes.put(id, now.minus(Duration.ofHours(1)));
    }
    request = new RollRequest(now, Optional.of("a test"), java.util.Set.of());
  }

  @Override
  public Observation look(RollHistory memory, RollPolicy policy) {
    now = now.plus(LOOK);
    SortedMap<Integer, NodeStatus> servers = new TreeMap<>();
    processes.keySet().forEach(id -> servers.put(id, reading(id)));
    Observation look =
        new Observation(
            new ClusterSnapshot(
                now,
                servers,
                Observed.known(quorum(), now),
                Observed.known(partitions(), now),
                Observed.known(Reassignments.NONE, now),
                Optional.empty()),
            List.of(new Observation.Astray("t", 0, 1)),
            List.of());
    afterLook.run();
    return look;
  }

  private Instant process(int id) {
    return processes.getOrDefault(id, Instant.EPOCH);
  }

  private boolean up(int id) {
    return now.isAfter(process(id).plus(AWAY)) && !failing.equals(Optional.of(id));
  }

  private NodeStatus reading(int id) {
    boolean up = up(id);
    return new NodeStatus(
        id,
        EnumSet.allOf(Role.class),
        Observed.known(
            new PlatformStatus(
                ProcessState.RUNNING,
                process(id).minus(behind),
                up,
                "",
                "",
                "",
                List.of(new Asked(Kind.BY_HAND, "a test", request.requestedAt()))),
            now),
        Observed.known(RecoveryStatus.NOT_RECOVERING, now),
        Observed.known(up, now),
        Observed.known(!up, now),
        Observed.known(ConfigDiff.NONE, now));
  }

  private QuorumStatus quorum() {
    return new QuorumStatus(
        OptionalInt.of(1),
        processes.keySet().stream()
            .map(id -> new Replica(id, QuorumStatus.ANY_DIRECTORY, up(id) ? now.toEpochMilli() : 0))
            .toList(),
        List.of(),
        Duration.ofSeconds(2));
  }

  private PartitionTable partitions() {
    int[] inSync = processes.keySet().stream().filter(this::up).mapToInt(id -> id).toArray();
    return PartitionTable.builder().topic("t", 2).partition(0, new int[] {1, 2, 3}, inSync).build();
  }

  @Override
  public List<Performed> perform(RollDecision.Act act) {
    beforeActing.run();
    List<Performed> performed = new ArrayList<>();
    act.targets()
        .keySet()
        .forEach(
            id -> {
              done.add("restart " + id);
              processes.put(id, now);
              performed.add(new Performed(id, Optional.empty()));
            });
    return performed;
  }

  @Override
  public void electPreferred(List<Observation.Astray> astray) {
    astray.forEach(each -> done.add("elect " + each.preferred()));
  }

  @Override
  public List<String> lastWords(int server) {
    return List.of("the last words of " + server);
  }
}
