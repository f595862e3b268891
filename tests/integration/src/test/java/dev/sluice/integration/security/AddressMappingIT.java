// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.ExternalClientCredentials;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.integration.fixture.ClientImpactAssertions;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SharedSecuredClusters;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.TcpRelay;
import dev.sluice.proxy.runtime.reload.ReloadReport;
import dev.sluice.proxy.runtime.upstream.BrokerHealth;
import dev.sluice.proxy.runtime.upstream.UpstreamHealth;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Reaches real brokers at other addresses than those that they advertise. */
@ExtendWith(SharedSecuredClusters.Extension.class)
@Tag("acceptance")
class AddressMappingIT {
  private static final List<Integer> BROKERS = List.of(1, 2, 3);

  /** A super user. */
  private static final String USER = "kafka";

  /** The newer group protocols are missing, because one broker runs Kafka 3.9. */
  private static final String CLIENTS =
      "java-idempotent,java-transactional,java-classic,java-streams,confluent-kafka";

  private static final String TOPIC = "kcat-transaction";
  private static final int KCAT_RECORDS = 2_000;

  private final TestCertificateAuthority authority = TestCertificateAuthority.create("tunnels");
  private final int managementPort = FreePorts.allocateRange(5);
  private final String bootstrapServers = "127.0.0.1:" + (managementPort + 1);
  @TempDir private Path dir;

  /**
   * Three brokers with TLS and SASL advertise names that do not resolve, each with its own
   * certificate.
   */
  @Test
  void shouldLoseNothingWhileReloadMovesBrokerToAnotherRelay() throws Exception {
    Subprocess.assumeInstalled("kcat");
    try (var cluster =
            SecuredCluster.start(
                dir,
                id -> id == 2 ? KafkaVersion.V3_9 : KafkaVersion.V4_4,
                this::advertiseUnresolvableNames);
        var first = relayTo(cluster, 1);
        var second = relayTo(cluster, 2);
        var third = relayTo(cluster, 3);
        var replacement = relayTo(cluster, 2)) {
      cluster.createTopic(TOPIC);
      writeConfig(first, second, third);
      try (var _ =
              SluiceProcess.start("proxy", "-c", dir.resolve("proxy.yaml").toString())
                  .awaitReady(managementPort);
          var audit = DeliveryAudits.start(auditConfig(cluster))) {
        // The first clients can be rerouted, because the proxy has no discovery credentials.
        audit.enterPhase(AuditPhase.EVENT);
        var transaction =
            new ProcessBuilder(
                    kcat(
                        "-P",
                        "-X",
                        "transactional.id=kcat",
                        "-X",
                        "transaction.timeout.ms=600000",
                        "-K:"))
                .redirectErrorStream(true)
                .start();
        try {
          write(transaction, 0, KCAT_RECORDS / 2);
          DeliveryAudits.awaitProgress(audit);

          writeConfig(first, third, second);
          try (var reload = command("reload")) {
            assertThat(reload.awaitExit()).as("swapped brokers").isNotZero();
            assertThat(reload.output()).contains("addressMappings", "broker-2.invalid");
          }
          writeConfig(first, replacement, third);
          assertThat(run("reload")).contains("upstream addresses");
          await().until(() -> !second.hasConnections());

          DeliveryAudits.awaitProgress(audit);
          write(transaction, KCAT_RECORDS / 2, KCAT_RECORDS);
          transaction.getOutputStream().close();
          var output = transaction.inputReader().readAllAsString();
          assertThat(transaction.waitFor()).as(output).isZero();
          assertThat(output).contains("Transaction successfully committed");
        } finally {
          transaction.destroyForcibly();
        }

        assertThat(run("status", "orders"))
            .contains("broker-2.invalid:9093 via " + replacement.endpoint());
        ClientImpactAssertions.assertNoWorseThanBrokerRestart(audit.finish());
        var committed =
            Subprocess.run(kcat("-C", "-e", "-q", "-X", "isolation.level=read_committed"), "");
        assertThat(committed.output().lines())
            .containsExactlyInAnyOrderElementsOf(
                IntStream.range(0, KCAT_RECORDS).mapToObj(String::valueOf).toList());
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"V3_9", "V4_4"})
  void shouldNoticeSwappedBrokersWithoutTls(KafkaVersion version, SharedSecuredClusters clusters) {
    var kafka = clusters.get(version).kafka();
    var addresses = EmbeddedProxy.parseEndpoints(kafka.bootstrapServers());
    var second = addresses.get(1);
    var third = addresses.get(2);
    var base = EmbeddedProxy.virtualClusterConfig("orders", kafka);
    var right = ConfigOverrides.withAddressMappings(base, Map.of(second, second, third, third));
    var swapped = ConfigOverrides.withAddressMappings(base, Map.of(second, third, third, second));

    try (var embedded =
        EmbeddedProxy.start(List.of(swapped), VirtualClusterFailurePolicy.DEFAULT)) {
      embedded.awaitServing();
      var proxy = embedded.proxy();
      await()
          .untilAsserted(
              () ->
                  assertThat(proxy.virtualCluster("orders").orElseThrow().upstream().brokers())
                      .filteredOn(BrokerHealth::isUnreachable)
                      .hasSize(2)
                      .allMatch(
                          broker -> broker.lastError().toString().contains("another broker")));

      assertThat(proxy.reload(List.of(right)).toCompletableFuture().join().outcome())
          .isEqualTo(ReloadReport.Outcome.APPLIED);
      await()
          .until(
              () -> proxy.virtualCluster("orders").orElseThrow().upstream().status(),
              UpstreamHealth.Status.HEALTHY::equals);

      var report = proxy.reload(List.of(swapped)).toCompletableFuture().join();
      assertThat(report.outcome()).isNotEqualTo(ReloadReport.Outcome.APPLIED);
      assertThat(report.toString()).contains("addressMappings", "another broker");
    }
  }

  private LocalClusterConfig advertiseUnresolvableNames(LocalClusterConfig config) {
    authority.root().writeCertificateChain(dir.resolve("tunnels-ca.crt"));
    for (int id : BROKERS) {
      var host = "broker-" + id + ".invalid";
      var keyStore =
          authority
              .issue(host, "dns:" + host)
              .writeKeyStore(dir.resolve(host + ".p12"), "PKCS12", SecuredCluster.PASSWORD);
      // Kafka replaces port 0 with the listener's own.
      config =
          config
              .withNodeProperty(
                  id, "advertised.listeners", "PLAINTEXT://127.0.0.1:0,CLIENT://" + host + ":9093")
              .withNodeProperty(id, "ssl.keystore.location", keyStore.toString());
    }
    return config;
  }

  private static TcpRelay relayTo(SecuredCluster cluster, int broker) throws IOException {
    var address = cluster.kafka().node(broker).brokerAddress("CLIENT").orElseThrow();
    return new TcpRelay(new Endpoint(Utils.getHost(address), Utils.getPort(address)));
  }

  private void writeConfig(TcpRelay first, TcpRelay second, TcpRelay third) throws IOException {
    Files.writeString(
        dir.resolve("proxy.yaml"),
        """
        management: { port: %d }
        reload: { watch: false }
        network: { proxy: { shutdownTimeout: 60s } }
        virtualClusters:
          - name: orders
            drainTimeout: 60s
            targetCluster:
              bootstrapServers: "broker-1.invalid:9093,broker-2.invalid:9093"
              tls: { trust: { storeFile: tunnels-ca.crt } }
              addressMappings:
                - { advertised: "broker-1.invalid:9093", connectTo: "%s" }
                - { advertised: "broker-2.invalid:9093", connectTo: "%s" }
                - { advertised: "broker-3.invalid:9093", connectTo: "%s" }
            gateways:
              - name: local
                portIdentifiesNode:
                  bootstrapAddress: "%s"
                  nodeIdRanges: [{ name: brokers, start: 1, end: 3 }]
        """
            .formatted(
                managementPort,
                first.endpoint(),
                second.endpoint(),
                third.endpoint(),
                bootstrapServers));
  }

  private AuditConfig auditConfig(SecuredCluster cluster) {
    var config =
        DeliveryAudits.lightConfig(
            bootstrapServers, cluster.kafka().bootstrapServers(), ClientSelection.parse(CLIENTS));
    var settings = new HashMap<>(config.clientConfigs());
    settings.putAll(cluster.controllerClientConfig(USER));
    return config
        .withClientConfigs(settings)
        .withSecurity(
            new ExternalClientCredentials(
                null, null, null, "PLAIN", USER, SecuredCluster.PASSWORD));
  }

  private List<String> kcat(String... arguments) {
    var command =
        new ArrayList<>(List.of("kcat", "-b", bootstrapServers, "-t", TOPIC, "-m", "120"));
    for (var setting :
        List.of(
            "security.protocol=SASL_PLAINTEXT",
            "sasl.mechanism=PLAIN",
            "sasl.username=" + USER,
            "sasl.password=" + SecuredCluster.PASSWORD)) {
      command.addAll(List.of("-X", setting));
    }
    command.addAll(List.of(arguments));
    return command;
  }

  private static void write(Process kcat, int from, int to) throws IOException {
    for (int i = from; i < to; i++) {
      kcat.outputWriter().write(i + ":" + i + "\n");
    }
    kcat.outputWriter().flush();
  }

  private SluiceProcess command(String... arguments) throws IOException {
    var all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--management-url", "http://127.0.0.1:" + managementPort));
    return SluiceProcess.start(all.toArray(String[]::new));
  }

  private String run(String... arguments) throws Exception {
    try (var process = command(arguments)) {
      assertThat(process.awaitExit()).as(process::output).isZero();
      return process.output();
    }
  }
}
