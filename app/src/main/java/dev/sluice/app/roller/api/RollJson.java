package dev.sluice.app.roller.api;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.planner.model.BlockedNode;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.RollPlan;
import dev.sluice.planner.model.RollState;
import dev.sluice.planner.model.WaitReason;
import dev.sluice.roller.RollOutcome;
import dev.sluice.roller.RollReport;
import dev.sluice.roller.RollStatusTracker;
import java.util.List;
import java.util.Locale;

/** Converts roll status and plans to JSON for the API and {@code -o json}. */
public final class RollJson {

  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

  private RollJson() {}

  /**
   * Converts the status of a roll. The remaining plan is computed only while the roll is in
   * progress.
   */
  public static ObjectNode of(RollStatusTracker.Status status) {
    var json = JSON.objectNode();
    var decision = status.decision();
    json.put("state", state(decision));
    json.put("at", decision.time().toString());
    json.put("plan", decision.message());
    status.outcome().ifPresent(outcome -> json.set("outcome", of(outcome)));
    json.set("blocked", blocked(blockedNodes(decision)));
    json.set("servers", nodes(decision.nodes()));
    json.set("report", of(status.report()));
    if (status.outcome().isEmpty()) {
      status.planSupplier().get().ifPresent(plan -> json.set("forecast", remainingSteps(plan)));
    }
    return json;
  }

  /** Converts a plan. */
  public static ObjectNode of(RollPlan plan) {
    var json = JSON.objectNode();
    json.put("state", state(plan.nextDecision()));
    json.put("at", plan.nextDecision().time().toString());
    json.put("next", plan.nextDecision().message());
    json.set("servers", nodes(plan.nextDecision().nodes()));
    json.setAll(remainingSteps(plan));
    return json;
  }

  private static ObjectNode remainingSteps(RollPlan plan) {
    var json = JSON.objectNode();
    json.put("estimateSeconds", plan.estimatedDuration().toSeconds());
    var steps = json.putArray("steps");
    for (var step : plan.steps()) {
      var stepJson = steps.addObject();
      stepJson.put("stage", label(step.stage().name()));
      stepJson.put("estimateSeconds", step.estimatedDuration().toSeconds());
      var targets = stepJson.putObject("targets");
      step.targets()
          .forEach((id, requiredAction) -> targets.put(id.toString(), requiredAction.message()));
      var constraints = stepJson.putArray("limiting");
      step.conflicts().forEach(constraint -> constraints.add(constraint.message()));
    }
    json.set("blocked", blocked(plan.blocked()));
    return json;
  }

  private static ObjectNode of(RollOutcome outcome) {
    var json = JSON.objectNode();
    json.put("how", outcome.label());
    json.put("sentence", outcome.message());
    if (outcome instanceof RollOutcome.Halted(_, var logTail)) {
      var logTailJson = json.putObject("lastWords");
      logTail.forEach((id, lines) -> lines.forEach(logTailJson.putArray(id.toString())::add));
    }
    return json;
  }

  private static ObjectNode of(RollReport report) {
    var json = JSON.objectNode();
    json.put("began", report.startedAt().toString());
    json.put("seconds", report.duration().toSeconds());
    var batches = json.putArray("batches");
    for (var batch : report.batches()) {
      var batchJson = batches.addObject();
      batchJson.put("at", batch.startedAt().toString());
      batchJson.put("stage", label(batch.stage().name()));
      var nodes = batchJson.putArray("servers");
      for (var action : batch.actions()) {
        var actionJson = nodes.addObject();
        actionJson.put("server", action.nodeId());
        actionJson.put("what", action.description());
        action
            .duration()
            .ifPresent(duration -> actionJson.put("durationSeconds", duration.toMillis() / 1000.0));
        action.failure().ifPresent(failure -> actionJson.put("failure", failure));
      }
    }
    var waited = json.putObject("waitedSeconds");
    report.waitTimes().forEach((reason, time) -> waited.put(reason, time.toSeconds()));
    report.underMinIsr().forEach(json.putArray("underMinIsr")::add);
    json.put("maxObservationSeconds", report.maxObservationTime().toMillis() / 1000.0);
    return json;
  }

  private static ArrayNode nodes(List<NodeAssessment> nodes) {
    var array = JSON.arrayNode();
    for (var node : nodes) {
      var json = array.addObject();
      json.put("server", node.nodeId());
      var roles = json.putArray("roles");
      node.roles().forEach(role -> roles.add(label(role.name())));
      json.put("condition", node.state().label());
      json.put("why", node.state().message());
      json.put("need", node.requiredAction().message());
      var configs = json.putArray("configs");
      for (var change : node.configChanges()) {
        configs
            .addObject()
            .put("key", change.key())
            .put("desiredKey", change.desiredKey())
            .put("action", change.action().name().toLowerCase(Locale.ROOT))
            .put("scope", change.scope().name().toLowerCase(Locale.ROOT))
            .put("source", change.source().name().toLowerCase(Locale.ROOT))
            .put("current", change.current())
            .put("desired", change.desired())
            .put("resulting", change.resulting())
            .put("destructive", change.destructive());
      }
    }
    return array;
  }

  private static ArrayNode blocked(List<BlockedNode> blockedNodes) {
    var array = JSON.arrayNode();
    for (var blocked : blockedNodes) {
      array
          .addObject()
          .put("server", blocked.nodeId())
          .put("rule", label(blocked.reason().rule().name()))
          .put("why", blocked.message());
    }
    return array;
  }

  /** Returns the blocked nodes that the decision lists, if any. */
  static List<BlockedNode> blockedNodes(RollDecision decision) {
    return switch (decision) {
      case RollDecision.Execute act -> act.blocked();
      case RollDecision.Wait(_, _, WaitReason.AllBlocked(var blocked)) -> blocked;
      case RollDecision.Done done -> done.skippedNodes();
      case RollDecision.Wait _, RollDecision.Halt _ -> List.of();
    };
  }

  private static String state(RollDecision decision) {
    return RollState.of(decision).label();
  }

  private static String label(String name) {
    return name.toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
