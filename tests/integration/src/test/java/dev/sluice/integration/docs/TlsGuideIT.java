// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.guide.MarkdownCodeBlock;
import dev.sluice.integration.docs.GuidePage.CommandExample;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the guides that secure, expose and upgrade the proxy, and connects clients to each of
 * their configurations.
 *
 * <p>The example host names resolve to loopback, and the ports are replaced. The commands that need
 * systemd run in {@code ProxyUnitIT}.
 */
@Tag("acceptance")
@Tag("tls")
class TlsGuideIT {

  private static final String PASSWORD = "not-secret";
  private static final String TOPIC = "orders";
  private static final String SASL_LISTENER = "SCRAM";
  private static final String MTLS_LISTENER = "MUTUAL";
  private static final String KCAT_TLS =
      " -X security.protocol=ssl -X ssl.ca.location=proxy-ca.pem";

  /** A gateway has a bootstrap port and, by default, 64 node ports. */
  private static final int MANAGEMENT_PORT_OFFSET = 65;

  private static final String[] HOST_NAMES = {
    "kafka-1",
    "kafka-2",
    "proxy.example",
    "node.example",
    "orders.example",
    "orders.kafka.example",
    "payments.kafka.example",
    "unknown.kafka.example",
    "broker-1.orders.kafka.example",
    "broker-1.payments.kafka.example"
  };

  /** An ApiVersions v0 frame, escaped for {@code printf}. */
  private static final String API_VERSIONS_REQUEST =
      "\\x00\\x00\\x00\\x0d\\x00\\x12\\x00\\x00\\x00\\x00\\x00\\x07\\x00\\x03abc";

  private static final TestCertificateAuthority KAFKA_CA = TestCertificateAuthority.create("kafka");

  private static LocalCluster kafka;

  @TempDir private Path dir;
  private final int port = FreePorts.allocateRange(MANAGEMENT_PORT_OFFSET + 1);
  private final int managementPort = port + MANAGEMENT_PORT_OFFSET;
  private GuideShell shell;

  @BeforeAll
  static void startKafka(@TempDir Path keys) throws Exception {
    Subprocess.assumeInstalled("kcat", "openssl", "curl");
    var keyStore =
        KAFKA_CA
            .issue("broker", "dns:kafka-1", "dns:kafka-2", "dns:localhost", "ip:127.0.0.1")
            .writeKeyStore(keys.resolve("broker.p12"), "PKCS12", PASSWORD);
    var trustStore = KAFKA_CA.root().writeCertificateChain(keys.resolve("ca.pem"));
    kafka =
        LocalCluster.start(
            LocalClusterConfig.combined(1)
                .withListener(SASL_LISTENER, "SASL_SSL")
                .withListener(MTLS_LISTENER, "SSL")
                .withProperty("ssl.keystore.location", keyStore.toString())
                .withProperty("ssl.keystore.password", PASSWORD)
                .withProperty("ssl.truststore.type", "PEM")
                .withProperty("ssl.truststore.location", trustStore.toString())
                .withProperty("listener.name.mutual.ssl.client.auth", "required")
                .withProperty("listener.name.scram.sasl.enabled.mechanisms", "SCRAM-SHA-512")
                .withProperty(
                    "listener.name.scram.scram-sha-512.sasl.jaas.config",
                    "org.apache.kafka.common.security.scram.ScramLoginModule required;"));
    try (var admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
      JavaClients.getResult(admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1))).all());
      JavaClients.getResult(
          admin.alterUserScramCredentials(List.of(user("alice"), user("sluice"))).all());
    }
  }

  private static UserScramCredentialAlteration user(String name) {
    return new UserScramCredentialUpsertion(
        name, new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096), name + "-secret");
  }

  @AfterAll
  static void stopKafka() {
    if (kafka != null) {
      kafka.close();
    }
  }

  @BeforeEach
  void setUp() throws Exception {
    shell =
        GuideShell.create(dir)
            .withHosts(HOST_NAMES)
            .withManagementUrl("http://127.0.0.1:" + managementPort)
            .withReplacement(":9190", ":" + managementPort)
            .withReplacement(":9192", ":" + port)
            .withReplacement(":9092", portSuffix(kafka.bootstrapServers()))
            .withReplacement(":9093", portSuffix(kafka.bootstrapServers(SASL_LISTENER)))
            .withReplacement(":9094", portSuffix(kafka.bootstrapServers(MTLS_LISTENER)));
    KAFKA_CA.root().writeCertificateChain(dir.resolve("kafka-ca.pem"));
    installKafkaTopics();
  }

  @Test
  void shouldProxySaslClusterThenAddTlsRotateCertificateAndUpgrade() throws Exception {
    var sasl = new Page("sasl.md");
    var credentials = sasl.next("text").text();
    write("discovery.properties", credentials.replace("sluice-secret", "wrong"));
    var config = sasl.next("yaml").text();
    assertThat(sasl.nextCommand("sh").command()).isEqualTo("sluice proxy -c sluice.yaml");
    try (var proxy = shell.startProxy(withManagementPort(config))) {
      proxy.awaitOutput("Management API is listening");
      awaitOutput("sluice status", "cannot discover the brokers");
      write("discovery.properties", credentials);
      awaitHealthy();
      sasl.runNext("console");
      write("app.properties", sasl.next("text").text());
      sasl.runNext("console");
      sasl.assertFinished();

      var tls = new Page("tls.md");
      var issueCommand = createTestCertificate(tls);
      replaceGateways(tls.next("yaml"));
      tls.runNext("sh");
      write("app.properties", tls.next("text").text());
      var listTopics = tls.nextCommand("console");
      shell.runAndVerify(tls.name, listTopics);

      shell.runSuccessfully(issueCommand.replace(" tls.", " new."));
      tls.runNext("sh");
      tls.runNext("console");
      assertThat(shell.run("openssl s_client -connect proxy.example:9192"))
          .as("certificate after the rotation")
          .contains(Files.readString(dir.resolve("new.crt")));

      try (var _ = upgrade()) {
        assertThat(proxy.awaitExit()).as(proxy.output()).isZero();
        assertThat(shell.runSuccessfully(listTopics.command())).contains(TOPIC);
      }
    }
  }

  /** Returns the new process once it has taken over. */
  private AutoCloseable upgrade() throws Exception {
    Files.createSymbolicLink(dir.resolve("sluice-0.2.0"), SluiceProcess.home());
    shell.runSuccessfully("tar -czf sluice-0.2.0.tar.gz sluice-0.2.0 && rm sluice-0.2.0");
    var upgrade = new Page("upgrade.md");
    upgrade.runNext("console");
    var takeOver = upgrade.nextCommand("console");
    var log = dir.resolve("take-over.log");
    var process = shell.start("exec " + takeOver.command(), log);
    AutoCloseable stop = () -> process.destroyForcibly().waitFor();
    try {
      await()
          .atMost(JavaClients.TIMEOUT)
          .until(() -> !process.isAlive() || Files.readString(log).contains("Took over"));
      assertThat(log).content().contains("Took over");
      var lines = Files.readAllLines(log).stream().filter(line -> line.contains(" over from "));
      shell.verifyOutput(upgrade.name, takeOver, lines.collect(Collectors.joining("\n")));
      return stop;
    } catch (Throwable t) {
      stop.close();
      throw t;
    }
  }

  /** Starts from the file of the introductory guide, whose gateway is bound to loopback. */
  @Test
  void shouldAddTlsToPrintedConfigThenRequireClientCertificates() throws Exception {
    shell.runSuccessfully(
        "sluice proxy --bootstrap-server kafka-1:9092 --listen localhost:9192 --management-port %d --print-config > printed.yaml"
            .formatted(managementPort));
    try (var _ = shell.startProxy(Files.readString(dir.resolve("printed.yaml")))) {
      awaitHealthy();
      var tls = new Page("tls.md");
      createTestCertificate(tls);
      replaceGateways(tls.next("yaml"));
      tls.runNext("sh");
      assertProduceAndConsume("proxy.example:9192", KCAT_TLS);
      assertRejected("proxy.example:9192", "");

      var page = new Page("client-certificates.md");
      replaceGateways(page.next("yaml"));
      shell.runSuccessfully("sluice reload");
      page.runNext("sh");
      write("app.properties", page.next("text").text());
      page.runNext("console");
      page.assertFinished();
      assertRejected("proxy.example:9192", KCAT_TLS);
    }
  }

  @Test
  void shouldConnectToBrokersWithClientCertificate() throws Exception {
    var certificate = KAFKA_CA.issue("proxy");
    certificate.writeCertificateChain(dir.resolve("kafka-client.crt"));
    certificate.writePrivateKey(dir.resolve("kafka-client.key"));
    try (var _ = startProxy(new Page("tls.md").configs().getLast())) {
      assertProduceAndConsume("localhost:9192", "");
    }
  }

  @Test
  void shouldRouteBySni() throws Exception {
    var issueCommand = createTestCertificate(new Page("tls.md"));
    for (var name : List.of("orders", "payments")) {
      shell.runSuccessfully(
          issueCommand
              .replace(" tls.", " " + name + ".")
              .replace(
                  "proxy.example", "%1$s.kafka.example,DNS:*.%1$s.kafka.example".formatted(name)));
    }
    var page = new Page("sni.md");
    try (var proxy = startProxy(page.next("yaml").text())) {
      page.runNext("console");
      page.assertFinished();
      assertProduceAndConsume("payments.kafka.example:9192", KCAT_TLS);
      assertRejected("unknown.kafka.example:9192", KCAT_TLS);
      proxy.awaitOutput("unknown SNI host name 'unknown.kafka.example'. Known host names:");
    }
  }

  @Test
  void shouldServeFixedAndPublishedPorts() throws Exception {
    shell = shell.withReplacement(":31330", ":" + port);
    var configs = new Page("ports.md").configs();
    assertThat(configs).hasSize(2);
    for (var config : configs) {
      try (var _ = startProxy(config)) {
        assertProduceAndConsume("localhost:9192", "");
      }
    }
  }

  @Test
  void shouldRequireProxyProtocolBehindLoadBalancer() throws Exception {
    shell = shell.withReplacement("192.0.2.10", "127.0.0.1");
    write("token", PASSWORD);
    try (var _ = startProxy(new Page("high-availability.md").next("yaml").text())) {
      shell.runSuccessfully("curl -f localhost:9190/readyz/orders");
      var header = "PROXY TCP4 203.0.113.7 127.0.0.1 5000 9192\\r\\n";
      assertThat(countResponseBytes(header + API_VERSIONS_REQUEST)).isPositive();
      assertThat(countResponseBytes(API_VERSIONS_REQUEST)).isZero();
    }
  }

  @Test
  void shouldSecureManagementApi() throws Exception {
    var tls = new Page("tls.md");
    createTestCertificate(tls);
    var page = new Page("production.md");
    assertThat(page.next("sh").text()).contains("systemctl");
    page.runNext("sh");
    var config = page.next("yaml").text() + tls.next("yaml").text();
    try (var proxy = shell.startProxy(withManagementPort(config))) {
      proxy.awaitOutput("Management API is listening");
      page.runNext("sh");
      assertThat(page.next("text").text()).contains("[Service]");
      page.assertFinished();
      assertThat(shell.run("curl -f --cacert proxy-ca.pem https://proxy.example:9190/metrics"))
          .contains("error: 401");
    }
  }

  /** Runs the first block of the TLS guide, and returns its command that issues a certificate. */
  private String createTestCertificate(Page tls) throws Exception {
    return tls.runNext("sh").getLast().command();
  }

  private SluiceProcess startProxy(String config) throws Exception {
    var proxy = shell.startProxy(withManagementPort(config));
    try {
      awaitOutput("curl -si localhost:9190/readyz", "200 OK");
      return proxy;
    } catch (RuntimeException e) {
      try (proxy) {
        throw new AssertionError(proxy.output(), e);
      }
    }
  }

  private String withManagementPort(String config) {
    var section = "management:\n";
    return (config.contains(section) ? config : section + config)
        .replace(section, section + "  port: " + managementPort + "\n");
  }

  /** Replaces the last section of the running proxy's file. */
  private void replaceGateways(MarkdownCodeBlock example) throws IOException {
    var section = "    gateways:";
    var running = Files.readString(dir.resolve("sluice.yaml"));
    write(
        "sluice.yaml",
        running.substring(0, running.indexOf(section))
            + shell.applyReplacements(example.text().substring(example.text().indexOf(section))));
  }

  private void awaitHealthy() {
    awaitOutput("curl -si localhost:9190/readyz", "200 OK");
    awaitOutput("curl -s localhost:9190/api/v1/virtual-clusters/kafka", "\"healthy\"");
  }

  private void awaitOutput(String command, String expected) {
    await()
        .atMost(JavaClients.TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() -> assertThat(shell.run(command)).contains(expected));
  }

  private void assertProduceAndConsume(String bootstrapServers, String security) throws Exception {
    var options = " -b " + bootstrapServers + " -t " + TOPIC + security;
    var record = "record-" + UUID.randomUUID();
    shell.runSuccessfully("echo " + record + " | kcat -P" + options);
    assertThat(shell.run("kcat -C -e -q" + options)).contains(record);
  }

  private void assertRejected(String bootstrapServers, String security) throws Exception {
    assertThat(shell.run("echo hello | kcat -P -t rejected -b " + bootstrapServers + security))
        .contains("All broker connections are down");
  }

  /** Sends raw bytes and returns the number of bytes received, up to five. */
  private int countResponseBytes(String request) throws Exception {
    var command =
        "exec 3<>/dev/tcp/orders.example/%d && printf '%s' >&3; head -c 5 <&3 2>/dev/null | wc -c"
            .formatted(port, request);
    return Integer.parseInt(shell.run(command).strip());
  }

  /** Puts Kafka's tool on the shell's path. */
  private void installKafkaTopics() throws IOException {
    var command =
        new ArrayList<>(
            Subprocess.javaCommand(
                System.getProperty("java.class.path"), "org.apache.kafka.tools.TopicCommand"));
    // Logback would report the duplicate configurations on the test class path.
    command.add(1, "-Dlogback.statusListenerClass=ch.qos.logback.core.status.NopStatusListener");
    var script =
        write("kafka-topics.sh", "#!/bin/sh\nexec '" + String.join("' '", command) + "' \"$@\"\n");
    Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
  }

  private Path write(String name, String text) throws IOException {
    return Files.writeString(dir.resolve(name), text);
  }

  private static String portSuffix(String bootstrapServers) {
    return bootstrapServers.substring(bootstrapServers.lastIndexOf(':'));
  }

  /** The code blocks of a guide that the test has not reached yet. */
  private final class Page {

    private final String name;
    private final Queue<MarkdownCodeBlock> blocks;

    Page(String fileName) {
      name = "docs/proxy/" + fileName;
      blocks = new ArrayDeque<>(GuidePage.blocks(name));
    }

    MarkdownCodeBlock next(String language) {
      var block = blocks.remove();
      assertThat(block.language()).as("language of %s", block).isEqualTo(language);
      return block;
    }

    CommandExample nextCommand(String language) {
      var examples = GuidePage.parseExamples(next(language));
      assertThat(examples).hasSize(1);
      return examples.getFirst();
    }

    /** Runs the commands of the next block, and returns them. */
    List<CommandExample> runNext(String language) throws Exception {
      var examples = GuidePage.parseExamples(next(language));
      for (var example : examples) {
        shell.runAndVerify(name, example);
      }
      return examples;
    }

    List<String> configs() {
      return blocks.stream()
          .filter(block -> block.language().equals("yaml"))
          .map(MarkdownCodeBlock::text)
          .toList();
    }

    void assertFinished() {
      assertThat(blocks).as("untested code blocks").isEmpty();
    }
  }
}
