package dev.sluice.simulation.roll;

import dev.sluice.planner.RequiredAction;
import dev.sluice.planner.RestartReason;
import dev.sluice.planner.RollDecision;
import dev.sluice.simulation.roll.SimServer.State;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks every action against the actual cluster state. Tolerates faults that occurred too shortly
 * before the action to be observed.
 */
final class Witness {

  /** The maximum time from the start of an observation to the resulting action. */
  static final Duration RACE = Duration.ofSeconds(4);

  private final SimCluster cluster;
  private final Set<Integer> away = new TreeSet<>();
  private final Set<Integer> taken = new TreeSet<>();
  private Instant lastTaken = Instant.MIN;
  private final Map<Integer, List<RestartReason>> restarted = new HashMap<>();
  private final Set<Integer> cameBack = new TreeSet<>();
  private final Map<String, Integer> attempts = new HashMap<>();

  Witness(SimCluster cluster) {
    this.cluster = cluster;
  }

  /** Discards the state of the previous roll when the operator starts a new one. */
  void newRoll() {
    away.clear();
    taken.clear();
    restarted.clear();
    cameBack.clear();
    attempts.clear();
  }

  void acts(RollDecision.Act act) {
    List<SimServer> stopped = new ArrayList<>();
    for (Map.Entry<Integer, RequiredAction> target : act.targets().entrySet()) {
      SimServer server = cluster.servers.get(target.getKey());
      if (target.getValue() instanceof RequiredAction.Restart(List<RestartReason> reasons)) {
        checkServer(server, reasons);
        if (server.state != State.DOWN && past(server.since)) {
          stopped.add(server); // A more recent state change could not have been observed.
        }
        if (server.serves()) {
          taken.add(server.id);
          lastTaken = cluster.time.now();
        }
        restarted.put(server.id, reasons);
        cameBack.remove(server.id);
      } else {
        countAttempt(server, "reconfiguration", cluster.swarm.policy().maxReconfigurations());
      }
    }
    checkOthersAreBack(act);
    checkQuorum(stopped);
    checkPartitions(stopped, !act.exempted().isEmpty());
    act.targets()
        .forEach(
            (id, need) -> {
              if (need instanceof RequiredAction.Restart) {
                away.add(id);
              }
            });
  }

  void look() {
    for (SimServer server : cluster.servers) {
      if (server.serves() && away.remove(server.id)) {
        taken.remove(server.id);
        cameBack.add(server.id);
      }
    }
    checkWhatWeTook();
  }

  private void checkServer(SimServer server, List<RestartReason> reasons) {
    Instant now = cluster.time.now();
    boolean recovers = server.state == State.RECOVERING && past(server.since);
    Invariant.RECOVERIES_ARE_LEFT_IN_PEACE.require(!recovers, () -> "a restart of " + server);
    boolean agentSilent = server.agentSilent(now) && past(server.agentSilentSince);
    boolean unknown =
        (server.platformSilent(now) && past(server.platformSilentSince))
            || (server.state == State.STARTING && past(server.since) && agentSilent);
    Invariant.THE_UNKNOWN_IS_LEFT_ALONE.require(!unknown, () -> "a restart of " + server);
    for (RestartReason reason : reasons) {
      countAttempt(server, reason.kind(), cluster.swarm.policy().maxRestarts());
      Invariant.EVERY_REASON_IS_TRUE.require(
          isTrue(reason, server), () -> server + ": " + reason.sentence());
      boolean again =
          cameBack.contains(server.id)
              && restarted.getOrDefault(server.id, List.of()).stream().anyMatch(reason::repeats);
      Invariant.NO_LOOPS.require(
          !again, () -> server + " was restarted for it before: " + reason.sentence());
    }
  }

  private void countAttempt(SimServer server, String kind, int limit) {
    int count = attempts.merge(server.id + " " + kind, 1, Integer::sum);
    Invariant.RETRIES_ARE_LIMITED.require(
        count <= limit, () -> "attempt " + count + " of " + kind + " on " + server);
  }

  private boolean isTrue(RestartReason reason, SimServer server) {
    return switch (reason) {
      case RestartReason.RevisionDiffers(String running, _) ->
          (running.equals(server.running) && !running.equals(cluster.desired))
              || !past(server.process)
              || !past(cluster.desiredSince);
      case RestartReason.DoesNotServe _ -> server.state != State.UP || !past(server.since);
      case RestartReason.ChangeHadNoEffect _ -> server.pendingChange || cluster.configs.isPresent();
      case RestartReason.KeysDiffer _ -> cluster.configs.isPresent();
      case RestartReason.Asked _ -> false; // The simulation makes no restart requests.
    };
  }

  private void checkOthersAreBack(RollDecision.Act act) {
    Set<Integer> others = new TreeSet<>(away);
    others.removeAll(act.targets().keySet());
    boolean controller =
        others.stream().anyMatch(id -> cluster.servers.get(id).controller)
            && act.targets().keySet().stream().anyMatch(id -> cluster.servers.get(id).controller);
    Invariant.ONE_CONTROLLER_AT_A_TIME.require(
        !controller, () -> act.sentence() + ", while we wait for " + others);
    Invariant.THE_FIRST_THAT_STAYS_AWAY_IS_THE_LAST.require(
        others.isEmpty(), () -> act.sentence() + ", while we wait for " + others);
  }

  private void checkQuorum(List<SimServer> stopped) {
    List<SimServer> leaving =
        stopped.stream().filter(server -> server.votes() && server.caughtUp).toList();
    Invariant.ONE_CONTROLLER_AT_A_TIME.require(
        stopped.stream().filter(SimServer::votes).count() <= 1, () -> "restarts of " + stopped);
    boolean raced =
        cluster.servers.stream()
            .anyMatch(
                server ->
                    server.controller && !past(server.troubled.plus(SimCluster.FETCH_TIMEOUT)));
    if (leaving.isEmpty() || raced) {
      return;
    }
    long left =
        cluster.servers.stream()
            .filter(server -> server.votes() && server.caughtUp && !leaving.contains(server))
            .count();
    int voters = cluster.voters();
    long needed = voters <= 2 ? voters - 1 : voters / 2 + 1;
    Invariant.THE_QUORUM_KEEPS_ITS_MAJORITY.require(
        left >= needed, () -> "a restart of %s of %s".formatted(leaving, cluster.servers));
  }

  private void checkPartitions(List<SimServer> stopped, boolean exempted) {
    int batch = stopped.stream().filter(server -> server.broker).mapToInt(s -> 1 << s.id).sum();
    int serving = cluster.serving();
    for (SimPartition partition : cluster.partitions) {
      if (!partition.constrains() || raced(partition)) {
        continue;
      }
      int hit = Integer.bitCount(partition.inSync & serving & batch);
      int present = partition.present(serving);
      int floor = partition.minimum + partition.margin(cluster.swarm.policy().margin());
      Invariant.PARTITIONS_KEEP_THEIR_MINIMUM.require(
          hit == 0 || present - hit >= floor,
          () -> "a restart of %s takes %s below".formatted(stopped, partition));
      Invariant.ELIGIBLE_LEADERS_STAY.require(
          exempted || (partition.eligible & batch) == 0 || present >= partition.minimum,
          () -> "a restart of %s, of which %s may need one".formatted(stopped, partition));
    }
  }

  private boolean raced(SimPartition partition) {
    if (!past(partition.changed)) {
      return true;
    }
    return cluster.servers.stream()
        .anyMatch(server -> partition.has(server.id) && !past(server.troubled));
  }

  /** Checks that no partition is below min ISR solely because of the roller's restarts. */
  private void checkWhatWeTook() {
    int ours = taken.stream().mapToInt(id -> 1 << id).sum();
    if (ours == 0) {
      return;
    }
    int serving = cluster.serving();
    for (SimPartition partition : cluster.partitions) {
      int missing = partition.replicas & ~(partition.inSync & serving);
      boolean allOurs = missing != 0 && (missing & ~ours) == 0;
      Invariant.PARTITIONS_KEEP_THEIR_MINIMUM.require(
          !partition.constrains()
              || !allOurs
              || partition.present(serving) >= partition.minimum
              || partition.changed.isAfter(lastTaken.minus(RACE))
              || raced(partition),
          () -> "we alone took " + partition + " below");
    }
  }

  private boolean past(Instant when) {
    return when.plus(RACE).isBefore(cluster.time.now());
  }
}
