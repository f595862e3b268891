// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeSet;

/** Runs one audit per virtual cluster during a demo scenario. Not thread-safe. */
final class DemoLoad implements AutoCloseable {

  /** Leaves a small machine enough CPU time to restart brokers. */
  private static final LoadProfile LOAD = new LoadProfile(100, LoadProfile.DEFAULT.valueBytes());

  private static final Duration RESUME_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  private final SequencedMap<DemoClients, Audit> audits = new LinkedHashMap<>();

  /** Starts the clients and waits for them to warm up. */
  static DemoLoad start(List<DemoClients> clientSets, DemoEnvironment env)
      throws InterruptedException {
    var load = new DemoLoad();
    try {
      for (var clients : clientSets) {
        // Verification reads directly from Kafka, bypassing the proxy.
        var config =
            AuditConfig.of(env.bootstrapServers(clients.cluster()))
                .withDirectBootstrapServers(env.kafka().bootstrapServers())
                .withLoad(LOAD)
                .withClients(ClientSelection.parse(clients.clients()));
        var audit = Audit.start(config, new LogbackSource());
        load.audits.put(clients, audit);
        audit.warmUp(step -> env.printDetail(clients.cluster() + ": " + step));
      }
      return load;
    } catch (IllegalStateException | InterruptedException e) {
      load.close();
      throw e;
    }
  }

  void startEventPhase() {
    audits.values().forEach(audit -> audit.enterPhase(AuditPhase.EVENT));
    var _ = takePauses(); // Those of the warm-up.
  }

  /**
   * Returns the longest pause of any client since the previous call. A pause is measured when it
   * ends, so this first waits until every client has made progress again.
   *
   * @throws IllegalStateException if a client does not resume
   */
  Duration awaitLongestPause() throws InterruptedException {
    Map<String, Duration> earlier = takePauses();
    Duration longest = Collections.max(earlier.values());
    Set<String> paused = new TreeSet<>(earlier.keySet());
    long deadlineNanos = System.nanoTime() + RESUME_TIMEOUT.toNanos();
    while (!paused.isEmpty()) {
      if (System.nanoTime() - deadlineNanos >= 0) {
        throw new IllegalStateException("The clients %s have not resumed".formatted(paused));
      }
      Thread.sleep(POLL_INTERVAL);
      for (var client : takePauses().entrySet()) {
        if (client.getValue().isPositive()) {
          paused.remove(client.getKey());
          longest = Collections.max(List.of(longest, client.getValue()));
        }
      }
    }
    return longest;
  }

  /**
   * Returns each client's longest pause since the previous call, or zero if it made no progress.
   */
  private Map<String, Duration> takePauses() {
    Map<String, Duration> pauses = new HashMap<>();
    for (Audit audit : audits.values()) {
      audit
          .takeIntervalStats()
          .forEach((client, stats) -> pauses.put(client, stats.longestPause()));
    }
    return pauses;
  }

  long recordsSent() {
    return audits.values().stream().mapToLong(Audit::sentCount).sum();
  }

  /** Stops the load and returns the report for each virtual cluster. */
  SequencedMap<DemoClients, AuditReport> finish() throws InterruptedException {
    var reports = new LinkedHashMap<DemoClients, AuditReport>();
    for (var audit : audits.entrySet()) {
      reports.put(audit.getKey(), audit.getValue().finish());
    }
    return reports;
  }

  @Override
  public void close() {
    audits.values().forEach(Audit::close);
  }
}
