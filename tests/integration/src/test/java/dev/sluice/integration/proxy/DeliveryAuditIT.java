package dev.sluice.integration.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.report.ReportTable;
import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.localcluster.LocalCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Verifies that no record is lost, duplicated or reordered and that applications see no errors. */
@ExtendWith(SharedClusterExtension.class)
public class DeliveryAuditIT {

  /** The directory where {@code tools/audit/clients/setup} installs the non-Java clients. */
  public static final Path CLIENTS_DIR = Path.of("../..", "tools", "audit", "target", "clients");

  /** Counts only producers that sustain the target rate, which excludes transactional ones. */
  public static final int JAVA_PRODUCERS = 4;

  public static final int ALL_PRODUCERS = 10;

  private static final int EXTERNAL_PRODUCERS = 3;

  @Test
  void shouldPassAuditWithJavaClients(LocalCluster kafka) throws Exception {
    try (var proxy = EmbeddedProxy.startFor(kafka, "orders")) {
      var plan = AuditConfig.of(proxy.bootstrapServers("orders"));

      assertNoViolations(runAudit(plan, 10, JAVA_PRODUCERS));
    }
  }

  @Test
  void shouldPassAuditWithExternalClients(LocalCluster kafka) throws Exception {
    boolean available = Files.isDirectory(CLIENTS_DIR.resolve("bin"));
    if (!available) {
      System.err.println(
          "SKIPPED: clients of other languages: run tools/audit/clients/setup first");
    }
    assumeTrue(available, "clients of other languages are not set up");
    try (var proxy = EmbeddedProxy.startFor(kafka, "orders")) {
      var plan =
          AuditConfig.of(proxy.bootstrapServers("orders")).withClients(ClientSelection.EXTERNAL);

      assertNoViolations(runAudit(plan.withClientsDir(CLIENTS_DIR), 6, EXTERNAL_PRODUCERS));
    }
  }

  @Test
  @Tag("acceptance")
  void shouldPassAuditWithAllClients(LocalCluster kafka) throws Exception {
    try (var proxy = EmbeddedProxy.startFor(kafka, "orders")) {
      var plan = AuditConfig.of(proxy.bootstrapServers("orders")).withClients(ClientSelection.ALL);

      assertNoViolations(runAudit(plan.withClientsDir(CLIENTS_DIR), 60, ALL_PRODUCERS));
    }
  }

  @Test
  @Tag("acceptance")
  void shouldPassAuditWithoutProxy(LocalCluster kafka) throws Exception {
    var plan = AuditConfig.of(kafka.bootstrapServers()).withClients(ClientSelection.ALL);

    assertNoViolations(runAudit(plan.withClientsDir(CLIENTS_DIR), 60, ALL_PRODUCERS));
  }

  public static AuditReport runAudit(AuditConfig plan, int seconds, int producers)
      throws InterruptedException {
    try (var audit = Audit.start(plan, new LogbackSource())) {
      audit.skipped().forEach(client -> System.out.println("SKIPPED: " + client));
      assertThat(audit.warmUp(System.out::println)).as("clients without progress").isEmpty();
      awaitLoad(audit, seconds / 3, producers);
      audit.enterPhase(AuditPhase.EVENT);
      awaitLoad(audit, seconds * 2 / 3, producers);
      return audit.finish();
    }
  }

  /**
   * Waits for a record count instead of a fixed time, so that a busy machine sends the same load.
   */
  private static void awaitLoad(Audit audit, int seconds, int producers) {
    long target =
        audit.sentCount() + (long) seconds * LoadProfile.DEFAULT.recordsPerSecond() * producers;
    var timeout = JavaClients.TIMEOUT.plusSeconds(10L * seconds);
    await().atMost(timeout).until(audit::sentCount, sent -> sent >= target);
  }

  public static void assertNoViolations(AuditReport report) {
    var verdict = AuditThresholds.DEFAULT.evaluate(report);
    var table = String.join("\n", ReportTable.format(report, verdict));
    System.out.println(table);
    assertThat(verdict.violations()).as(table).isEmpty();
  }
}
