// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller.api;

import dev.sluice.app.http.Json;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollProgress;
import dev.sluice.roller.planner.model.RollState;
import dev.sluice.roller.planner.model.UnverifiedChecks;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.runtime.model.CanaryStats;
import dev.sluice.roller.runtime.model.RollOutcome;
import dev.sluice.roller.runtime.status.RollForecast;
import dev.sluice.roller.runtime.status.RollReport;
import dev.sluice.roller.runtime.status.RollStatusTracker;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The status of a roll in the API and in {@code -o json} output.
 *
 * @param result absent while the roll is in progress
 * @param unverified the checks that could not be made of the accepted nodes, and the hooks that
 *     they have missed
 * @param toleratedFailures the checks that accepted nodes failed under a waiver or an exemption
 * @param currentBatch the position in {@code report.batches} of the running batch, starting at 1
 * @param waitingFor why no batch can start now; absent if the roll is not waiting
 * @param estimatedSecondsLeft see {@link RollForecast#timeLeft}
 * @param remainingPlan the batches that have not started; absent once the roll has ended
 */
public record RollJson(
    String state,
    String at,
    String message,
    @Nullable Result result,
    List<String> unverified,
    List<String> toleratedFailures,
    List<NodeJson.Blocked> blocked,
    List<NodeJson> nodes,
    List<CertificateJson> certificates,
    Report report,
    RollProgress progress,
    @Nullable Integer currentBatch,
    @Nullable Wait waitingFor,
    @Nullable Long estimatedSecondsLeft,
    RollPlanJson.@Nullable Schedule remainingPlan) {

  /**
   * The reason for a wait.
   *
   * @param nodeIds the nodes that are restarting or in a maintenance step
   */
  public record Wait(String kind, String message, List<Integer> nodeIds) {
    static Wait of(RollDecision.Wait wait) {
      var kind =
          switch (wait.reason()) {
            case WaitReason.RestartInProgress _ -> "restart";
            case WaitReason.MaintenanceInProgress _ -> "maintenance_step";
            case WaitReason.AllBlocked _ -> "safety_check";
            case WaitReason.ClusterDegraded _ -> "cluster_health";
            case WaitReason.OutOfWindow _ -> "maintenance_window";
            case WaitReason.Paused _ -> "pause";
            case WaitReason.ConcurrentRoll _ -> "concurrent_roll";
            case WaitReason.WaitsForKubernetes _ -> "kubernetes";
          };
      return new Wait(
          kind,
          wait.cause(),
          RollState.of(wait) instanceof RollState.Rolling(var nodeIds) ? nodeIds : List.of());
    }
  }

  /** The outcome of the roll, with the nodes that caused a halt and their log tails. */
  public record Result(
      String outcome,
      String message,
      List<Integer> failedNodeIds,
      @Nullable Map<Integer, List<String>> logTail) {
    static Result of(RollOutcome outcome) {
      if (outcome instanceof RollOutcome.Halted halted) {
        List<Integer> failedNodeIds = halted.halt().reason().nodeIds();
        return new Result(outcome.label(), outcome.message(), failedNodeIds, halted.logTails());
      }
      return new Result(outcome.label(), outcome.message(), List.of(), null);
    }
  }

  /** The progress so far. */
  public record Report(
      String startedAt,
      long durationSeconds,
      List<Batch> batches,
      Map<String, Long> waitedSeconds,
      List<String> underMinIsr,
      List<String> unrelatedTrouble,
      double maxObservationSeconds,
      @Nullable Canary canaryBaseline) {
    static Report of(RollReport report) {
      var waited = new LinkedHashMap<String, Long>();
      report.waitTimes().forEach((reason, time) -> waited.put(reason, time.toSeconds()));
      return new Report(
          report.startedAt().toString(),
          report.duration().toSeconds(),
          report.batches().stream().map(Batch::of).toList(),
          waited,
          report.underMinIsr(),
          report.unrelatedTrouble().stream().map(Incident::message).toList(),
          seconds(report.maxObservationTime()),
          report.canaryBaseline().map(Canary::of).orElse(null));
    }
  }

  /** A batch that has started. */
  public record Batch(
      String at,
      String stage,
      List<NodeAction> nodes,
      List<OutageJson> outages,
      @Nullable Canary canary) {
    static Batch of(RollReport.Batch batch) {
      return new Batch(
          batch.startedAt().toString(),
          Json.label(batch.stage()),
          batch.actions().stream().map(NodeAction::of).toList(),
          batch.outages().stream().map(OutageJson::of).toList(),
          batch.canary().map(Canary::of).orElse(null));
    }
  }

  /** What the canary clients experienced; see {@link CanaryStats}. */
  public record Canary(long roundTrips, long errors, double longestPauseSeconds) {
    static Canary of(CanaryStats stats) {
      return new Canary(stats.roundTrips(), stats.errors(), seconds(stats.longestPause()));
    }
  }

  /** The restart or reconfiguration of one node. */
  public record NodeAction(
      int nodeId, String action, @Nullable Double durationSeconds, @Nullable String failure) {
    static NodeAction of(RollReport.NodeAction action) {
      return new NodeAction(
          action.nodeId(),
          action.description(),
          action.duration().map(RollJson::seconds).orElse(null),
          action.failure().orElse(null));
    }
  }

  public static RollJson of(RollStatusTracker.Status status) {
    var decision = status.decision();
    var forecast = status.forecast();
    var blocked =
        decision instanceof RollDecision.Halt(_, _, HaltReason.BlockedTimeout timeout, _)
            ? timeout.blocked()
            : blockedNodes(decision);
    Integer currentBatch = null;
    if (forecast.isPresent() && forecast.get().batchInProgress()) {
      currentBatch = status.report().batches().size();
    }
    Wait waitingFor = null;
    if (status.outcome().isEmpty() && decision instanceof RollDecision.Wait wait) {
      waitingFor = Wait.of(wait);
    }
    var secondsLeft = forecast.flatMap(RollForecast::timeLeft).map(Duration::toSeconds);
    var remainingPlan =
        forecast.map(rest -> RollPlanJson.Schedule.of(rest.steps(), rest.blocked()));
    return new RollJson(
        RollState.of(decision).label(),
        decision.time().toString(),
        decision.message(),
        status.outcome().map(Result::of).orElse(null),
        Stream.concat(
                UnverifiedChecks.describe(UnverifiedChecks.accepted(decision.nodes())).stream(),
                decision.otherHooks().stream())
            .toList(),
        NodeAssessment.describeToleratedFailures(decision.nodes()),
        blocked.stream().map(NodeJson.Blocked::of).toList(),
        decision.nodes().stream().map(node -> NodeJson.of(node, status.nodes())).toList(),
        status.certificates().stream().map(CertificateJson::of).toList(),
        Report.of(status.report()),
        RollProgress.of(decision.nodes()),
        currentBatch,
        waitingFor,
        secondsLeft.orElse(null),
        remainingPlan.orElse(null));
  }

  /** Returns the blocked nodes that the decision lists, if any. */
  static List<BlockedNode> blockedNodes(RollDecision decision) {
    return switch (decision) {
      case RollDecision.Execute batch -> batch.blocked();
      case RollDecision.Wait(_, _, WaitReason.AllBlocked(var blocked)) -> blocked;
      case RollDecision.Done done -> done.skippedNodes();
      case RollDecision.Wait _, RollDecision.Halt _ -> List.of();
    };
  }

  private static double seconds(Duration duration) {
    return duration.toMillis() / 1000.0;
  }
}
