package dev.sluice.app.roller.api;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.sluice.app.http.Json;
import dev.sluice.planner.model.RollPlan;
import dev.sluice.planner.model.RollState;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The output of {@code sluice roll plan -o json}. */
public record RollPlanJson(
    String state, String at, String next, List<NodeJson> nodes, @JsonUnwrapped Schedule schedule) {

  /** The batches that have not started, and the nodes that cannot be scheduled. */
  public record Schedule(long estimateSeconds, List<Step> steps, List<NodeJson.Blocked> blocked) {
    static Schedule of(RollPlan plan) {
      return new Schedule(
          plan.estimatedDuration().toSeconds(),
          plan.steps().stream().map(Step::of).toList(),
          plan.blocked().stream().map(NodeJson.Blocked::of).toList());
    }
  }

  /** A planned batch, with the required actions by node ID. */
  public record Step(
      String stage, long estimateSeconds, Map<Integer, String> targets, List<String> conflicts) {
    static Step of(RollPlan.Step step) {
      var targets = new LinkedHashMap<Integer, String>();
      step.targets().forEach((nodeId, action) -> targets.put(nodeId, action.message()));
      return new Step(
          Json.label(step.stage()),
          step.estimatedDuration().toSeconds(),
          targets,
          step.conflicts().stream().map(conflict -> conflict.message()).toList());
    }
  }

  public static RollPlanJson of(RollPlan plan) {
    var decision = plan.nextDecision();
    return new RollPlanJson(
        RollState.of(decision).label(),
        decision.time().toString(),
        decision.message(),
        decision.nodes().stream().map(NodeJson::of).toList(),
        Schedule.of(plan));
  }
}
