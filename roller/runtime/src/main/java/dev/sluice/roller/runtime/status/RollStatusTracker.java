// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.status;

import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.journal.RecentTrouble;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.snapshot.PartitionCursor;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.ServedCertificate;
import dev.sluice.roller.runtime.RollListener;
import dev.sluice.roller.runtime.model.CanaryStats;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.model.RollOutcome;
import dev.sluice.roller.runtime.status.RollReport.Batch;
import dev.sluice.roller.runtime.status.RollReport.NodeAction;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the progress and current status of a roll.
 *
 * <p>Updated on the roll thread. {@link #status} may be called from any thread.
 */
public final class RollStatusTracker implements RollListener {

  private static final int MAX_BATCHES = 10_000;

  private static final int MAX_WAIT_REASONS = 50;
  private static final int MAX_UNDER_MIN_ISR = 20;

  private final List<Batch> batches = new ArrayList<>();
  private final Map<Integer, Instant> actionStartTimes = new LinkedHashMap<>();
  private final Map<String, Duration> waitTimes = new LinkedHashMap<>();
  private final Set<String> underMinIsr = new LinkedHashSet<>();
  private final Map<Integer, List<ServedCertificate>> certificatesBefore = new LinkedHashMap<>();
  private final List<Incident> unrelatedTrouble = new ArrayList<>();
  private List<RollNode> clusterNodes = List.of();
  private @Nullable Instant startedAt;
  private @Nullable Instant lastDecisionAt;
  private String waitReason = "";
  private Supplier<Optional<RollPlan>> planSupplier = Optional::empty;
  private Duration maxObservationTime = Duration.ZERO;
  private Optional<CanaryStats> canaryBaseline = Optional.empty();
  private volatile @Nullable Status status;
  private volatile Optional<String> clusterId = Optional.empty();
  private volatile Optional<String> reason = Optional.empty();

  /**
   * The current status of a roll.
   *
   * @param decision the latest decision
   * @param nodes the hosts and racks of the nodes
   * @param outcome present once the roll has ended
   * @param planSupplier the plan for the rest of the roll, computed on first use
   */
  public record Status(
      RollDecision decision,
      List<RollNode> nodes,
      RollReport report,
      Optional<RollOutcome> outcome,
      Supplier<Optional<RollPlan>> planSupplier) {

    /** Returns the certificates that the nodes serve now. */
    public List<CertificateStatus> certificates() {
      return CertificateStatus.listAll(decision, report.certificatesBefore());
    }

    /** Returns the forecast for the rest of the roll, or empty once it has ended. */
    public Optional<RollForecast> forecast() {
      if (outcome.isPresent()) {
        return Optional.empty();
      }
      return planSupplier.get().map(plan -> RollForecast.of(decision, report, plan));
    }
  }

  /** Computes the plan on first use and caches it. */
  private static final class LazyPlan implements Supplier<Optional<RollPlan>> {

    private final Supplier<RollPlan> planSupplier;
    private @Nullable RollPlan plan;

    private LazyPlan(Supplier<RollPlan> planSupplier) {
      this.planSupplier = planSupplier;
    }

    @Override
    public synchronized Optional<RollPlan> get() {
      if (plan == null) {
        plan = planSupplier.get();
      }
      return Optional.of(plan);
    }
  }

  /** Returns the current status, or empty before the first decision. */
  public Optional<Status> status() {
    return Optional.ofNullable(status);
  }

  public Optional<String> clusterId() {
    return clusterId;
  }

  /** Returns why the operator has requested the roll, unless it only applies pending changes. */
  public Optional<String> reason() {
    return reason;
  }

  @Override
  public void onRollRequested(String clusterId, Optional<String> reason) {
    this.clusterId = Optional.of(clusterId);
    this.reason = reason;
  }

  @Override
  public void onObservation(Duration duration) {
    if (duration.compareTo(maxObservationTime) > 0) {
      maxObservationTime = duration;
    }
  }

  @Override
  public void onCanaryStats(CanaryStats stats) {
    if (batches.isEmpty()) {
      canaryBaseline = Optional.of(canaryBaseline.orElse(CanaryStats.ZERO).plus(stats));
      return;
    }
    Batch last = batches.removeLast();
    batches.add(last.plusCanaryStats(stats));
  }

  @Override
  public void onPlan(Supplier<RollPlan> supplier) {
    planSupplier = new LazyPlan(supplier);
  }

  @Override
  public void onDecision(Observation observation, RollDecision decision) {
    Instant now = decision.time();
    Status last = status;
    boolean wasIdle = last != null && last.decision() instanceof RollDecision.Done;
    if (wasIdle && !(decision instanceof RollDecision.Done)) {
      forgetPreviousRoll();
    }
    if (startedAt == null) {
      startedAt = now;
    }
    clusterNodes = observation.nodes();
    recordWaitTime(now);
    PartitionTable partitions =
        observation.snapshot().partitions().toOptional().orElse(PartitionTable.EMPTY);
    partitions.forEach(this::recordIfUnderMinIsr);
    for (NodeAssessment node : decision.nodes()) {
      if (node.change() instanceof NodeChange.Accepted) {
        onNodeAccepted(node.nodeId(), now);
      }
    }
    waitReason = decision instanceof RollDecision.Wait wait ? describe(wait.reason()) : "";
    publish(decision, Optional.empty());
  }

  private void recordIfUnderMinIsr(PartitionCursor partition) {
    // Without a spare replica, a partition drops below its min ISR in every restart.
    boolean unexpected = partition.hasSpareReplica() && partition.isUnderMinIsr();
    if (unexpected && underMinIsr.size() < MAX_UNDER_MIN_ISR) {
      underMinIsr.add(partition.name());
    }
  }

  @Override
  public void onBatchDropped(RollDecision.Execute batch, List<BlockedNode> blockedNodes) {
    waitReason = "batch postponed by the final safety check: " + blockedNodes.getFirst().message();
  }

  @Override
  public void onBatchStarted(RollDecision.Execute batch) {
    List<NodeAction> actions = new ArrayList<>();
    for (var target : batch.targets().entrySet()) {
      int nodeId = target.getKey();
      String description = target.getValue().message();
      actions.add(new NodeAction(nodeId, description, Optional.empty(), Optional.empty()));
      actionStartTimes.put(nodeId, batch.time());
    }
    for (NodeAssessment node : batch.nodes()) {
      if (batch.targets().containsKey(node.nodeId())) {
        certificatesBefore.putIfAbsent(node.nodeId(), node.certificates());
      }
    }
    if (batches.size() < MAX_BATCHES) {
      batches.add(
          new Batch(batch.time(), batch.stage(), actions, batch.outages(), Optional.empty()));
    }
    publish(batch, Optional.empty());
  }

  @Override
  public void onActionFailed(int nodeId, String reason) {
    updateLastAction(nodeId, action -> action.withFailure(reason));
    status().ifPresent(last -> publish(last.decision(), Optional.empty()));
  }

  @Override
  public void onUnrelatedTrouble(Incident trouble) {
    if (unrelatedTrouble.size() < RecentTrouble.MAX_UNRELATED) {
      unrelatedTrouble.add(trouble);
    }
  }

  @Override
  public void onRollEnded(RollOutcome outcome) {
    Status last = status;
    if (last != null) {
      publish(last.decision(), Optional.of(outcome));
    }
  }

  /** Starts a new report, because {@code sluice roll serve} uses one tracker for all its rolls. */
  private void forgetPreviousRoll() {
    startedAt = null;
    batches.clear();
    actionStartTimes.clear();
    waitTimes.clear();
    underMinIsr.clear();
    certificatesBefore.clear();
    unrelatedTrouble.clear();
    canaryBaseline = Optional.empty();
  }

  private void onNodeAccepted(int nodeId, Instant now) {
    Instant actionTime = actionStartTimes.remove(nodeId);
    if (actionTime != null) {
      Duration duration = Duration.between(actionTime, now);
      updateLastAction(nodeId, action -> action.withDuration(duration));
    }
  }

  /** Replaces the node's action in the latest batch that includes the node. */
  private void updateLastAction(int nodeId, UnaryOperator<NodeAction> update) {
    for (int i = batches.size() - 1; i >= 0; i--) {
      Batch batch = batches.get(i);
      if (batch.actions().stream().anyMatch(action -> action.nodeId() == nodeId)) {
        List<NodeAction> actions = new ArrayList<>(batch.actions());
        actions.replaceAll(action -> action.nodeId() == nodeId ? update.apply(action) : action);
        batches.set(i, batch.withActions(actions));
        return;
      }
    }
  }

  /** Adds the time since the previous decision to the reason for which the roll was waiting. */
  private void recordWaitTime(Instant now) {
    boolean wasWaiting = !waitReason.isEmpty();
    boolean hasRoom = waitTimes.containsKey(waitReason) || waitTimes.size() < MAX_WAIT_REASONS;
    if (lastDecisionAt != null && wasWaiting && hasRoom) {
      waitTimes.merge(waitReason, Duration.between(lastDecisionAt, now), Duration::plus);
    }
    lastDecisionAt = now;
  }

  /**
   * Describes a wait reason without details that change between observations, so that it can serve
   * as a key.
   */
  private static String describe(WaitReason reason) {
    return switch (reason) {
      case WaitReason.RestartInProgress(List<NodeAssessment> nodes) ->
          "restart of "
              + String.join(", ", nodes.stream().map(node -> "node " + node.nodeId()).toList());
      case WaitReason.AllBlocked(List<BlockedNode> blocked) ->
          blocked.isEmpty() ? "all remaining actions are blocked" : blocked.getFirst().message();
      case WaitReason.MaintenanceInProgress _ -> reason.message();
      case WaitReason.ClusterDegraded _ -> "the cluster is less healthy than before the roll";
      case WaitReason.OutOfWindow _ -> "no maintenance window is open";
      case WaitReason.Paused _ -> "the roll is paused";
      case WaitReason.ConcurrentRoll(String description) -> description;
      case WaitReason.WaitsForKubernetes _ -> "a drain, a cordon or a Kubernetes node";
    };
  }

  private void publish(RollDecision decision, Optional<RollOutcome> outcome) {
    Instant start = startedAt == null ? decision.time() : startedAt;
    var report =
        new RollReport(
            start,
            decision.time(),
            batches,
            new LinkedHashMap<>(waitTimes),
            List.copyOf(underMinIsr),
            maxObservationTime,
            canaryBaseline,
            certificatesBefore,
            unrelatedTrouble);
    status = new Status(decision, clusterNodes, report, outcome, planSupplier);
  }
}
