// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.hosts;

import static dev.sluice.integration.hosts.HostCluster.TIMEOUT;
import static dev.sluice.integration.hosts.HostCluster.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.docs.GuidePage;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Installs, reloads and upgrades {@code sluice-proxy.service} with the guides' commands. */
@OnHosts
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ProxyUnitIT {

  private static final String PRODUCTION = "docs/proxy/production.md";
  private static final String UPGRADE = "docs/proxy/upgrade.md";
  private static final String RELOAD = "systemctl reload sluice-proxy";
  private static final String CONFIG_FILE = "/etc/sluice/proxy.yaml";
  private static final String CONFIG =
      """
      virtualClusters:
        - name: kafka
          targetCluster: { bootstrapServers: "kafka-1:9094" }
          gateways: [ { name: local, portIdentifiesNode: { bootstrapAddress: "localhost:9192" } } ]
      """;

  private static final String MUTUAL_TLS_LISTENER =
      """
      listeners=CLIENT://kafka-1:9092,INTERNAL://10.77.0.11:9094,CONTROLLER://kafka-1:9093,MTLS://kafka-1:9096
      listener.security.protocol.map=CLIENT:SASL_SSL,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT,MTLS:SSL
      listener.name.mtls.ssl.client.auth=required
      listener.name.mtls.ssl.truststore.type=PEM
      listener.name.mtls.ssl.truststore.location=/etc/kafka/ca.pem
      super.users=User:ANONYMOUS;User:CN=proxy
      """;

  private HostCluster cluster;
  private HostShell host;

  @BeforeAll
  void startCluster() throws Exception {
    cluster =
        HostCluster.start(
            KafkaVersion.V4_4, List.of(HostNode.combined(1, UnitKind.SIMPLE)), MUTUAL_TLS_LISTENER);
    host = cluster.host("kafka-2");
    host.run("cp -r /usr/local/lib/sluice sluice-0.1.0");
    // No start may wait for the optional warm-up, which can take minutes on a busy host.
    host.write("sluice-0.1.0/bin/warm-up", "#!/bin/sh\nexec sleep infinity\n");
    host.run("tar -czf sluice-0.1.0.tar.gz sluice-0.1.0");
  }

  @BeforeEach
  void install() throws Exception {
    host.write(CONFIG_FILE, CONFIG);
    host.run(GuidePage.findBlock(PRODUCTION, "systemctl enable"));
    awaitReady();
  }

  @AfterEach
  void uninstall() throws Exception {
    host.run(
        """
        systemctl stop 'sluice-*'
        systemctl disable sluice-proxy
        rm -r /run/sluice /opt/sluice* /etc/systemd/system/sluice-*
        userdel sluice
        """);
  }

  @AfterAll
  void stopCluster() throws Exception {
    cluster.close();
  }

  @Test
  void shouldFailReloadUnlessProxyAppliesFile() throws Exception {
    String pid = unitProperty("MainPID");

    host.write(CONFIG_FILE, CONFIG + "    misspelledKey: 1\n");
    host.run(RELOAD, 1);
    assertThat(host.run("journalctl --sync; journalctl -u sluice-proxy")).contains("misspelledKey");

    // This file is valid, but the unit may not bind a privileged port.
    host.write(CONFIG_FILE, CONFIG.replace("9192", "192"));
    host.run("/opt/sluice/bin/sluice validate -c " + CONFIG_FILE);
    host.run(RELOAD, 1);
    assertListening(9192);

    host.write(CONFIG_FILE, CONFIG.replace("9192", "9392"));
    host.run(RELOAD);
    assertListening(9392);
    assertThat(unitProperty("MainPID")).isEqualTo(pid);
  }

  @Test
  void shouldKeepEveryAuditRecordAboveJournaldsRateLimit() throws Exception {
    int requests = 300;
    // The default limit takes a minute of requests to reach.
    host.write("/run/systemd/journald.conf.d/low.conf", "[Journal]\nRateLimitBurst=20\n");
    host.write(
        CONFIG_FILE,
        CONFIG
            + "filterDefinitions: [ { name: audit, type: AuditLog } ]\ndefaultFilters: [ audit ]\n");
    host.run("systemctl restart systemd-journald; systemctl restart sluice-proxy");
    awaitReady();

    try (var admin = host.callInNetwork(() -> new JavaClients("localhost:9192").admin())) {
      for (int i = 0; i < requests; i++) {
        var deletion = admin.deleteTopics(List.of("missing-" + i)).all();
        assertThatThrownBy(deletion::get)
            .hasCauseInstanceOf(UnknownTopicOrPartitionException.class);
      }
      String count = "journalctl --sync; journalctl -u sluice-proxy | grep -c 'Request.*missing-'";
      await().untilAsserted(() -> assertThat(host.run(count)).isEqualTo(String.valueOf(requests)));
    } finally {
      host.run("rm /run/systemd/journald.conf.d/low.conf; systemctl restart systemd-journald");
    }
  }

  @Test
  void shouldLendCertificateToAnotherHostOnlyOnPurpose() throws Exception {
    String guide = "docs/proxy/tls.md";
    var certificate = cluster.authority().issue("proxy");
    host.write("/etc/sluice/shared.pem", certificate.privateKeyToPem() + certificate.toPem());
    host.write("/etc/sluice/shared.properties", GuidePage.findBlock(guide, "shared.pem"));
    host.write("/etc/sluice/ca.pem", cluster.authority().root().toPem());
    String config =
        """
        virtualClusters:
          - name: kafka
            gateways: [ { name: open, portIdentifiesNode: { bootstrapAddress: "10.77.0.12:9192" } } ]
            targetCluster:
              bootstrapServers: kafka-1:9096
              tls: { trust: { storeFile: ca.pem }, key: { certificateFile: shared.pem, privateKeyFile: shared.pem } }
        """;
    host.write(CONFIG_FILE, config);
    host.run("systemctl restart sluice-proxy");
    awaitReady();
    var clients = new JavaClients("10.77.0.12:9192");

    try (var stranger = cluster.host("ops").callInNetwork(clients::admin)) {
      var topics = stranger.listTopics(new ListTopicsOptions().timeoutMs(3_000)).names();
      assertThatThrownBy(topics::get).hasCauseInstanceOf(TimeoutException.class);
      assertThat(host.run("/opt/sluice/bin/sluice status", 5))
          .contains("anonymous: true", "from 10.77.0.10");
      host.write("/etc/sluice/trial.yaml", config.replace("9192", "9392"));
      assertThat(host.run("/opt/sluice/bin/sluice validate --start -c /etc/sluice/trial.yaml", 1))
          .contains("tls.trust", "anonymous: true");

      host.write(CONFIG_FILE, config + GuidePage.findBlock(guide, "anonymous: true").indent(6));
      host.run(RELOAD);

      assertThat(stranger.listTopics().names().get()).contains(TOPIC);
    }
  }

  @Test
  void shouldLetOnlyOwnUserAndRootMakeChanges() throws Exception {
    var sluice = " /opt/sluice/bin/sluice ";
    host.run("runuser -u nobody --" + sluice + "status");
    for (var command : List.of("drain kafka", "reload", "stop")) {
      assertThat(host.run("runuser -u nobody --" + sluice + command + " 2>&1", 1))
          .contains("/run/sluice/127.0.0.1-9190.token");
    }
    assertListening(9192);

    host.run("runuser -u sluice --" + sluice + "drain kafka");
    host.run(sluice + "start kafka");
  }

  @Test
  void shouldReloadUnderUnitWithoutRuntimeDirectory() throws Exception {
    host.run("sed -i /^RuntimeDirectory/d /etc/systemd/system/sluice-proxy.service");
    host.run("systemctl daemon-reload; systemctl restart sluice-proxy");
    awaitReady();
    host.write(CONFIG_FILE, CONFIG.replace("9192", "9392"));

    host.run(RELOAD);

    assertListening(9392);
  }

  @Test
  void shouldReloadThroughSecuredManagementApi() throws Exception {
    var certificate = cluster.authority().issue("proxy", "dns:proxy.example");
    host.write("/etc/sluice/tls.crt", certificate.toPem());
    host.write("/etc/sluice/tls.key", certificate.privateKeyToPem());
    host.write("/etc/sluice/proxy-ca.pem", cluster.authority().root().toPem());
    host.run("cd /etc/sluice; " + GuidePage.findBlock(PRODUCTION, "openssl rand"));
    host.run("chgrp sluice /etc/sluice/token");
    assertThat(host.run("stat -c '%a %G' /etc/sluice/token")).isEqualTo("640 sluice");
    host.run("echo 127.0.0.1 proxy.example >> /etc/hosts");
    String config = GuidePage.findBlock(PRODUCTION, "tokenFile") + CONFIG;
    host.write(CONFIG_FILE, config);
    // Only one JVM can bind the debugger's port, so the reload must not use the proxy's options.
    host.write(
        "/etc/systemd/system/sluice-proxy.service.d/override.conf",
        GuidePage.findBlock(PRODUCTION, "[Service]")
            + "Environment=JAVA_OPTS=-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address=5005\n");
    host.run("systemctl daemon-reload; systemctl restart sluice-proxy");
    awaitSuccess("curl -f --cacert /etc/sluice/proxy-ca.pem https://proxy.example:9190/readyz");

    host.write(CONFIG_FILE, config.replace("9192", "9392"));
    host.run(RELOAD);

    assertListening(9392);
  }

  @Test
  void shouldUpgradeWithoutRefusingConnections() throws Exception {
    host.run("cp -r sluice-0.1.0 /opt/sluice-0.2.0");
    var clients = new JavaClients("localhost:9192");
    try (var producer = host.callInNetwork(() -> clients.producer(Map.of()));
        var probe = host.start("while : < /dev/tcp/127.0.0.1/9192; do sleep 0.1; done")) {
      JavaClients.produce(producer, TOPIC, 10);

      host.run(GuidePage.findBlock(UPGRADE, "systemd-run"));
      awaitSuccess("! systemctl is-active sluice-proxy");
      assertThat(unitProperty("Result")).isEqualTo("success");
      host.run("/opt/sluice/bin/sluice reload");
      JavaClients.produce(producer, TOPIC, 10);

      host.run(GuidePage.findBlock(UPGRADE, "set-environment"));
      awaitSuccess("! systemctl is-active sluice-upgrade");
      JavaClients.produce(producer, TOPIC, 10);

      assertThat(probe.exitsWithin(Duration.ZERO)).as(probe.output()).isFalse();
    }
    assertThat(host.run("ps -ww -o args " + unitProperty("MainPID")))
        .contains("/opt/sluice-0.2.0/", "--take-over");
    host.run(RELOAD);

    // After a crash, there is no process to take over from.
    host.run("systemctl kill --signal KILL sluice-proxy");
    await().atMost(TIMEOUT).until(() -> unitProperty("NRestarts").equals("1"));
    awaitReady();
  }

  private void awaitReady() {
    awaitSuccess("curl -f http://127.0.0.1:9190/readyz");
  }

  private void awaitSuccess(String script) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() -> host.run(script));
  }

  private void assertListening(int port) throws Exception {
    host.run(": < /dev/tcp/127.0.0.1/" + port);
  }

  private String unitProperty(String property) throws Exception {
    return host.run("systemctl show sluice-proxy --value -p " + property);
  }
}
