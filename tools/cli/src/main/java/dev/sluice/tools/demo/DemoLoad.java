package dev.sluice.tools.demo;

import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/** Runs one audit per virtual cluster during a demo scenario. Not thread-safe. */
final class DemoLoad implements AutoCloseable {

  /** Leaves a small machine enough CPU time to restart brokers. */
  private static final LoadProfile LOAD = new LoadProfile(100, LoadProfile.DEFAULT.valueBytes());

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
