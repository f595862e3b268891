// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.ExternalClientCredentials;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.PrivateHostsFile;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.integration.fixture.TlsProxyConfigs;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests non-Java clients with SNI routing, mutual TLS to the gateway and SASL to the broker. */
@ExtendWith(TlsTestBroker.Extension.class)
@Tag("integration")
@Tag("tls")
class ExternalClientTlsIT {

  private static final int RECORDS = 200;
  private static final ClientSelection CLIENTS =
      ClientSelection.parse("confluent-kafka,kafka-python,franz-go");
  private static final int SECONDS = 6;

  @TempDir private Path dir;
  private PrivateHostsFile hosts;
  private final int port = FreePorts.allocateRange(1);
  private final String bootstrapServers = "orders.sluice.test:" + port;

  @BeforeEach
  void setUp() throws Exception {
    hosts = PrivateHostsFile.create(dir, "orders.sluice.test", "orders-1.sluice.test");
    assumeTrue(hosts.isSupported(), "a private hosts file is not supported");
  }

  /**
   * Uses PLAIN because current brokers reject SCRAM from librdkafka before 2.6.1, which Debian
   * ships.
   */
  @Test
  void shouldServeKcatOnlyWithClientCertificate(TlsTestBroker kafka) throws Exception {
    assumeTrue(Subprocess.findOnPath("kcat").isPresent(), "kcat is not installed");
    var security = security(kafka, "PLAIN");
    try (var _ =
        TlsIT.startProxy(
            TlsProxyConfigs.withUpstreamTls(virtualClusterConfig(kafka), kafka.upstreamTls()))) {
      var topic = TlsIT.createTopic(kafka.cluster().bootstrapServers(), Map.of());
      var lines = IntStream.range(0, RECORDS).mapToObj(i -> "v" + i).toList();
      var produced = kcat(security, true, String.join("\n", lines) + "\n", "-P", "-t", topic);
      assertThat(produced.exitStatus()).as(produced.output()).isZero();
      var consumed = kcat(security, true, "", "-C", "-e", "-q", "-t", topic);
      assertThat(consumed.output().lines()).containsExactlyInAnyOrderElementsOf(lines);

      var withoutCertificate = kcat(security, false, "", "-L", "-m", "5");
      assertThat(withoutCertificate.exitStatus()).as("without a certificate").isNotZero();
    }
  }

  @Test
  @Tag("acceptance")
  void shouldPassAuditWithExternalClientsOverMutualTlsAndScram(TlsTestBroker kafka)
      throws Exception {
    boolean available = Files.isDirectory(DeliveryAudits.CLIENTS_DIR.resolve("bin"));
    assumeTrue(available, "non-Java clients are not installed; run tools/audit/clients/setup");
    try (var _ =
        TlsIT.startProxy(
            TlsProxyConfigs.withUpstreamTls(virtualClusterConfig(kafka), kafka.upstreamTls()))) {
      var plan =
          AuditConfig.of(bootstrapServers)
              .withDirectBootstrapServers(kafka.cluster().bootstrapServers())
              .withClients(CLIENTS)
              .withClientsDir(
                  hosts.wrapLaunchers(DeliveryAudits.CLIENTS_DIR, dir.resolve("programs")))
              .withSecurity(security(kafka, "SCRAM-SHA-256"));
      var report = DeliveryAudits.runAudit(plan, SECONDS, CLIENTS.names().size());

      assertThat(report.skipped()).isEmpty();
      DeliveryAudits.assertNoViolations(report);
    }
  }

  private VirtualClusterConfig virtualClusterConfig(TlsTestBroker kafka) {
    return TlsProxyConfigs.sniRouted(
        "orders", kafka.endpoints(TlsTestBroker.SASL_LISTENER), port, kafka.gatewayMutualTls());
  }

  private ExternalClientCredentials security(TlsTestBroker kafka, String mechanism) {
    var client = kafka.clientCertificate();
    return new ExternalClientCredentials(
        kafka.caCertificate(),
        client.writeCertificateChain(dir.resolve("client.crt")),
        client.writePrivateKey(dir.resolve("client.key")),
        mechanism,
        "alice",
        TlsTestBroker.PASSWORD);
  }

  private Subprocess kcat(
      ExternalClientCredentials security,
      boolean withCertificate,
      String input,
      String... arguments)
      throws InterruptedException {
    var command = new ArrayList<>(List.of("kcat", "-m", "60", "-b", bootstrapServers));
    var settings =
        new ArrayList<>(
            List.of(
                "security.protocol=SASL_SSL",
                "ssl.ca.location=" + security.caCertificates(),
                "sasl.mechanisms=" + security.mechanism(),
                "sasl.username=" + security.user(),
                "sasl.password=" + security.password()));
    if (withCertificate) {
      settings.add("ssl.certificate.location=" + security.certificate());
      settings.add("ssl.key.location=" + security.key());
    }
    settings.forEach(setting -> command.addAll(List.of("-X", setting)));
    command.addAll(List.of(arguments));
    return Subprocess.run(hosts.wrapCommand(command), input);
  }
}
