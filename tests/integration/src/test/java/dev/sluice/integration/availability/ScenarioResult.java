package dev.sluice.integration.availability;

import java.util.List;

/**
 * The measurements of one scenario.
 *
 * @param events the number of events that completed
 * @param firstResponsesMs how long each new instance took to serve its first connection
 * @param skipped the selected clients that could not run, each with the reason
 * @param failures the steps of the scenario that failed
 */
record ScenarioResult(
    ScenarioType scenario,
    int events,
    List<ClientResult> clients,
    Connections connections,
    List<ProxyDeployment.Drain> drains,
    List<Long> firstResponsesMs,
    List<String> skipped,
    List<String> failures) {

  /**
   * The connection attempts during the events.
   *
   * @param probes the connections that the test opened in addition to those of the clients
   * @param refused the probes that were refused, plus HAProxy's failed attempts for any client
   * @param unanswered the probes that connected but got no response
   */
  record Connections(long probes, long refused, long unanswered) {}

  long forcedConnections() {
    return drains.stream().mapToLong(ProxyDeployment.Drain::forced).sum();
  }

  long lateConnections() {
    return drains.stream().mapToLong(ProxyDeployment.Drain::late).sum();
  }

  long longestDrainMs() {
    return drains.stream().mapToLong(ProxyDeployment.Drain::durationMs).max().orElse(0);
  }
}
