// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.sluice.proxy.runtime.cluster.VirtualClusterStatus;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.metrics.RecentErrors;
import dev.sluice.proxy.runtime.metrics.StalledWrite;
import dev.sluice.proxy.runtime.upstream.BrokerHealth;
import dev.sluice.proxy.runtime.upstream.UpstreamHealth;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * What most affects the clients of a virtual cluster now, as documented in {@code openapi.json}.
 *
 * @param severity {@code error} if Kafka or the proxy fails clients, or else {@code warning}
 * @param summary a few words for a headline
 * @param message one sentence, which can contain a client ID
 */
public record TroubleJson(String severity, String summary, String message) {

  private static final String ERROR = "error";
  private static final String WARNING = "warning";

  /** A pipe or a disk that works accepts a line much sooner. */
  private static final Duration LOG_STALL_THRESHOLD = Duration.ofSeconds(3);

  /** Returns whether the trouble is more than a stopped broker or a few clients' errors. */
  @JsonIgnore
  public boolean isError() {
    return severity.equals(ERROR);
  }

  /**
   * Returns the most serious trouble.
   *
   * @param logWait how long the oldest audit record of the process has waited to be written
   */
  static Optional<TroubleJson> find(VirtualClusterStatus status, Duration logWait) {
    var candidates =
        Stream.of(
                status
                    .impassableGateway()
                    .map(text -> new TroubleJson(ERROR, "clients refused", text)),
                status.lastingError().map(TroubleJson::of),
                status.stalledWrite().map(TroubleJson::of),
                findUnreachable(status.upstream()),
                findStalledLog(status.config(), logWait))
            .flatMap(Optional::stream)
            .toList();
    return candidates.stream()
        .filter(TroubleJson::isError)
        .findFirst()
        .or(() -> candidates.stream().findFirst());
  }

  private static TroubleJson of(RecentErrors.Lasting lasting) {
    boolean writes = lasting.api() == ApiKeys.PRODUCE;
    long percent = lasting.percent();
    var message =
        "%s are failing: %s in the last %d s, %s%s."
            .formatted(
                writes ? "Writes" : "Reads",
                percent == 0 ? "less than 1%" : percent + "%",
                RecentErrors.WINDOW.toSeconds(),
                lasting.error().name(),
                lasting.clientId().map(", mostly from "::concat).orElse(""));
    return new TroubleJson(
        lasting.isOutage() ? ERROR : WARNING, writes ? "writes failing" : "reads failing", message);
  }

  private static TroubleJson of(StalledWrite stall) {
    var message =
        "Writes are stalling: a request%s has waited %d s for Kafka."
            .formatted(
                stall.clientId().isEmpty() ? "" : " from " + stall.clientId(),
                stall.waited().toSeconds());
    return new TroubleJson(WARNING, "writes stalling", message);
  }

  private static Optional<TroubleJson> findUnreachable(UpstreamHealth health) {
    var summary = "brokers unreachable";
    if (health.status() == UpstreamHealth.Status.UNREACHABLE) {
      return Optional.of(new TroubleJson(ERROR, summary, "No broker is reachable."));
    }
    // A bootstrap server that is no broker's address affects no client while another one responds.
    var brokers = health.brokers().stream().filter(it -> it.nodeId().isPresent()).toList();
    long unreachable = brokers.stream().filter(BrokerHealth::isUnreachable).count();
    if (unreachable == 0) {
      return Optional.empty();
    }
    var message =
        "%d of %d brokers %s unreachable."
            .formatted(unreachable, brokers.size(), unreachable == 1 ? "is" : "are");
    return Optional.of(new TroubleJson(WARNING, summary, message));
  }

  private static Optional<TroubleJson> findStalledLog(VirtualClusterConfig config, Duration wait) {
    boolean audits =
        config.filters().stream().anyMatch(filter -> filter.factory().type().equals("AuditLog"));
    if (!audits || wait.compareTo(LOG_STALL_THRESHOLD) < 0) {
      return Optional.empty();
    }
    return Optional.of(
        new TroubleJson(
            ERROR,
            "audit log stalled",
            "The audit log is stalled, so audited requests wait. Check the program that reads the proxy's output, and its disk."));
  }
}
