// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller.api;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.sluice.app.http.Json;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.RollState;
import dev.sluice.roller.planner.model.UnverifiedChecks;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.session.RollOptions;
import dev.sluice.roller.runtime.status.CertificateStatus;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The output of {@code sluice roll plan -o json}. */
public record RollPlanJson(
    String state,
    String at,
    String next,
    List<NodeJson> nodes,
    List<CertificateJson> certificates,
    @JsonUnwrapped Schedule schedule,
    List<String> warnings,
    List<String> unverified,
    List<String> toleratedFailures,
    @Nullable Unfinished unfinishedRoll) {

  /**
   * A roll that is running or was interrupted.
   *
   * @param nodeIds empty for all nodes
   * @param resumed whether the plan continues that roll
   */
  public record Unfinished(
      String requestedAt, @Nullable String reason, Set<Integer> nodeIds, boolean resumed) {

    public static Unfinished of(RollRequest request, RollOptions options) {
      return new Unfinished(
          request.requestedAt().toString(),
          request.reason().orElse(null),
          request.nodeIds(),
          options.resumes(request));
    }
  }

  /** The batches that have not started, and the nodes that cannot be scheduled. */
  public record Schedule(List<Step> steps, List<NodeJson.Blocked> blocked) {
    static Schedule of(RollPlan plan) {
      return of(plan.steps(), plan.blocked());
    }

    static Schedule of(List<RollPlan.Step> steps, List<BlockedNode> blocked) {
      return new Schedule(
          steps.stream().map(Step::of).toList(),
          blocked.stream().map(NodeJson.Blocked::of).toList());
    }
  }

  /** A planned batch, with the required actions by node ID. */
  public record Step(
      String stage,
      Map<Integer, String> targets,
      List<String> conflicts,
      List<OutageJson> outages) {
    static Step of(RollPlan.Step step) {
      var targets = new LinkedHashMap<Integer, String>();
      step.targets().forEach((nodeId, action) -> targets.put(nodeId, action.message()));
      return new Step(
          Json.label(step.stage()),
          targets,
          step.conflicts().stream().map(conflict -> conflict.message()).toList(),
          step.outages().stream().map(OutageJson::of).toList());
    }
  }

  public static RollPlanJson of(
      RollPlan plan, Optional<Unfinished> unfinishedRoll, List<RollNode> clusterNodes) {
    var decision = plan.nextDecision();
    List<String> warnings = new ArrayList<>(plan.warnings());
    warnings.addAll(NodeAssessment.configWarnings(decision.nodes()));
    return new RollPlanJson(
        RollState.of(decision).label(),
        decision.time().toString(),
        decision.message(),
        decision.nodes().stream().map(node -> NodeJson.of(node, clusterNodes)).toList(),
        CertificateStatus.listAll(decision, Map.of()).stream().map(CertificateJson::of).toList(),
        Schedule.of(plan),
        warnings,
        UnverifiedChecks.describe(decision.nodes()),
        NodeAssessment.describeToleratedFailures(decision.nodes()),
        unfinishedRoll.orElse(null));
  }
}
