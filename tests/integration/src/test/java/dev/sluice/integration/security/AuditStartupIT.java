package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SharedSecuredClusters;
import dev.sluice.localcluster.ports.FreePorts;
import java.util.ArrayList;
import java.util.HashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Verifies that an audit that cannot produce fails with the cause before its baseline phase. */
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
