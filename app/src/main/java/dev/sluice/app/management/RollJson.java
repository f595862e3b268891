package dev.sluice.app.management;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.planner.BlockedNode;
import dev.sluice.planner.NodeAssessment;
import dev.sluice.planner.RollDecision;
import dev.sluice.planner.RollPlan;
import dev.sluice.planner.RollState;
import dev.sluice.planner.WaitReason;
import dev.sluice.roller.RollOutcome;
import dev.sluice.roller.RollReport;
import dev.sluice.roller.RollStatusTracker;
import java.util.List;
import java.util.Locale;

/** Converts roll status and plans to JSON for the API and {@code -o json}. */
public final class RollJson {

  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  private RollJson() {}

  /**
   * Converts the status of a roll. The remaining plan is computed only while the roll is in
   * progress.
   */
  public static ObjectNode of(RollStatusTracker.Current current) {
    var node = NODES.objectNode();
    var plan = current.plan();
    node.put("state", state(plan));
    node.put("at", plan.at().toString());
    node.put("plan", plan.sentence());
    current.outcome().ifPresent(outcome -> node.set("outcome", of(outcome)));
    node.set("blocked", blocked(blockedBy(plan)));
    node.set("servers", servers(plan.servers()));
    node.set("report", of(current.report()));
    if (current.outcome().isEmpty()) {
      current.ahead().get().ifPresent(forecast -> node.set("forecast", ahead(forecast)));
    }
    return node;
  }

  /** Converts a plan. */
  public static ObjectNode of(RollPlan forecast) {
    var node = NODES.objectNode();
    node.put("state", state(forecast.next()));
    node.put("at", forecast.next().at().toString());
    node.put("next", forecast.next().sentence());
    node.set("servers", servers(forecast.next().servers()));
    node.setAll(ahead(forecast));
    return node;
  }

  private static ObjectNode ahead(RollPlan forecast) {
    var node = NODES.objectNode();
    node.put("estimateSeconds", forecast.estimate().toSeconds());
    var steps = node.putArray("steps");
    for (var step : forecast.steps()) {
      var one = steps.addObject();
      one.put("stage", label(step.stage().name()));
      one.put("estimateSeconds", step.estimate().toSeconds());
      var targets = one.putObject("targets");
      step.targets().forEach((id, need) -> targets.put(id.toString(), need.sentence()));
      var limiting = one.putArray("limiting");
      step.limiting().forEach(each -> limiting.add(each.sentence()));
    }
    node.set("blocked", blocked(forecast.blocked()));
    return node;
  }

  private static ObjectNode of(RollOutcome outcome) {
    var node = NODES.objectNode();
    node.put("how", outcome.label());
    node.put("sentence", outcome.sentence());
    if (outcome instanceof RollOutcome.Halted(_, var lastWords)) {
      var words = node.putObject("lastWords");
      lastWords.forEach((id, lines) -> lines.forEach(words.putArray(id.toString())::add));
    }
    return node;
  }

  private static ObjectNode of(RollReport report) {
    var node = NODES.objectNode();
    node.put("began", report.began().toString());
    node.put("seconds", report.lasting().toSeconds());
    var batches = node.putArray("batches");
    for (var batch : report.batches()) {
      var one = batches.addObject();
      one.put("at", batch.at().toString());
      one.put("stage", label(batch.stage().name()));
      var servers = one.putArray("servers");
      for (var action : batch.servers()) {
        var each = servers.addObject();
        each.put("server", action.server());
        each.put("what", action.what());
        action.took().ifPresent(took -> each.put("tookSeconds", took.toMillis() / 1000.0));
        action.failure().ifPresent(failure -> each.put("failure", failure));
      }
    }
    var waited = node.putObject("waitedSeconds");
    report.waited().forEach((what, time) -> waited.put(what, time.toSeconds()));
    report.starved().forEach(node.putArray("belowMinimum")::add);
    node.put("longestLookSeconds", report.longestLook().toMillis() / 1000.0);
    return node;
  }

  private static ArrayNode servers(List<NodeAssessment> servers) {
    var array = NODES.arrayNode();
    for (var server : servers) {
      var node = array.addObject();
      node.put("server", server.server());
      var roles = node.putArray("roles");
      server.roles().forEach(role -> roles.add(label(role.name())));
      node.put("condition", server.condition().name());
      node.put("why", server.condition().sentence());
      node.put("need", server.need().sentence());
      var configs = node.putArray("configs");
      for (var change : server.configChanges()) {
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

  private static ArrayNode blocked(List<BlockedNode> all) {
    var array = NODES.arrayNode();
    for (var blocked : all) {
      array
          .addObject()
          .put("server", blocked.server())
          .put("rule", label(blocked.why().rule().name()))
          .put("why", blocked.sentence());
    }
    return array;
  }

  /** Returns the blocked nodes that the decision lists, if any. */
  static List<BlockedNode> blockedBy(RollDecision plan) {
    return switch (plan) {
      case RollDecision.Act act -> act.blocked();
      case RollDecision.Hold(_, _, WaitReason.EverythingBlocked(var blocked)) -> blocked;
      case RollDecision.Done done -> done.leftAlone();
      case RollDecision.Hold _, RollDecision.Halt _ -> List.of();
    };
  }

  private static String state(RollDecision plan) {
    return RollState.of(plan).label();
  }

  private static String label(String name) {
    return name.toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
