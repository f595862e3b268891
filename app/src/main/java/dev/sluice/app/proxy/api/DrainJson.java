// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Draining;
import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;
import dev.sluice.proxy.runtime.cluster.VirtualClusterStatus;
import dev.sluice.proxy.runtime.connection.UndrainedConnectionInfo;
import dev.sluice.proxy.runtime.drain.DrainProgress;
import dev.sluice.proxy.runtime.drain.DrainReport;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A drain, restart or reload in progress. Only the purpose and deadline are present until progress
 * is reported.
 *
 * @param purpose absent if the virtual cluster keeps serving
 */
public record DrainJson(
    @Nullable String purpose,
    @Nullable Instant deadline,
    @Nullable Instant since,
    @Nullable Integer remainingConnections,
    @JsonInclude(Include.NON_EMPTY) List<Blocker> blockedBy,
    @JsonUnwrapped @Nullable DrainCounts counts) {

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

  /** A completed drain, restart or reload. */
  public record Report(
      Instant since, long durationMs, int lateConnections, @JsonUnwrapped DrainCounts counts) {
    static Report of(DrainReport report) {
      return new Report(
          report.startedAt(),
          report.duration().toMillis(),
          report.lateConnections(),
          report.counts());
    }
  }

  static Optional<DrainJson> current(VirtualClusterStatus status) {
    if (!(status.lifecycle().state() instanceof Draining draining)) {
      return status.drain().map(DrainJson::of);
    }
    var purpose = draining.purpose().label();
    var pending = new DrainJson(purpose, draining.deadline(), null, null, List.of(), null);
    return Optional.of(status.drain().map(progress -> of(purpose, progress)).orElse(pending));
  }

  static DrainJson of(DrainProgress progress) {
    return of(null, progress);
  }

  private static DrainJson of(@Nullable String purpose, DrainProgress progress) {
    return new DrainJson(
        purpose,
        progress.deadline(),
        progress.startedAt(),
        progress.remainingConnections(),
        progress.blockedBy().stream().map(Blocker::of).toList(),
        progress.counts());
  }
}
