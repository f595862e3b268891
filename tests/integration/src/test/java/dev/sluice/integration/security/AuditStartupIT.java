// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.AuditRunId;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.CommandConfig;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SharedSecuredClusters;
import dev.sluice.localcluster.ports.FreePorts;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Verifies that an audit starts on a secured cluster, or fails with the cause. */
@ExtendWith(SharedSecuredClusters.Extension.class)
@Tag("acceptance")
class AuditStartupIT {

  private final SecuredCluster cluster;

  AuditStartupIT(SharedSecuredClusters clusters) {
    cluster = clusters.get(KafkaVersion.V4_4);
  }

  @Test
  void shouldReportUnreachableAddress() {
    assertFails(config("127.0.0.1:" + FreePorts.allocate()), "unreachable");
  }

  @Test
  void shouldReportListenerThatRequiresTls() {
    assertFails(config(cluster.bootstrapServers()), "require TLS");
  }

  @Test
  void shouldReportListenerThatRequiresSasl() {
    assertFails(config(cluster.kafka().controllerBootstrapServers()), "requires SASL");
  }

  @Test
  void shouldReportWrongPassword() {
    var clientConfig = new HashMap<>(cluster.clientConfig(cluster.newUser()));
    clientConfig.computeIfPresent(
        "sasl.jaas.config", (_, jaas) -> jaas.replace(SecuredCluster.PASSWORD, "wrong"));

    assertFails(
        config(cluster.bootstrapServers()).withClientConfigs(clientConfig),
        "authentication failed");
  }

  @Test
  void shouldReportMissingAcl() {
    assertFails(
        config(cluster.bootstrapServers())
            .withClientConfigs(cluster.clientConfig(cluster.newUser())),
        "authorization failed");
  }

  @Test
  void shouldNameAclsIfTopicsCannotBeCreated() throws Exception {
    var config =
        AuditConfig.of(cluster.bootstrapServers())
            .withClients(ClientSelection.parse("java-plain"))
            .withCommandConfig(
                CommandConfig.read(
                    cluster.writeProperties(cluster.clientConfig(cluster.newUser()))));

    assertFails(config, "whose names start with \"audit-\"");
  }

  @Test
  void shouldRunJavaAndOtherClientsWithCommandConfig() throws Exception {
    assumeTrue(
        Files.isDirectory(DeliveryAudits.CLIENTS_DIR),
        "non-Java clients are not installed; run tools/audit/clients/setup");
    var user = cluster.newUser();
    for (var type : List.of(ResourceType.TOPIC, ResourceType.GROUP)) {
      cluster.allow(
          user,
          new ResourcePattern(type, AuditRunId.PREFIX, PatternType.PREFIXED),
          AclOperation.ALL);
    }
    var file = CommandConfig.read(cluster.writeProperties(cluster.clientConfig(user)));
    var config =
        AuditConfig.of(cluster.bootstrapServers())
            .withClients(ClientSelection.parse("java-plain,kafka-go,kcat"))
            .withClientsDir(DeliveryAudits.CLIENTS_DIR)
            .withCommandConfig(file);

    try (var audit = DeliveryAudits.start(config)) {
      DeliveryAudits.awaitProgress(audit);
      var report = audit.finish();
      assertThat(report.skipped()).isEmpty();
      DeliveryAudits.assertNoViolations(report);
    }
  }

  @Test
  void shouldSkipClientThatCannotUseCommandConfig() throws Exception {
    var settings = new HashMap<>(cluster.clientConfig(cluster.newUser()));
    settings.put("ssl.protocol", "TLSv1.3");
    var config =
        AuditConfig.of(cluster.bootstrapServers())
            .withClients(ClientSelection.parse("kcat"))
            .withCommandConfig(CommandConfig.read(cluster.writeProperties(settings)));

    try (var audit = Audit.start(config, new LogbackSource())) {
      assertThat(audit.skipped())
          .containsExactly("kcat: only the Java clients can use ssl.protocol");
    }
  }

  private AuditConfig config(String address) {
    return AuditConfig.of(address)
        .withDirectBootstrapServers(cluster.kafka().bootstrapServers())
        .withClients(ClientSelection.parse("java-plain"));
  }

  private static void assertFails(AuditConfig config, String cause) {
    var steps = new ArrayList<String>();
    assertThatIllegalStateException()
        .isThrownBy(
            () -> {
              try (var audit = Audit.start(config, new LogbackSource())) {
                audit.warmUp(steps::add);
              }
            })
        .withMessageContaining(cause);
    assertThat(steps).noneMatch(step -> step.contains("stable"));
  }
}
