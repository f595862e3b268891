package dev.sluice.roller.verify;

import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.snapshot.NodeChecks;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.NodeStatus;
import dev.sluice.roller.ClusterStateSource;
import dev.sluice.roller.Observation;
import dev.sluice.roller.RollNode;
import dev.sluice.roller.cluster.client.AdminClients;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Adds the {@link NodeChecks} of each node to another source's observations. Use only on the roll
 * thread.
 */
public final class ClientObserver implements ClusterStateSource, AutoCloseable {

  private final ClusterStateSource source;
  private final Clock clock;
  private final ListenerMonitor listeners;
  private final Optional<Canary> canary;
  private final Optional<VerifyHookMonitor> hook;
  private boolean started;

  /**
   * Creates an observer, and starts the canary if there is one.
   *
   * @param timeout the timeout of one observation
   * @throws IOException if the settings of a canary cannot be read
   */
  public ClientObserver(
      ClusterStateSource source,
      VerifySettings settings,
      AdminClients adminClients,
      String clusterId,
      List<RollNode> nodes,
      Duration timeout,
      Clock clock)
      throws IOException {
    this.source = source;
    this.clock = clock;
    this.canary =
        settings.canaries().isEmpty()
            ? Optional.empty()
            : Optional.of(new Canary(settings, adminClients, nodes, timeout, clock));
    this.listeners = new ListenerMonitor(adminClients, clusterId, timeout, clock);
    this.hook = settings.hook().map(check -> new VerifyHookMonitor(check, clock));
  }

  @Override
  public Observation observe(RollHistory history, RollPolicy policy) throws InterruptedException {
    // A broken node would only delay its own rollback.
    if (!started && canary.isPresent() && !history.maintenance().isRollingBack()) {
      canary.get().awaitBaseline();
    }
    started = true;
    Observation observation = source.observe(history, policy);
    listeners.refresh(observation, history, policy);
    ClusterSnapshot snapshot = observation.snapshot();
    SortedMap<Integer, NodeStatus> nodes = new TreeMap<>();
    for (RollNode node : observation.nodes()) {
      int id = node.id();
      var checks =
          new NodeChecks(
              listeners.report(id),
              canary.map(running -> running.statuses(id)).orElse(List.of()),
              hook.map(monitor -> monitor.poll(node, history.forNode(id))));
      nodes.put(id, snapshot.node(id).withChecks(checks));
    }
    // The time that the probes took counts toward the age of the other observations.
    return new Observation(
        new ClusterSnapshot(
            clock.instant(),
            nodes,
            snapshot.quorum(),
            snapshot.partitions(),
            snapshot.reassignments(),
            snapshot.obstacles()),
        observation.nodes(),
        canary.map(Canary::drainStats));
  }

  @Override
  public void close() {
    canary.ifPresent(Canary::close);
    hook.ifPresent(VerifyHookMonitor::close);
    listeners.close();
  }
}
