package dev.sluice.planner;

import dev.sluice.planner.history.NodeHistory;
import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.history.Verification;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.NodeState.CatchingUp;
import dev.sluice.planner.model.NodeState.CatchingUp.Phase;
import dev.sluice.planner.model.PartitionSet;
import dev.sluice.planner.model.SafetyRule;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.snapshot.CanaryStatus;
import dev.sluice.planner.snapshot.NodeChecks;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.ListenerProperty;
import dev.sluice.planner.snapshot.ListenerReport;
import dev.sluice.planner.snapshot.NodeStatus;
import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.Observed.Known;
import dev.sluice.planner.snapshot.Observed.Missing;
import dev.sluice.planner.snapshot.PlatformStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides whether clients can use a node that was restarted or reconfigured.
 *
 * <p>A check that fails only delays the node, because listeners and leaders take a moment to
 * settle. The node is faulty once a check has failed for {@link RollTimeouts#checkTimeout} without
 * a pass.
 */
final class ClientVerifier {

  private final ClusterSnapshot snapshot;
  private final RollHistory history;
  private final RollPolicy policy;

  ClientVerifier(ClusterSnapshot snapshot, RollHistory history, RollPolicy policy) {
    this.snapshot = snapshot;
    this.history = history;
    this.policy = policy;
  }

  /**
   * Returns the state of a serving node whose config update is not verified yet.
   *
   * @param incomplete whether the node is known to need further updates
   */
  NodeState verifyUpdate(NodeStatus node, boolean incomplete) {
    if (incomplete) {
      // The node must stay ready for a retry or a restart, unless a part of the update broke it.
      return checkListeners(node)
          .or(() -> checkClients(node))
          .filter(
              state ->
                  state instanceof CatchingUp waiting
                      && findFailure(node, waiting.phase()).isPresent())
          .orElseGet(NodeState.Ready::new);
    }
    if (history.forNode(node.id()).reconfiguredAt().isPresent()) {
      return new CatchingUp(Phase.LISTENERS, 0); // No result is known to follow the update yet.
    }
    return checkListeners(node)
        .or(() -> checkCanaryLeadership(node))
        .or(() -> checkClients(node))
        .orElseGet(() -> soak(node));
  }

  /** An update moves no leadership, so the canary may reach the node only after an election. */
  private Optional<NodeState> checkCanaryLeadership(NodeStatus node) {
    if (policy.isExempt(node.id(), SafetyRule.LEADERSHIP)
        || node.checks().canaries().stream()
            .allMatch(canary -> canary.ledByBroker() || canary.error().isPresent())) {
      return Optional.empty();
    }
    return snapshot
        .partitions()
        .toOptional()
        .map(
            table ->
                PartitionSet.of(table, partition -> partition.awaitsPreferredLeader(node.id())))
        .filter(awaited -> !awaited.isEmpty())
        .map(awaited -> new CatchingUp(Phase.LEADERSHIP, awaited.count()));
  }

  /** Returns the state of a node whose listeners are not known to work as before. */
  Optional<NodeState> checkListeners(NodeStatus node) {
    List<ListenerProperty> expected = expected(node);
    boolean passed =
        expected.isEmpty()
            || fresh(node, node.checks().listeners())
                .filter(report -> report.findLost(expected).isEmpty())
                .isPresent();
    return passed ? Optional.empty() : Optional.of(new CatchingUp(Phase.LISTENERS, 0));
  }

  /**
   * Returns the state of a node that has yet to serve the canary as a leader, or to pass the hook.
   */
  Optional<NodeState> checkClients(NodeStatus node) {
    if (!servedBefore(node)) {
      return Optional.empty(); // Clients may need other nodes that are still down.
    }
    boolean mustLead = !policy.isExempt(node.id(), SafetyRule.LEADERSHIP);
    for (CanaryStatus canary : node.checks().canaries()) {
      if (canary.error().isPresent()
          || !isFresh(node, canary.since())
          || (mustLead && !canary.ledByBroker())) {
        return Optional.of(new CatchingUp(Phase.CANARY, 0));
      }
    }
    return node.checks()
        .hook()
        .filter(result -> fresh(node, result).filter(run -> run.failure().isEmpty()).isEmpty())
        .map(_ -> new CatchingUp(Phase.VERIFY_HOOK, 0));
  }

  /** Returns the state of a node that meets every other condition. */
  NodeState soak(NodeStatus node) {
    NodeHistory nodeHistory = history.forNode(node.id());
    if (!policy.verify().soak().isPositive()
        || !servedBefore(node)
        || history.maintenance().isRollingBack()
        || hasProvenPeer(node)) {
      return new NodeState.Ready();
    }
    Optional<Verification.Soak> soak = nodeHistory.verification().flatMap(Verification::soak);
    if (soak.isPresent()
        && !soak.get()
            .processStartedAt()
            .equals(node.platform().toOptional().map(PlatformStatus::since))) {
      return new NodeState.Faulty("it restarted during the soak");
    }
    Instant end =
        soak.map(Verification.Soak::since).orElse(snapshot.now()).plus(policy.verify().soak());
    long secondsLeft = Math.ceilDiv(Duration.between(snapshot.now(), end).toMillis(), 1_000);
    return secondsLeft <= 0
        ? new NodeState.Ready()
        : new CatchingUp(
            Phase.SOAK,
            Math.clamp(secondsLeft, 1, Integer.MAX_VALUE),
            nodeHistory.healthySince().or(() -> Optional.of(snapshot.now())));
  }

  /** A change that suits a controller says nothing about a broker. */
  private boolean hasProvenPeer(NodeStatus node) {
    boolean update = history.forNode(node.id()).hasPendingUpdate();
    return snapshot.nodes().values().stream()
        .filter(peer -> peer.id() != node.id() && peer.roles().equals(node.roles()))
        .anyMatch(peer -> update ? hasProvenUpdate(peer) : hasProvenRestart(peer));
  }

  private boolean hasProvenUpdate(NodeStatus peer) {
    return history.hasProvenUpdate(peer.id())
        && peer.configDiff().toOptional().stream().allMatch(diff -> diff.operations().isEmpty());
  }

  /** A peer that is outdated again has tried an earlier change. */
  private boolean hasProvenRestart(NodeStatus peer) {
    return history.hasProvenRestart(peer.id())
        && peer.configDiff().toOptional().stream().allMatch(diff -> diff.restartKeys().isEmpty())
        && peer.platform().toOptional().stream()
            .allMatch(process -> process.runningRevision().equals(process.desiredRevision()));
  }

  /** Returns why the check that a node is waiting for fails, or empty if it only lacks a result. */
  Optional<String> findFailure(NodeStatus node, Phase phase) {
    NodeChecks checks = node.checks();
    return switch (phase) {
      case LISTENERS ->
          checks.listeners() instanceof Missing<ListenerReport>(String reason)
              ? Optional.of("its listeners cannot be listed: " + reason)
              : fresh(node, checks.listeners()).flatMap(report -> report.findLost(expected(node)));
      case CANARY ->
          checks.canaries().stream()
              .flatMap(
                  canary ->
                      canary
                          .error()
                          .map(
                              error ->
                                  "it does not serve the canary " + canary.name() + ": " + error)
                          .stream())
              .findFirst();
      case VERIFY_HOOK ->
          checks
              .hook()
              .flatMap(result -> fresh(node, result))
              .flatMap(NodeChecks.HookResult::failure)
              .map("its verify hook fails: %s"::formatted);
      default -> Optional.empty();
    };
  }

  /** Returns whether the node's checks have failed for at least the given number of timeouts. */
  boolean hasFailedFor(int nodeId, int timeouts) {
    Duration duration = policy.timeouts().checkTimeout().multipliedBy(timeouts);
    return history
        .forNode(nodeId)
        .verification()
        .flatMap(Verification::failingSince)
        .filter(since -> !snapshot.now().isBefore(since.plus(duration)))
        .isPresent();
  }

  /** Describes a canary that has failed for at least the given time, on any broker's partition. */
  static Optional<String> findCanaryFailure(ClusterSnapshot snapshot, Duration duration) {
    return snapshot.nodes().values().stream()
        .flatMap(
            node ->
                node.checks().canaries().stream()
                    .filter(canary -> canary.hasFailedFor(duration, snapshot.now()))
                    .map(canary -> describe(canary, node.id())))
        .findFirst();
  }

  static String describe(CanaryStatus canary, int brokerId) {
    return "the canary %s fails on the partition of node %d: %s"
        .formatted(canary.name(), brokerId, canary.error().orElseThrow());
  }

  private List<ListenerProperty> expected(NodeStatus node) {
    return history.forNode(node.id()).verification().stream()
        .flatMap(verification -> verification.expected().stream())
        .filter(property -> !policy.verify().ignoredListeners().contains(property.listener()))
        .toList();
  }

  private boolean servedBefore(NodeStatus node) {
    return history
        .forNode(node.id())
        .pendingRestart()
        .map(NodeHistory.Restart::interruptedService)
        .orElse(true);
  }

  private <T> Optional<T> fresh(NodeStatus node, Observed<T> result) {
    return result instanceof Known<T>(T value, Instant observedAt) && isFresh(node, observedAt)
        ? Optional.of(value)
        : Optional.empty();
  }

  /** Returns whether a check began after both the change and the node's process. */
  private boolean isFresh(NodeStatus node, Instant startedAt) {
    return Stream.concat(
            history.forNode(node.id()).verification().map(Verification::since).stream(),
            node.platform().toOptional().map(PlatformStatus::localSince).stream())
        .noneMatch(startedAt::isBefore);
  }
}
