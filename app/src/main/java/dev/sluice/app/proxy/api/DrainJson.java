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
    node.put("way", label(progress.mode()))
        .put("since", VirtualClusterJson.formatTime(progress.startedAt()))
        .put("deadline", VirtualClusterJson.formatTime(progress.deadline()))
        .put("connectionsAtFirst", progress.initialConnections())
        .put("connectionsLeft", progress.remainingConnections())
        .put("connectionsGone", progress.drainedConnections());
    if (!progress.blockedBy().isEmpty()) {
      var blockedBy = node.putArray("waitsFor");
      progress.blockedBy().forEach(connection -> put(blockedBy.addObject(), connection));
    }
    return put(node, progress.totals());
  }

  private static void put(ObjectNode node, RemainingConnection connection) {
    node.put("clientId", connection.clientId())
        .put("address", connection.address())
        .put("wait", connection.blockedBy().label())
        .put("sentence", connection.toString())
        .put("millis", connection.waitTime().toMillis())
        .put("requestsInFlight", connection.requestsInFlight());
    connection.api().ifPresent(api -> node.put("api", api));
  }

  static ObjectNode of(DrainReport report) {
    var node =
        VirtualClusterJson.object()
            .put("way", label(report.mode()))
            .put("generation", report.generation())
            .put("since", VirtualClusterJson.formatTime(report.startedAt()))
            .put("tookMillis", report.duration().toMillis())
            .put("connections", report.connections());
    return put(node, report.totals());
  }

  private static ObjectNode put(ObjectNode node, QuiesceReport counters) {
    var outcomes = node.putObject("outcomes");
    counters.outcomes().forEach((outcome, count) -> outcomes.put(outcome.label(), count));
    var rejected = node.putObject("refused");
    counters.rejected().forEach(rejected::put);
    var unanswered = node.putObject("unanswered");
    counters.unanswered().forEach(unanswered::put);
    return node.put("oneWaysLost", counters.acksZeroRequestsLost())
        .put("stamps", counters.throttledResponses())
        .put("answeredEarly", counters.earlyResponses())
        .put("lateAnswersDropped", counters.lateResponsesDropped())
        .put("reconnectWaitsRanOut", counters.reconnectTimeouts());
  }

  private static String label(SwitchMode mode) {
    return mode.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
