package dev.sluice.integration.proxy;

import static dev.sluice.integration.fixture.DeliveryAudits.ALL_PRODUCERS;
import static dev.sluice.integration.fixture.DeliveryAudits.CLIENTS_DIR;
import static dev.sluice.integration.fixture.DeliveryAudits.JAVA_PRODUCERS;
import static dev.sluice.integration.fixture.DeliveryAudits.assertNoViolations;
import static dev.sluice.integration.fixture.DeliveryAudits.runAudit;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.localcluster.LocalCluster;
import java.nio.file.Files;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Verifies that no record is lost, duplicated or reordered and that applications see no errors. */
@ExtendWith(SharedClusterExtension.class)
@Tag("integration")
class DeliveryAuditIT {

  private static final int EXTERNAL_PRODUCERS = 3;

  @Test
  @Tag("acceptance")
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
      System.err.println("SKIPPED: non-Java clients: run tools/audit/clients/setup first");
    }
    assumeTrue(available, "non-Java clients are not installed");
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
}
