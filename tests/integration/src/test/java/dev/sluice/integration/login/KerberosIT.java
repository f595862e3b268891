// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.login;

import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static dev.sluice.integration.login.KerberosCluster.LONG_LIFETIME;
import static dev.sluice.integration.login.KerberosCluster.PROXY_HOST;
import static dev.sluice.integration.login.KerberosCluster.host;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.integration.fixture.SteadyWriter;
import dev.sluice.localcluster.CommandPlatformConfig;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Rolls and proxies a cluster that needs Kerberos, with MIT's KDC. */
@Tag("acceptance")
@Order(1)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class KerberosIT {

  private static final Duration SHORT_LIFETIME = Duration.ofSeconds(20);
  private static final Duration OUTAGE = Duration.ofMinutes(1);

  @AutoClose private TestKdc kdc;
  @AutoClose private KerberosCluster cluster;
  @AutoClose private SteadyWriter writer;
  @TempDir private Path directory;

  @BeforeAll
  void startCluster(@TempDir Path shared) throws Exception {
    kdc = new TestKdc(shared);
    kdc.addPrincipal("sluice", LONG_LIFETIME);
    kdc.addPrincipal("brief", SHORT_LIFETIME);
    // The JVM has one Kerberos configuration, and no other test uses it.
    System.setProperty("java.security.krb5.conf", kdc.krb5Conf().toString());
    cluster = new KerberosCluster(kdc, shared);
    var servers = cluster.kafka().bootstrapServers();
    try (var admin = new JavaClients(servers).admin()) {
      writer = new SteadyWriter(admin, servers, Map.of());
    }
  }

  @AfterEach
  void restore() throws Exception {
    kdc.start();
    cluster.kafka().nodes().forEach(node -> node.start());
    cluster.kafka().awaitReady(LocalCluster.START_TIMEOUT);
  }

  /** A node logs in to the KDC when it starts, so one that stopped now would stay down. */
  @Test
  void shouldOutlastKeytabsTicketAndOutageOfKdc() throws Exception {
    var before = cluster.harness().startCounts();
    var login = kdc.keytabLogin("brief");
    var canary = KerberosCluster.writeClientConfig(directory.resolve("canary.properties"), login);
    try (var isr = new MinIsrMonitor(cluster.kafka());
        var roll = startHeldRoll(login, "--canary=" + canary)) {
      awaitHold(roll);
      kdc.stop();
      release();
      roll.awaitOutput("cannot reach the KDC");
      await()
          .during(OUTAGE)
          .atMost(ROLL_TIMEOUT)
          .failFast(() -> countStarts(before) > 1 || roll.exitsWithin(Duration.ZERO))
          .until(() -> countStarts(before) == 1);
      writer.awaitProgress();
      kdc.start();

      assertFinishes(roll, before);
      assertThat(isr.underMinIsrPartitions()).isEmpty();
      assertThat(roll.output()).doesNotContain("Cannot connect", "cannot be renewed");
    }
  }

  @Test
  void shouldRenewCachedTicketOrElseWaitForKinit() throws Exception {
    var before = cluster.harness().startCounts();
    var cache = directory.resolve("cache");
    delayStarts(SHORT_LIFETIME); // Each restart outlasts a ticket.
    kdc.kinit("brief", cache, "-r", "7d");
    try (var roll = startHeldRoll(cacheLogin(cache))) {
      awaitHold(roll);
      assertThat(roll.output()).doesNotContain("Kerberos ticket");
      // The roll adopts this ticket, which is not renewable, before its next stop.
      kdc.kinit("brief", cache, "-l", SHORT_LIFETIME.toSeconds() + "s");
      release();
      roll.awaitOutput("Kerberos ticket of brief@SLUICE.TEST expired at");
      kdc.kinit("sluice", cache);

      assertFinishes(roll, before);
      assertThat(roll.output()).contains("Run kinit", "cannot be renewed, and ends at");
    } finally {
      delayStarts(Duration.ZERO);
    }
  }

  @Test
  void shouldSayWhyLoginFails() throws Exception {
    kdc.addPrincipal("former", LONG_LIFETIME);
    kdc.deletePrincipal("former");
    var keytab = kdc.keytabLogin("sluice");

    assertPlanFails(cacheLogin(directory.resolve("none")), "has no valid ticket", "Run kinit");
    assertPlanFails(kdc.keytabLogin("absent"), kdc.keytab("absent") + " does not exist");
    assertPlanFails(keytab.replace("\"sluice@", "\"other@"), "no key for other@SLUICE.TEST");
    assertPlanFails(kdc.keytabLogin("former"), "former@SLUICE.TEST", "Client not found");
    kdc.stop();
    assertPlanFails(keytab, "cannot reach the KDC", "Connection refused");
  }

  @Test
  void shouldTakeJaasFileFromJavaOptsOnly() throws Exception {
    var file = directory.resolve("jaas.conf");
    Files.writeString(file, "KafkaClient { " + kdc.keytabLogin("sluice") + " };");
    var option = "-Djava.security.auth.login.config=" + file;

    var ignored = new HashMap<>(cluster.environment());
    ignored.put("KAFKA_OPTS", option);
    try (var plan = start(ignored, "plan", "", RollTestHarness.PLAN_POLICY)) {
      assertThat(plan.awaitExit()).isOne();
      assertThat(plan.output()).contains("JAVA_OPTS", "KAFKA_OPTS").doesNotContain("password");
    }
    try (var plan = start(cluster.environment(option), "plan", "", RollTestHarness.PLAN_POLICY)) {
      assertThat(plan.awaitExit()).as(plan.output()).isZero();
      assertThat(plan.output()).contains(cluster.kafka().clusterId());
    }
  }

  @Test
  void shouldServeClientsThroughProxyWhileBrokerIsDown() throws Exception {
    int port = FreePorts.allocateRange(13);
    KerberosCluster.writeClientConfig(
        directory.resolve("proxy.properties"), kdc.keytabLogin("brief"));
    var config =
        """
        management: { port: %1$d }
        virtualClusters:
          - name: named
            targetCluster:
              bootstrapServers: "%2$s"
              discovery: { propertiesFile: proxy.properties }
            gateways:
              - name: local
                portIdentifiesNode:
                  bootstrapAddress: kafka-1.sluice.test:%4$d
                  advertisedBrokerAddressPattern: kafka-$(nodeId).sluice.test
                  %7$s
          - name: shared
            targetCluster: { bootstrapServers: "%3$s" }
            gateways:
              - name: local
                portIdentifiesNode:
                  bootstrapAddress: proxy.sluice.test:%5$d
                  %7$s
          - name: mapped
            targetCluster:
              bootstrapServers: "%2$s"
              logins: [ { anonymous: true, propertiesFile: proxy.properties } ]
            gateways:
              - name: local
                portIdentifiesNode:
                  bootstrapAddress: 127.0.0.1:%6$d
                  %7$s
        """
            .formatted(
                port,
                cluster.bootstrapServers(),
                cluster.kafka().bootstrapServers("SHARED"),
                port + 1,
                port + 5,
                port + 9,
                "bindAddress: 127.0.0.1\n          nodeIdRanges: [ { name: all, start: 1, end: 3 } ]");
    var file = Files.writeString(directory.resolve("proxy.yaml"), config);
    var kerberos = Map.<String, Object>copyOf(KerberosCluster.clientConfig(clientLogin()));
    var direct = new JavaClients(cluster.kafka().bootstrapServers());
    var topics = List.of(direct.createTopic(3, 3), direct.createTopic(3, 3));
    var mappedTopic = direct.createTopic(3, 3);
    cluster.kafka().node(1).stop();

    try (var proxy = SluiceProcess.start(cluster.environment(), "proxy", "-c", file.toString())) {
      proxy.awaitReady(port);
      var brokerPorts = new ArrayList<String>();
      for (int id = 1; id <= 3; id++) {
        brokerPorts.add(host(id) + ":" + (port + 1 + id));
      }
      assertRoundTrip(String.join(",", brokerPorts), topics.getFirst(), kerberos);
      assertRoundTrip(PROXY_HOST + ":" + (port + 5), topics.getLast(), kerberos);
      assertRoundTrip("127.0.0.1:" + (port + 9), mappedTopic, Map.of());

      // Another broker gets the ticket for broker 1. A client gives up if it learns of a rejection.
      assertThatThrownBy(() -> describeCluster(host(1) + ":" + (port + 1), kerberos, 3_000))
          .hasCauseInstanceOf(TimeoutException.class);
      assertThatThrownBy(() -> describeCluster(host(1) + ":" + (port + 3), kerberos, 60_000))
          .hasCauseInstanceOf(SaslAuthenticationException.class);
      proxy.awaitOutput("rejected the client's Kerberos ticket");
    }
  }

  private String clientLogin() {
    return kdc.keytabLogin("sluice").replace(";", " refreshKrb5Config=true;");
  }

  private static void describeCluster(String server, Map<String, Object> security, int timeoutMs)
      throws Exception {
    try (var admin = Admin.create(new JavaClients(server).config(security))) {
      admin.describeCluster(new DescribeClusterOptions().timeoutMs(timeoutMs)).clusterId().get();
    }
  }

  private static void assertRoundTrip(String servers, String topic, Map<String, Object> security)
      throws Exception {
    var clients = new JavaClients(servers);
    try (var producer = clients.producer(security);
        var consumer = clients.consumer(UUID.randomUUID().toString(), security)) {
      JavaClients.produce(producer, topic, 30);
      consumer.subscribe(List.of(topic));
      assertThat(JavaClients.consume(consumer, 30)).hasSize(30);
    }
  }

  private static String cacheLogin(Path cache) {
    return TestKdc.login("useTicketCache=true ticketCache=\"" + cache + "\"");
  }

  private void assertPlanFails(String login, String... expected) throws Exception {
    try (var plan = start(cluster.environment(), "plan", login, RollTestHarness.PLAN_POLICY)) {
      assertThat(plan.awaitExit()).as(plan.output()).isOne();
      assertThat(plan.output())
          .contains("Sluice's login for the brokers")
          .contains(expected)
          .doesNotContain("Krb5LoginModule");
    }
  }

  /** Starts a roll of two nodes, which waits in the first node's hook until {@link #release}. */
  private SluiceProcess startHeldRoll(String login, String... options) throws IOException {
    var arguments = new ArrayList<>(List.of("--reason=test", "--node=1,2"));
    arguments.addAll(List.of(options));
    return start(
        cluster.environment(),
        "run",
        login,
        RollTestHarness.POLICY,
        arguments.toArray(String[]::new));
  }

  private void awaitHold(SluiceProcess roll) {
    await()
        .atMost(ROLL_TIMEOUT)
        .failFast(() -> assertThat(roll.exitsWithin(Duration.ZERO)).as(roll.output()).isFalse())
        .until(() -> Files.exists(directory.resolve("held")));
  }

  private void release() throws IOException {
    Files.createFile(directory.resolve("released"));
  }

  private SluiceProcess start(
      Map<String, String> environment,
      String command,
      String login,
      String policy,
      String... options)
      throws IOException {
    var properties =
        KerberosCluster.writeClientConfig(directory.resolve("client.properties"), login);
    var hook =
        "    hooks: { afterReady: { command: [sh, -c, 'cd %s; touch held; until [ -e released ]; do sleep 0.1; done'] } }\n"
            .formatted(directory);
    var config =
        CommandPlatformConfig.yaml(cluster.kafka(), directory).replace("nodes:", hook + "nodes:")
            + "kafka: { bootstrapServers: '%s', bootstrapControllers: '%s', propertiesFile: '%s' }\n"
                .formatted(
                    cluster.bootstrapServers(),
                    cluster.kafka().controllerBootstrapServers(),
                    properties)
            + "stateDir: state\n"
            + policy;
    var file = Files.writeString(directory.resolve("roll.yaml"), config);
    var arguments = new ArrayList<>(List.of("roll", command, "-c", file.toString()));
    arguments.addAll(List.of(options));
    return SluiceProcess.start(environment, arguments.toArray(String[]::new));
  }

  private void assertFinishes(SluiceProcess roll, Map<Integer, Integer> before) throws Exception {
    assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
    assertThat(cluster.harness().startsSince(before)).isEqualTo(Map.of(1, 1, 2, 1));
    assertThat(roll.output()).doesNotContain("log recovery");
    writer.awaitProgress();
  }

  private int countStarts(Map<Integer, Integer> before) {
    return cluster.harness().startsSince(before).values().stream().mapToInt(n -> n).sum();
  }

  private void delayStarts(Duration delay) throws IOException {
    for (var node : cluster.kafka().nodes()) {
      node.delayStarts(delay);
    }
  }
}
