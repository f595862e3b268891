// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.docs;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.guide.MarkdownCodeBlock;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.AuditRunId;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.ExternalClientCredentials;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.report.ReportTable;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the guide that moves running clients onto the proxy and off it, with its configuration
 * and commands. The brokers have the proxy's listener from the start.
 */
@Tag("acceptance")
class AdoptionGuideIT {

  private static final String PAGE = "docs/proxy/adoption.md";
  private static final String HOST = "127.0.0.1";
  private static final String SCRAM = "SCRAM-SHA-512";
  private static final String SCRAM_MODULE = ScramLoginModule.class.getName() + " required";
  private static final List<Integer> BROKERS = List.of(1, 2, 3);
  private static final String CLIENTS = "java-idempotent,java-classic,confluent-kafka,kafka-python";

  @TempDir private Path dir;
  private final int managementPort = FreePorts.allocateRange(2 + BROKERS.size());
  private final int bootstrapPort = managementPort + 1;

  @Test
  void shouldMoveRunningClientsOntoProxyAndOffIt() throws Exception {
    Subprocess.assumeInstalled("ss");
    try (var cluster =
        SecuredCluster.start(dir, _ -> KafkaVersion.V4_4, AdoptionGuideIT::withProxyListener)) {
      var shell = createShell(cluster);
      var management = "management: { port: %d }\n".formatted(managementPort);
      var config = management + block("virtualClusters:");
      var bypassed = management + block("bypass:");
      try (var proxy = shell.startProxy(config);
          var audit = DeliveryAudits.start(auditConfig(cluster))) {
        proxy.awaitOutput("to=\"serving\"");
        assertThat(directConnections(cluster, shell)).isNotEmpty();
        assertThat(proxiedConnections(shell)).isEqualTo("0 connections.");
        audit.enterPhase(AuditPhase.EVENT);

        advertise(cluster, id -> HOST + ":" + (bootstrapPort + id));
        DeliveryAudits.awaitProgress(audit);
        await()
            .atMost(JavaClients.TIMEOUT)
            .untilAsserted(() -> assertThat(directConnections(cluster, shell)).isEmpty());
        assertThat(proxiedConnections(shell))
            .contains("apache-kafka-java", "rdkafka", " kafka-python ");

        Files.writeString(dir.resolve("sluice.yaml"), shell.applyReplacements(bypassed));
        assertThat(shell.run("sluice reload")).contains("broker 1 still advertises the proxy");

        advertise(cluster, id -> address(cluster, id, "CLIENT"));
        DeliveryAudits.awaitProgress(audit);
        assertThat(proxiedConnections(shell)).as("after the roll").contains("apache-kafka-java");
        var scramOnly = bypassed.replace("kafka-1:9093,kafka-2:9093", address(cluster, 1, "SCRAM"));
        Files.writeString(dir.resolve("sluice.yaml"), shell.applyReplacements(scramOnly));
        assertThat(shell.run("sluice reload")).contains("connected clients use [PLAIN]");
        Files.writeString(dir.resolve("sluice.yaml"), shell.applyReplacements(bypassed));
        shell.runSuccessfully("sluice reload");
        roll(cluster);
        DeliveryAudits.awaitProgress(audit);
        assertThat(proxiedConnections(shell)).isEqualTo("0 connections.");

        shell.runSuccessfully(block("sluice stop"));
        assertThat(proxy.awaitExit()).isZero();
        DeliveryAudits.awaitProgress(audit);
        awaitCommits(cluster.admin());
        assertDelivered(audit.finish());
      }
    }
  }

  private static LocalClusterConfig withProxyListener(LocalClusterConfig config) {
    var protocols = "listener.security.protocol.map";
    var accounts = config.properties().get("listener.name.client.plain.sasl.jaas.config");
    for (var listener : List.of("client", "sluice", "scram")) {
      var prefix = "listener.name." + listener;
      config =
          config
              .withProperty(
                  prefix + ".sasl.enabled.mechanisms",
                  listener.equals("scram") ? SCRAM : "PLAIN," + SCRAM)
              .withProperty(prefix + ".scram-sha-512.sasl.jaas.config", SCRAM_MODULE + ";");
    }
    return config
        .withListener("SLUICE", "SASL_SSL")
        .withListener("SCRAM", "SASL_SSL")
        .withProperty(
            protocols, config.properties().get(protocols) + ",SLUICE:SASL_SSL,SCRAM:SASL_SSL")
        .withProperty("listener.name.sluice.plain.sasl.jaas.config", requireNonNull(accounts));
  }

  /** Also writes the files that the guide's configuration names. */
  private GuideShell createShell(SecuredCluster cluster) throws Exception {
    var certificate = cluster.authority().issue("sluice", "ip:" + HOST);
    certificate.writeCertificateChain(dir.resolve("sluice.crt"));
    certificate.writePrivateKey(dir.resolve("sluice.key"));
    Files.copy(cluster.caCertificate(), dir.resolve("kafka-ca.pem"));
    var credential =
        new UserScramCredentialUpsertion(
            "discovery", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096), "secret");
    JavaClients.getResult(cluster.admin().alterUserScramCredentials(List.of(credential)).all());
    cluster.awaitMetadataPropagation();
    var discovery = cluster.clientConfig("discovery");
    discovery.put("sasl.mechanism", SCRAM);
    discovery.put("sasl.jaas.config", SCRAM_MODULE + " username=discovery password=secret;");
    Files.copy(cluster.writeProperties(discovery), dir.resolve("discovery.properties"));
    var shell =
        GuideShell.create(dir)
            .withManagementUrl("http://" + HOST + ":" + managementPort)
            .withReplacement("sluice.example.com:9192", HOST + ":" + bootstrapPort);
    for (int id : BROKERS) {
      shell =
          shell
              .withReplacement("kafka-" + id + ":9093", address(cluster, id, "CLIENT"))
              .withReplacement("kafka-" + id + ":9094", address(cluster, id, "SLUICE"));
    }
    return shell;
  }

  private AuditConfig auditConfig(SecuredCluster cluster) throws Exception {
    for (var type : List.of(ResourceType.TOPIC, ResourceType.GROUP)) {
      cluster.allow(
          "app",
          new ResourcePattern(type, AuditRunId.PREFIX, PatternType.PREFIXED),
          AclOperation.ALL);
    }
    var certificate = cluster.authority().issue("app", "ip:" + HOST);
    return DeliveryAudits.lightConfig(
            cluster.bootstrapServers(),
            cluster.kafka().bootstrapServers(),
            ClientSelection.parse(CLIENTS))
        .withLoad(new LoadProfile(4, 200))
        .withClientConfigs(cluster.clientConfig("app"))
        .withSecurity(
            new ExternalClientCredentials(
                cluster.caCertificate(),
                certificate.writeCertificateChain(dir.resolve("app.crt")),
                certificate.writePrivateKey(dir.resolve("app.key")),
                "PLAIN",
                "app",
                SecuredCluster.PASSWORD));
  }

  /** Rolls the brokers, so that their client listeners advertise the given addresses. */
  private static void advertise(SecuredCluster cluster, IntFunction<String> addresses)
      throws Exception {
    for (int id : BROKERS) {
      var node = cluster.kafka().node(id);
      var listeners =
          node.properties()
              .getProperty("listeners")
              .replaceFirst("CLIENT://[^,]+", "CLIENT://" + addresses.apply(id));
      node.updateProperties(Map.of("advertised.listeners", listeners));
    }
    roll(cluster);
  }

  private static void roll(SecuredCluster cluster) throws Exception {
    for (int id : BROKERS) {
      cluster.kafka().node(id).restart(JavaClients.TIMEOUT);
      cluster.kafka().awaitReady(LocalCluster.START_TIMEOUT);
      await("replicas in sync")
          .atMost(LocalCluster.START_TIMEOUT)
          .pollInterval(Duration.ofMillis(500))
          .until(() -> isInSync(cluster.admin()));
      JavaClients.getResult(
          cluster.admin().electLeaders(ElectionType.PREFERRED, null).partitions());
    }
  }

  private static boolean isInSync(Admin admin) throws Exception {
    var names =
        JavaClients.getResult(admin.listTopics(new ListTopicsOptions().listInternal(true)).names());
    return JavaClients.getResult(admin.describeTopics(names).allTopicNames()).values().stream()
        .flatMap(topic -> topic.partitions().stream())
        .allMatch(partition -> partition.isr().size() == partition.replicas().size());
  }

  /** A consumer that has lost its coordinator still fetches until its session expires. */
  private static void awaitCommits(Admin admin) throws Exception {
    var groups = JavaClients.getResult(admin.listGroups().all());
    assertThat(groups).as("one group for each library").hasSize(3);
    for (var group : groups) {
      long before = committed(admin, group.groupId());
      await("a commit of " + group.groupId())
          .atMost(JavaClients.TIMEOUT)
          .until(() -> committed(admin, group.groupId()) > before);
    }
  }

  private static long committed(Admin admin, String group) throws Exception {
    var offsets = admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata();
    return JavaClients.getResult(offsets).values().stream()
        .mapToLong(OffsetAndMetadata::offset)
        .sum();
  }

  /** A broker restart can make a client without idempotence repeat or reorder records. */
  private static void assertDelivered(AuditReport report) {
    var noLoss =
        new AuditThresholds(
            Map.of(AuditMetric.LOST, 0L, AuditMetric.CORRUPTED, 0L), Optional.empty(), 0);
    var verdict = noLoss.evaluate(report);
    System.out.println(String.join("\n", ReportTable.format(report, verdict)));
    assertThat(verdict.violations()).isEmpty();
    for (var client : report.clients()) {
      assertThat(client.total(AuditMetric.ACKNOWLEDGED))
          .as("acknowledged to %s", client.client())
          .isEqualTo(client.total(AuditMetric.SENT));
    }
  }

  private static List<String> directConnections(SecuredCluster cluster, GuideShell shell)
      throws Exception {
    var lines = new ArrayList<String>();
    for (int id : BROKERS) {
      var port = address(cluster, id, "CLIENT").substring(HOST.length());
      shell.withReplacement(":9093", port).run(block("ss -")).lines().forEach(lines::add);
    }
    return lines;
  }

  private static String proxiedConnections(GuideShell shell) throws Exception {
    return shell.run("sluice connections kafka").strip();
  }

  private static String address(SecuredCluster cluster, int id, String listener) {
    return cluster.kafka().node(id).brokerAddress(listener).orElseThrow();
  }

  private static String block(String content) {
    return GuidePage.blocks(PAGE).stream()
        .map(MarkdownCodeBlock::text)
        .filter(text -> text.contains(content))
        .findFirst()
        .orElseThrow();
  }
}
