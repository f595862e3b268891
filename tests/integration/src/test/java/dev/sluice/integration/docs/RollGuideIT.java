package dev.sluice.integration.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import dev.sluice.app.guide.MarkdownCodeBlock;
import dev.sluice.integration.docs.GuidePage.CommandExample;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.LoopbackSshServer;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the roller's guides over SSH on a SASL_SSL cluster, with the documented client properties
 * and ACLs.
 */
@Tag("acceptance")
class RollGuideIT {

  private static final String GETTING_STARTED = "docs/roller/getting-started.md";
  private static final String SECURED_CLUSTERS = "docs/roller/secured-clusters.md";
  private static final String CONFIG_CHANGES = "docs/roller/config-changes.md";
  private static final String SCRIPTS = "docs/roller/scripts.md";

  private static final String LISTENER = "CLIENT";
  private static final String PASSWORD = "change-me";
  private static final String DOCUMENTED_BROKER = "kafka-1:9092";
  private static final String DOCUMENTED_CLUSTER_ID = "MkU3OEVBNTcwNTJENDM2Qk";
  private static final Map<Integer, Integer> NO_RESTARTS = Map.of();

  @TempDir private Path dir;

  @Test
  void shouldRunEveryDocumentedRollCommand() throws Exception {
    try (var sshd = LoopbackSshServer.start(dir);
        var harness = RollTestHarness.start(securedClusterConfig(), dir)) {
      sshd.manage(harness.kafka());
      createDocumentedUser(harness.kafka());
      var guide = new Guide(harness, createShell(harness.kafka(), sshd), new HashMap<>());

      assertAll(
          () -> verifyGettingStarted(guide),
          () -> guide.runNext(SECURED_CLUSTERS, "Next: restart", NO_RESTARTS),
          () -> guide.dryRunNext("docs/roller/maintenance.md"),
          () -> guide.dryRunNext("docs/roller/upgrades.md"),
          () -> verifyConfigChanges(guide),
          () -> guide.runNext(SCRIPTS, "done", Map.of(3, 1)),
          () -> guide.runNext(SCRIPTS, "can be stopped", NO_RESTARTS),
          () -> assertThat(guide.remaining().values()).allMatch(Queue::isEmpty));
    }
  }

  private static void verifyGettingStarted(Guide guide) {
    assertAll(
        () -> guide.runNext(GETTING_STARTED, "Next: restart", NO_RESTARTS),
        () -> guide.runNext(GETTING_STARTED, "done", Map.of(1, 1, 2, 1, 3, 1)),
        () -> guide.runNext(GETTING_STARTED, "roll requested: OS patch", NO_RESTARTS));
  }

  private void verifyConfigChanges(Guide guide) throws Exception {
    var config = guide.shell().applyReplacements(findBlock(CONFIG_CHANGES, "kafka:").text());
    // Kafka does not report these values, so a new copy of the files would restart the nodes.
    var ignored = "  ignored: [listener.name.client., ssl.keystore.password, super.users]\n";
    Files.writeString(dir.resolve("roll.yaml"), config + ignored + RollTestHarness.PLAN_POLICY);
    Files.createDirectory(dir.resolve("desired"));
    for (var node : guide.harness().kafka().nodes()) {
      Files.copy(node.propertiesFile(), desiredFile(node.id()));
    }
    Files.writeString(desiredFile(1), "\nnum.io.threads=8\n", StandardOpenOption.APPEND);

    guide.runNext(CONFIG_CHANGES, "Next: update dynamic configs", NO_RESTARTS);
    guide.runNext(CONFIG_CHANGES, "set num.io.threads", NO_RESTARTS);
  }

  private Path desiredFile(int nodeId) {
    return dir.resolve("desired/server-" + nodeId + ".properties");
  }

  /** The nodes and the test use plaintext listeners, whose principal is a super user. */
  private LocalClusterConfig securedClusterConfig() throws Exception {
    var authority = TestCertificateAuthority.create("roll-guide");
    authority.root().writeCertificateChain(dir.resolve("ca.pem"));
    var keyStore =
        authority
            .issue("broker", "ip:127.0.0.1")
            .writeKeyStore(dir.resolve("broker.p12"), "PKCS12", PASSWORD);
    return LocalClusterConfig.combined(3)
        .withListener(LISTENER, "SASL_SSL")
        .withProperty("ssl.keystore.location", keyStore.toString())
        .withProperty("ssl.keystore.password", PASSWORD)
        .withProperty("listener.name.client.sasl.enabled.mechanisms", "SCRAM-SHA-512")
        .withProperty(
            "listener.name.client.scram-sha-512.sasl.jaas.config",
            "org.apache.kafka.common.security.scram.ScramLoginModule required;")
        .withProperty(
            "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
        .withProperty("super.users", "User:ANONYMOUS");
  }

  private static void createDocumentedUser(LocalCluster kafka) throws Exception {
    var clients = new JavaClients(kafka.bootstrapServers());
    try (var admin = clients.admin()) {
      var credential = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);
      var user = new UserScramCredentialUpsertion("sluice", credential, PASSWORD);
      JavaClients.getResult(admin.alterUserScramCredentials(List.of(user)).all());
    }
    var commands = findBlock(SECURED_CLUSTERS, "kafka-acls.sh").joinContinuationLines();
    for (var command : commands.lines().toList()) {
      var arguments =
          command
              .replaceAll("kafka-acls.sh |--command-config admin.properties |'", "")
              .replace(DOCUMENTED_BROKER, kafka.bootstrapServers())
              .split(" +", -1);
      var result = Subprocess.runKafkaTool("org.apache.kafka.tools.AclCommand", "", arguments);
      assertThat(result.exitStatus()).as(result.output()).isZero();
    }
    // This waits for all brokers, which apply metadata in order.
    clients.createTopic("payments", 3, 3);
  }

  private GuideShell createShell(LocalCluster kafka, LoopbackSshServer sshd) throws IOException {
    Files.writeString(
        dir.resolve("client.properties"), findBlock(GETTING_STARTED, "security.protocol=").text());
    Files.writeString(dir.resolve("controller.properties"), "security.protocol=PLAINTEXT");
    Files.writeString(dir.resolve("policy.yaml"), RollTestHarness.PLAN_POLICY);
    return GuideShell.create(dir)
        .withEnv("XDG_STATE_HOME", dir.resolve("xdg-state").toString())
        .withReplacement(DOCUMENTED_BROKER, kafka.bootstrapServers(LISTENER))
        .withReplacement("kafka-1:9093", kafka.controllerBootstrapServers())
        .withReplacement(DOCUMENTED_CLUSTER_ID, kafka.clusterId())
        .withReplacement("systemd unit kafka", "systemd unit kafka@{id}")
        .withReplacement(
            "--command-config client.properties",
            "--command-config client.properties -c policy.yaml")
        .withReplacement(
            "--systemd-unit kafka", "--systemd-unit kafka@{id} " + sshd.sluiceOptions())
        .withReplacement(
            "{host} sudo systemctl restart kafka",
            "-o %s {host} systemctl restart kafka@{id}"
                .formatted(String.join(" -o ", sshd.clientOptions())));
  }

  private static MarkdownCodeBlock findBlock(String page, String prefix) {
    return GuidePage.blocks(page).stream()
        .filter(block -> block.text().startsWith(prefix))
        .findFirst()
        .orElseThrow();
  }

  /**
   * Runs the commands of each page in order.
   *
   * @param remaining the commands that have not run yet, by page
   */
  private record Guide(
      RollTestHarness harness, GuideShell shell, Map<String, Queue<CommandExample>> remaining) {

    /** Runs the page's next command, and checks its output and the restarts by node ID. */
    void runNext(String page, String expectedText, Map<Integer, Integer> restarts)
        throws Exception {
      var example = next(page);
      var before = harness.startCounts();
      var output = shell.runSuccessfully(example.command()).replaceFirst("exit status 0\n\\z", "");

      verifyOutput(page, example, withDocumentedHosts(output));
      assertThat(output).as(example.command()).contains(expectedText);
      assertThat(harness.startsSince(before)).as(output).isEqualTo(restarts);
    }

    /** Only plans the page's roll, which differs from the first one in nothing but an option. */
    void dryRunNext(String page) throws Exception {
      var command = next(page).command();
      assertThat(shell.runSuccessfully(command + " --dry-run")).contains("Next: restart");
    }

    private CommandExample next(String page) {
      return remaining
          .computeIfAbsent(page, _ -> new ArrayDeque<>(GuidePage.read(page).examples()))
          .remove();
    }

    private void verifyOutput(String page, CommandExample example, String output)
        throws IOException {
      if (Boolean.getBoolean("generate")) {
        shell.verifyOutput(page, example, output);
      } else {
        var expected = example.expectedOutput().stream().map(Guide::maskTiming).toList();
        shell.verifyOutput(
            page, new CommandExample(example.command(), expected), maskTiming(output));
      }
    }

    /** All nodes run on loopback, so the node table needs the hosts of the documentation. */
    private static String withDocumentedHosts(String output) {
      return output.replaceAll("(?m)^(\\d)( +\\S+ +)127\\.0\\.0\\.1", "$1$2kafka-$1  ");
    }

    /** The units of a duration vary, and an election can move the active controller. */
    private static String maskTiming(String text) {
      return text.replaceAll("\\b(\\d+(ms|m|s))+\\b", "0s").replace("(active controller)", "");
    }
  }
}
