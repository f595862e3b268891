package dev.sluice.app.command;

import dev.sluice.audit.Audit;
import dev.sluice.audit.AuditPlan;
import dev.sluice.audit.ClientSelection;
import dev.sluice.audit.LogbackSource;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/** Runs one audit per virtual cluster during a demo scenario. Not thread-safe. */
final class DemoLoad implements AutoCloseable {

  private final SequencedMap<DemoClients, Audit> audits = new LinkedHashMap<>();

  /** Starts the clients and waits for them to warm up. */
  static DemoLoad start(List<DemoClients> all, DemoEnvironment stage) throws InterruptedException {
    var load = new DemoLoad();
    try {
      for (var cast : all) {
        // Verification reads directly from Kafka, bypassing the proxy.
        var plan =
            AuditPlan.of(stage.bootstrapServers(cast.cluster()))
                .withWitness(stage.kafka().bootstrapServers())
                .withClients(ClientSelection.parse(cast.clients()));
        var audit = Audit.start(plan, new LogbackSource());
        load.audits.put(cast, audit);
        audit.awaitWarm(step -> stage.tell(cast.cluster() + ": " + step));
      }
      return load;
    } catch (IllegalStateException | InterruptedException e) {
      load.close();
      throw e;
    }
  }

  void eventsBegin() {
    audits.values().forEach(audit -> audit.enter(AuditPhase.EVENT));
  }

  long sent() {
    return audits.values().stream().mapToLong(Audit::sent).sum();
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
