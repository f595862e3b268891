// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.filter;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.integration.fixture.AuditPair;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SharedSecuredClusters;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.TransactionListing;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs the delivery audit through the topic prefix filter. */
@ExtendWith(SharedSecuredClusters.Extension.class)
@Tag("acceptance")
class TenantAuditIT {

  private static final int RECORDS = 500;

  /** Both tenants use identical topic names, group IDs and transactional IDs. */
  @Test
  void shouldIsolateConcurrentAuditsThatUseSameNames(SharedSecuredClusters clusters)
      throws Exception {
    var kafka = clusters.get(KafkaVersion.V4_4).kafka();
    var runId = UUID.randomUUID().toString();
    var prefixes = List.of("a-" + runId + ".", "b-" + runId + ".");
    try (var proxy =
        EmbeddedProxy.start(
            List.of(
                EmbeddedProxy.withPrefix(
                    prefixes.getFirst(), EmbeddedProxy.virtualClusterConfig("a", kafka)),
                EmbeddedProxy.withPrefix(
                    prefixes.getLast(), EmbeddedProxy.virtualClusterConfig("b", kafka))),
            VirtualClusterFailurePolicy.DEFAULT)) {
      proxy.awaitServing();
      try (var auditA = startAudit(proxy, "a", ClientSelection.ALL, runId);
          var auditB = startAudit(proxy, "b", ClientSelection.parse("java-consumer"), runId)) {
        assumeTrue(
            auditA.skipped().isEmpty(), () -> "clients are not installed: " + auditA.skipped());
        awaitWarmup(auditA, auditB);
        auditA.enterPhase(AuditPhase.EVENT);
        auditB.enterPhase(AuditPhase.EVENT);
        AuditPair.awaitLoad(auditA, RECORDS);
        AuditPair.awaitLoad(auditB, RECORDS / 50);
        var namesA = ListedResources.list(proxy.bootstrapServers("a"));
        var namesB = ListedResources.list(proxy.bootstrapServers("b"));
        var upstreamNames = ListedResources.list(kafka.bootstrapServers());
        for (var report : List.of(auditA.finish(), auditB.finish())) {
          DeliveryAudits.assertNoViolations(report);
        }

        assertThat(namesB.topics()).isNotEmpty().isSubsetOf(namesA.topics());
        assertThat(namesB.groups()).isNotEmpty().isSubsetOf(namesA.groups());
        assertThat(namesB.transactionalIds()).isNotEmpty().isSubsetOf(namesA.transactionalIds());
        assertThat(upstreamNames.stripPrefix(prefixes.getFirst())).isEqualTo(namesA);
        assertThat(upstreamNames.stripPrefix(prefixes.getLast())).isEqualTo(namesB);
      }
    }
  }

  /** Waits for the audits concurrently to save time. */
  private static void awaitWarmup(Audit... audits) throws Exception {
    try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
      var futures =
          Stream.of(audits)
              .map(audit -> executor.submit(() -> audit.warmUp(System.out::println)))
              .toList();
      for (var stalledClients : futures) {
        assertThat(stalledClients.get()).as("clients without progress").isEmpty();
      }
    }
  }

  private static Audit startAudit(
      EmbeddedProxy proxy, String tenant, ClientSelection clients, String runId)
      throws InterruptedException {
    var plan =
        AuditConfig.of(proxy.bootstrapServers(tenant))
            .withClients(clients)
            .withLoad(new LoadProfile(50, 200))
            .withClientsDir(DeliveryAudits.CLIENTS_DIR)
            .withNamespace(runId);
    return Audit.start(plan, new LogbackSource());
  }

  private record ListedResources(
      SortedSet<String> topics, SortedSet<String> groups, SortedSet<String> transactionalIds) {

    static ListedResources list(String bootstrapServers) throws Exception {
      try (var admin = new JavaClients(bootstrapServers).admin()) {
        return new ListedResources(
            new TreeSet<>(getResult(admin.listTopics().names())),
            getResult(admin.listGroups().all()).stream()
                .map(GroupListing::groupId)
                .collect(Collectors.toCollection(TreeSet::new)),
            getResult(admin.listTransactions().all()).stream()
                .map(TransactionListing::transactionalId)
                .collect(Collectors.toCollection(TreeSet::new)));
      }
    }

    /** Returns only the names that start with the prefix, with the prefix removed. */
    ListedResources stripPrefix(String prefix) {
      return new ListedResources(
          stripPrefix(topics, prefix),
          stripPrefix(groups, prefix),
          stripPrefix(transactionalIds, prefix));
    }

    private static SortedSet<String> stripPrefix(SortedSet<String> names, String prefix) {
      return names.stream()
          .filter(name -> name.startsWith(prefix))
          .map(name -> name.substring(prefix.length()))
          .collect(Collectors.toCollection(TreeSet::new));
    }
  }
}
