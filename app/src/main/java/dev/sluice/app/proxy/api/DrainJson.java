package dev.sluice.app.proxy.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.sluice.lifecycle.VirtualClusterState.Draining;
import dev.sluice.lifecycle.quiesce.QuiesceReport;
import dev.sluice.proxy.cluster.VirtualClusterStatus;
import dev.sluice.proxy.connection.UndrainedConnectionInfo;
import dev.sluice.proxy.drain.DrainProgress;
import dev.sluice.proxy.drain.DrainReport;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A drain or handover in progress. Only the purpose and deadline are present until progress is
 * reported.
 *
 * @param purpose absent if the virtual cluster keeps serving
 */
public record DrainJson(
    @Nullable String purpose,
    @Nullable Instant deadline,
    @Nullable String mode,
    @Nullable Instant since,
    @Nullable Integer initialConnections,
    @Nullable Integer lateConnections,
    @Nullable Integer remainingConnections,
    @Nullable Integer drainedConnections,
    @JsonInclude(Include.NON_EMPTY) List<Blocker> blockedBy,
    @JsonUnwrapped @Nullable Totals totals) {

  /** A connection that delays the drain. */
  public record Blocker(
      String clientId,
      String address,
      String reason,
      String message,
      long durationMs,
      int requestsInFlight,
      @Nullable String api) {
    static Blocker of(UndrainedConnectionInfo connection) {
      return new Blocker(
          connection.clientId(),
          connection.address(),
          connection.blockedBy().label(),
          connection.toString(),
          connection.waitTime().toMillis(),
          connection.requestsInFlight(),
          connection.api().orElse(null));
    }
  }

  /** A completed drain or handover. */
  public record Report(
      String mode,
      int generation,
      Instant since,
      long durationMs,
      int connections,
      int lateConnections,
      int waitingConnections,
      @JsonUnwrapped Totals totals) {
    static Report of(DrainReport report) {
      return new Report(
          report.mode().label(),
          report.generation(),
          report.startedAt(),
          report.duration().toMillis(),
          report.connections(),
          report.lateConnections(),
          report.waitingConnections(),
          Totals.of(report.totals()));
    }
  }

  /** Counters summed over the drained connections. */
  public record Totals(
      Map<String, Integer> outcomes,
      Map<String, Integer> rejected,
      Map<String, Integer> notForwarded,
      Map<String, Integer> unanswered,
      int acksZeroRequestsLost,
      int throttledResponses,
      int earlyResponses,
      int brokerResponsesDiscarded,
      int reconnectWaitsExpired) {
    static Totals of(QuiesceReport report) {
      var outcomes = new LinkedHashMap<String, Integer>();
      report.outcomes().forEach((outcome, count) -> outcomes.put(outcome.label(), count));
      return new Totals(
          outcomes,
          report.rejected(),
          report.notForwarded(),
          report.unanswered(),
          report.acksZeroRequestsLost(),
          report.throttledResponses(),
          report.earlyResponses(),
          report.brokerResponsesDiscarded(),
          report.reconnectWaitsExpired());
    }
  }

  static Optional<DrainJson> current(VirtualClusterStatus status) {
    if (!(status.lifecycle().state() instanceof Draining draining)) {
      return status.drain().map(DrainJson::of);
    }
    var purpose = draining.purpose().label();
    var pending =
        new DrainJson(
            purpose, draining.deadline(), null, null, null, null, null, null, List.of(), null);
    return Optional.of(status.drain().map(progress -> of(purpose, progress)).orElse(pending));
  }

  static DrainJson of(DrainProgress progress) {
    return of(null, progress);
  }

  private static DrainJson of(@Nullable String purpose, DrainProgress progress) {
    return new DrainJson(
        purpose,
        progress.deadline(),
        progress.mode().label(),
        progress.startedAt(),
        progress.initialConnections(),
        progress.lateConnections(),
        progress.remainingConnections(),
        progress.drainedConnections(),
        progress.blockedBy().stream().map(Blocker::of).toList(),
        Totals.of(progress.totals()));
  }
}
