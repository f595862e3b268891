package dev.sluice.integration.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.guide.MarkdownCodeBlock;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands and configurations of the TLS guide in order and connects clients to each
 * configuration.
 *
 * <p>The example host names resolve to loopback; only the ports are replaced.
 */
@Tag("acceptance")
@Tag("tls")
class TlsGuideIT {

  private static final String PAGE = "docs/proxy/tls.md";
  private static final String PASSWORD = "not-secret";
  private static final String KCAT_TLS = " -X security.protocol=ssl -X ssl.ca.location=ca.pem";

  /** A gateway has a bootstrap port and, by default, 64 node ports. */
  private static final int SNI_PORT_OFFSET = 65;

  private static final int MANAGEMENT_PORT_OFFSET = 66;
  private static final int PORTS = 67;

  private static final String MTLS_LISTENER = "ASKING";

  private static final String[] HOST_NAMES = {
    "proxy.example",
    "kafka-0",
    "kafka-1",
    "orders.kafka.example",
    "payments.kafka.example",
    "order.kafka.example",
    "broker-1.orders.kafka.example",
    "broker-1.payments.kafka.example"
  };

  /** An ApiVersions v0 frame, escaped for {@code printf}. */
  private static final String API_VERSIONS_REQUEST =
      "\\x00\\x00\\x00\\x0d\\x00\\x12\\x00\\x00\\x00\\x00\\x00\\x07\\x00\\x03abc";

  @TempDir private Path dir;
  private final int port = FreePorts.allocateRange(PORTS);
  private GuideShell shell;

  @BeforeEach
  void setUp() throws Exception {
    Subprocess.assumeInstalled("kcat", "openssl", "keytool");
    shell =
        GuideShell.create(dir)
            .withHosts(HOST_NAMES)
            .withManagementUrl("http://127.0.0.1:" + (port + MANAGEMENT_PORT_OFFSET))
            .withReplacement("proxy.example:9192", "proxy.example:" + port)
            .withReplacement("192.0.2.10", "127.0.0.1")
            .withReplacement("localhost:9192", "localhost:" + port)
            .withReplacement(":9443", ":" + (port + SNI_PORT_OFFSET))
            .withReplacement(":443", ":" + (port + SNI_PORT_OFFSET))
            .withReplacement(
                "proxy.example:9190", "proxy.example:" + (port + MANAGEMENT_PORT_OFFSET))
            .withReplacement(
                "bindAddress: 0.0.0.0",
                "bindAddress: 0.0.0.0\n  port: " + (port + MANAGEMENT_PORT_OFFSET));
  }

  @Test
  void shouldRunEveryCommandAndConfigInTlsGuide() throws Exception {
    var blocks = new ArrayList<>(GuidePage.blocks(PAGE));
    // DiscoveryCredentialsIT covers this example and its properties file on a SASL cluster.
    blocks.removeIf(
        block ->
            block.text().contains("propertiesFile")
                || block.text().contains("username=\"sluice\""));
    runCommands(blocks.removeFirst());
    issueCertificate("server", "DNS:kafka-0,DNS:kafka-1,DNS:localhost,IP:127.0.0.1");
    try (var kafka = LocalCluster.start(clusterConfig())) {
      shell =
          shell
              .withReplacement("kafka-0:9092", "kafka-0:" + portOf(kafka.bootstrapServers()))
              .withReplacement(
                  "kafka-0:9093", "kafka-0:" + portOf(kafka.bootstrapServers(MTLS_LISTENER)))
              .withReplacement(
                  "kafka-1:9093", "kafka-1:" + portOf(kafka.bootstrapServers(MTLS_LISTENER)));
      verifyBlocks(blocks);
    }
  }

  /** Runs the commands that follow a configuration while a proxy is serving that configuration. */
  private void verifyBlocks(List<MarkdownCodeBlock> blocks) throws Exception {
    issueCertificate("proxy", "DNS:proxy.example");
    issueCertificate("management", "DNS:proxy.example");
    issueCertificate("orders", "DNS:orders.kafka.example,DNS:*.orders.kafka.example");
    issueCertificate("payments", "DNS:payments.kafka.example,DNS:*.payments.kafka.example");
    var setupBlocks = new ArrayList<MarkdownCodeBlock>();
    int configCount = 0;
    for (int index = 0; index < blocks.size(); index++) {
      var block = blocks.get(index);
      if (!block.language().equals("yaml")) {
        setupBlocks.add(block);
        continue;
      }
      int end = index + 1;
      while (end < blocks.size() && !createsKeyFiles(blocks.get(end)) && !isYaml(blocks.get(end))) {
        end++;
      }
      for (var setupBlock : setupBlocks) {
        runCommands(setupBlock);
      }
      setupBlocks.clear();
      verifyConfig(block, blocks.subList(index + 1, end));
      index = end - 1;
      configCount++;
    }
    assertThat(setupBlocks).as("untested code blocks").isEmpty();
    assertThat(configCount).as("configurations").isEqualTo(6);
  }

  private static boolean isYaml(MarkdownCodeBlock block) {
    return block.language().equals("yaml");
  }

  /**
   * Returns whether the block creates files that the next configuration needs. Only {@code console}
   * blocks do; {@code sh} blocks run against the current proxy.
   */
  private static boolean createsKeyFiles(MarkdownCodeBlock block) {
    return block.joinContinuationLines().contains("$ openssl");
  }

  private void verifyConfig(MarkdownCodeBlock block, List<MarkdownCodeBlock> followingBlocks)
      throws Exception {
    var yaml = block.text();
    var management = "management: { port: " + (port + MANAGEMENT_PORT_OFFSET) + " }\n";
    try (var proxy = shell.startProxy(yaml.contains("management:") ? yaml : management + yaml)) {
      proxy.awaitAnyOutput("to=\"serving\"");
      proxy.awaitAnyOutput("Management API is listening");
      for (var following : followingBlocks) {
        if (following.language().equals("text")) {
          verifyJavaClientConfig(following);
        } else {
          runCommands(following);
        }
      }
      verifyClientAccess(block.text(), proxy);
    }
  }

  /** Checks the feature that the configuration demonstrates. */
  private void verifyClientAccess(String yaml, SluiceProcess proxy) throws Exception {
    if (yaml.contains("sniHostIdentifiesNode")) {
      for (var name : List.of("orders", "payments")) {
        assertProduceAndConsume(name + ".kafka.example:" + (port + SNI_PORT_OFFSET), KCAT_TLS);
      }
      assertRejected("order.kafka.example:" + (port + SNI_PORT_OFFSET), KCAT_TLS);
      proxy.awaitAnyOutput(
          "Rejected connection with unknown SNI host name 'order.kafka.example'. Known host names:");
    } else if (yaml.contains("clientAuth: REQUIRED }    #")) {
      assertProduceAndConsume(
          "proxy.example:" + port,
          KCAT_TLS + " -X ssl.certificate.location=client.crt -X ssl.key.location=client.key");
      assertRejected("proxy.example:" + port, KCAT_TLS);
    } else if (yaml.contains("certificateFile: tls.crt")) {
      assertThat(shell.run("openssl s_client -connect proxy.example:9192"))
          .as("certificate after the rotation")
          .contains(Files.readString(dir.resolve("new.crt")));
      assertProduceAndConsume("proxy.example:" + port, KCAT_TLS);
      assertRejected("proxy.example:" + port, "");
    } else if (yaml.contains("proxyProtocol")) {
      assertThat(
              countResponseBytes(
                  "PROXY TCP4 203.0.113.7 127.0.0.1 5000 9192\\r\\n" + API_VERSIONS_REQUEST))
          .as("with a header")
          .isGreaterThan(4);
      assertThat(countResponseBytes(API_VERSIONS_REQUEST)).as("without").isZero();
    } else {
      assertProduceAndConsume("localhost:" + port, "");
    }
  }

  private void assertProduceAndConsume(String bootstrapServers, String security) throws Exception {
    var topic = bootstrapServers.replace(':', '-') + "-" + security.length();
    var produced =
        shell.run("echo hello | kcat -P -b " + bootstrapServers + " -t " + topic + security);
    var consumed = shell.run("kcat -C -e -q -b " + bootstrapServers + " -t " + topic + security);
    assertThat(consumed)
        .as("through " + bootstrapServers + ", after: " + produced)
        .contains("hello\n");
  }

  private void assertRejected(String bootstrapServers, String security) throws Exception {
    assertThat(shell.run("echo hello | kcat -P -t rejected -b " + bootstrapServers + security))
        .contains("All broker connections are down");
  }

  /** Sends raw bytes and returns the number of bytes received, up to five. */
  private int countResponseBytes(String request) throws Exception {
    var command =
        "exec 3<>/dev/tcp/proxy.example/%d && printf '%s' >&3; head -c 5 <&3 | wc -c"
            .formatted(port, request);
    return Integer.parseInt(shell.run(command).strip());
  }

  /** Connects a Java client with the documented properties. */
  private void verifyJavaClientConfig(MarkdownCodeBlock block) throws Exception {
    var settings =
        Files.writeString(
            dir.resolve("client.properties"),
            block.text().replace("=ca.pem", "=" + dir.resolve("ca.pem")));
    var program =
        Subprocess.javaCommand(
            System.getProperty("java.class.path"),
            "org.apache.kafka.tools.ClusterTool",
            "cluster-id",
            "--bootstrap-server",
            "proxy.example:" + port,
            "--command-config",
            settings.toString());
    var result = Subprocess.run(shell.wrapCommand(program), "");
    assertThat(result.output()).contains("Cluster ID: ");
  }

  private void runCommands(MarkdownCodeBlock block) throws Exception {
    for (var example : GuidePage.parseExamples(block)) {
      shell.runAndVerify(PAGE, example);
    }
  }

  /** Uses the guide's CA to issue a certificate that the guide assumes the reader already has. */
  private void issueCertificate(String name, String subjectAltNames) throws Exception {
    var output =
        shell.run(
            """
            set -e
            openssl req -newkey rsa:2048 -nodes -subj /CN=%1$s -addext subjectAltName=%2$s -keyout %1$s.key -out %1$s.csr
            openssl x509 -req -in %1$s.csr -CA ca.pem -CAkey ca.key -CAcreateserial -copy_extensions copy -days 2 -out %1$s.crt
            openssl pkcs12 -export -in %1$s.crt -inkey %1$s.key -passout pass:%3$s -out %1$s.p12
            echo issued"""
                .formatted(name, subjectAltNames, PASSWORD));
    assertThat(output).endsWith("issued\n");
  }

  private LocalClusterConfig clusterConfig() throws IOException {
    var trust = dir.resolve("ca.pem").toString();
    var config = LocalClusterConfig.combined(1).withListener(MTLS_LISTENER, "SSL");
    var properties =
        Map.of(
            "ssl.keystore.location",
            dir.resolve("server.p12").toString(),
            "ssl.keystore.type",
            "PKCS12",
            "ssl.keystore.password",
            PASSWORD,
            "ssl.key.password",
            PASSWORD,
            "ssl.truststore.type",
            "PEM",
            "ssl.truststore.location",
            trust,
            "listener.name.asking.ssl.client.auth",
            "required");
    for (var property : properties.entrySet()) {
      config = config.withProperty(property.getKey(), property.getValue());
    }
    return config;
  }

  private static String portOf(String bootstrapServers) {
    return bootstrapServers.substring(bootstrapServers.lastIndexOf(':') + 1);
  }
}
