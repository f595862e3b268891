package dev.sluice.planner;

import dev.sluice.planner.NodeAssessment.Awaited;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The immutable state that the planner carries between decisions. Its size depends only on the
 * number of nodes. After a crash, it is rebuilt from the journal.
 *
 * @param servers the history by node ID, omitting nodes that have none
 * @param lastActed the time of the last action; earlier observations are stale
 * @param blockedSince when all actions became blocked; empty if the roll can proceed
 * @param managedConfigs the dynamic configs that Sluice set in this roll or an earlier one
 */
public record RollHistory(
    SortedMap<Integer, NodeHistory> servers,
    Optional<Instant> lastActed,
    Optional<Instant> blockedSince,
    ManagedConfigs managedConfigs) {

  public static final RollHistory EMPTY =
      new RollHistory(new TreeMap<>(), Optional.empty(), Optional.empty());

  public RollHistory {
    servers = Collections.unmodifiableSortedMap(new TreeMap<>(servers));
  }

  public RollHistory(
      SortedMap<Integer, NodeHistory> servers,
      Optional<Instant> lastActed,
      Optional<Instant> blockedSince) {
    this(servers, lastActed, blockedSince, ManagedConfigs.NONE);
  }

  public RollHistory withManagedConfigs(ManagedConfigs configs) {
    return new RollHistory(servers, lastActed, blockedSince, configs);
  }

  public NodeHistory of(int server) {
    return servers.getOrDefault(server, NodeHistory.EMPTY);
  }

  /** Returns the history that includes the decision. Call this before executing the decision. */
  public RollHistory after(RollDecision plan) {
    SortedMap<Integer, NodeHistory> next = new TreeMap<>();
    boolean somethingMoved = false;
    for (NodeAssessment server : plan.servers()) {
      NodeHistory before = of(server.server());
      NodeHistory after = before.after(server, plan.at());
      somethingMoved |= after.movedFrom(before) || server.awaited() == Awaited.RETURNED;
      if (plan instanceof RollDecision.Act act && act.targets().containsKey(server.server())) {
        after = after.actedOn(server, act.need(server.server()), plan.at());
      }
      if (!after.equals(NodeHistory.EMPTY)) {
        next.put(server.server(), after);
      }
    }
    Optional<Instant> acted = plan instanceof RollDecision.Act ? Optional.of(plan.at()) : lastActed;
    boolean blocked =
        plan instanceof RollDecision.Hold hold && hold.why().blocks() && !somethingMoved;
    boolean halted = plan instanceof RollDecision.Halt;
    return new RollHistory(
        next,
        acted,
        blocked || halted ? blockedSince.or(() -> Optional.of(plan.at())) : Optional.empty(),
        managedConfigs.after(plan));
  }

  /** Returns the node's average restart time, or empty if no restart has completed. */
  Optional<Duration> seen(int server) {
    return of(server).averageReturn();
  }
}
