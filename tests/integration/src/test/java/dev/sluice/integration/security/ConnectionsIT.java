// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.http.Json;
import dev.sluice.app.proxy.api.ConnectionJson;
import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.integration.fixture.AuditPair;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SharedSecuredClusters;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs {@code sluice connections} against a proxy process in front of the secured cluster. */
@ExtendWith(SharedSecuredClusters.Extension.class)
@Tag("acceptance")
class ConnectionsIT {

  private static final String HOSTILE_CLIENT_ID = "a\033[2J\nFORGED\u202e" + "x".repeat(32_000);

  @ParameterizedTest
  @EnumSource(names = {"V3_9", "V4_4"})
  void shouldListAndCloseConnectionsOfPrincipalUnderLoad(
      KafkaVersion version, SharedSecuredClusters clusters, @TempDir Path directory)
      throws Exception {
    var cluster = clusters.get(version);
    var app = cluster.newUser();
    var tenant = cluster.newUser();
    try (var proxy = new SecuredProxyProcess(cluster, directory);
        var audit = startAudit(cluster, proxy, app);
        var bystander = hostileAdmin(cluster, proxy, tenant)) {
      assertThat(audit.warmUp(System.out::println)).isEmpty();
      JavaClients.getResult(bystander.listTopics().names());

      var table = proxy.command("connections", "orders");

      assertThat(table).contains("\\u001b[2J\\nFORGED\\u202e").doesNotContain("\033", "\u202e");
      assertThat(table.lines()).allMatch(line -> line.length() < 250 && !line.startsWith("FORGED"));
      var bystanderIds = ids(list(proxy, tenant));

      audit.enterPhase(AuditPhase.EVENT);

      var before = list(proxy, app);
      assertThat(before)
          .anyMatch(connection -> connection.nodeId() != null && connection.requestBytes() > 0)
          .allSatisfy(
              connection -> {
                assertThat(connection.softwareName()).isEqualTo("apache-kafka-java");
                assertThat(connection.softwareVersion()).startsWith("4.");
                assertThat(connection.removedApiVersions()).isEmpty();
              });

      assertThat(
              proxy.command(
                  "connections", "orders", "--principal", app, "--close-matching", "--yes"))
          .startsWith("Closed ");

      await()
          .atMost(JavaClients.TIMEOUT)
          .untilAsserted(
              () -> assertThat(ids(list(proxy, app))).doesNotContainAnyElementsOf(ids(before)));
      AuditPair.awaitLoad(audit, 50);

      assertThat(ids(list(proxy, tenant))).containsAll(bystanderIds);
      DeliveryAudits.assertNoViolations(audit.finish());
    }
  }

  private static Audit startAudit(SecuredCluster cluster, SecuredProxyProcess proxy, String app)
      throws Exception {
    for (var type :
        List.of(ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID)) {
      cluster.allow(app, new ResourcePattern(type, "*", PatternType.LITERAL), AclOperation.ALL);
    }
    proxy.awaitServing();
    return Audit.start(
        AuditConfig.of(proxy.bootstrapServers())
            .withClientConfigs(cluster.clientConfig(app))
            .withDirectBootstrapServers(cluster.kafka().bootstrapServers())
            // The producer without idempotence would duplicate a record that got no response.
            .withClients(ClientSelection.parse("java-plain,java-idempotent,java-transactional"))
            .withLoad(new LoadProfile(50, 200)),
        new LogbackSource());
  }

  private static Admin hostileAdmin(
      SecuredCluster cluster, SecuredProxyProcess proxy, String tenant) {
    var config = new HashMap<String, Object>(cluster.clientConfig(tenant));
    config.put("bootstrap.servers", proxy.bootstrapServers());
    config.put("client.id", HOSTILE_CLIENT_ID);
    return Admin.create(config);
  }

  private static List<ConnectionJson> list(SecuredProxyProcess proxy, String principal)
      throws Exception {
    var json = proxy.command("connections", "orders", "--principal", principal, "-o", "json");
    var connections = Json.deserialize(json, ConnectionJson.Page.class).connections();
    assertThat(connections).isNotEmpty().allMatch(each -> principal.equals(each.principal()));
    return connections;
  }

  private static List<Long> ids(List<ConnectionJson> connections) {
    return connections.stream().map(ConnectionJson::id).toList();
  }
}
