package dev.sluice.app.proxy.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.lifecycle.quiesce.QuiesceReport;
import dev.sluice.proxy.connection.RemainingConnection;
import dev.sluice.proxy.drain.DrainProgress;
import dev.sluice.proxy.drain.DrainReport;
import java.util.Locale;

/** Converts drain progress and drain reports to JSON. */
final class DrainJson {

  private DrainJson() {}

  /** Adds the progress fields to the node and returns it. */
  static ObjectNode put(ObjectNode node, DrainProgress progress) {
    node.put("mode", label(progress.mode()))
        .put("since", VirtualClusterJson.formatTime(progress.startedAt()))
        .put("deadline", VirtualClusterJson.formatTime(progress.deadline()))
        .put("initialConnections", progress.initialConnections())
        .put("remainingConnections", progress.remainingConnections())
        .put("drainedConnections", progress.drainedConnections());
    if (!progress.blockedBy().isEmpty()) {
      var blockedBy = node.putArray("blockedBy");
      progress.blockedBy().forEach(connection -> put(blockedBy.addObject(), connection));
    }
    return put(node, progress.totals());
  }

  private static void put(ObjectNode node, RemainingConnection connection) {
    node.put("clientId", connection.clientId())
        .put("address", connection.address())
        .put("reason", connection.blockedBy().label())
        .put("message", connection.toString())
        .put("durationMs", connection.waitTime().toMillis())
        .put("requestsInFlight", connection.requestsInFlight());
    connection.api().ifPresent(api -> node.put("api", api));
  }

  static ObjectNode of(DrainReport report) {
    var node =
        VirtualClusterJson.object()
            .put("mode", label(report.mode()))
            .put("generation", report.generation())
            .put("since", VirtualClusterJson.formatTime(report.startedAt()))
            .put("durationMs", report.duration().toMillis())
            .put("connections", report.connections());
    return put(node, report.totals());
  }

  private static ObjectNode put(ObjectNode node, QuiesceReport counters) {
    var outcomes = node.putObject("outcomes");
    counters.outcomes().forEach((outcome, count) -> outcomes.put(outcome.label(), count));
    var rejected = node.putObject("rejected");
    counters.rejected().forEach(rejected::put);
    var unanswered = node.putObject("unanswered");
    counters.unanswered().forEach(unanswered::put);
    return node.put("acksZeroRequestsLost", counters.acksZeroRequestsLost())
        .put("throttledResponses", counters.throttledResponses())
        .put("earlyResponses", counters.earlyResponses())
        .put("lateResponsesDropped", counters.lateResponsesDropped())
        .put("reconnectTimeouts", counters.reconnectTimeouts());
  }

  private static String label(SwitchMode mode) {
    return mode.name().toLowerCase(Locale.ROOT);
  }
}
