// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.hosts;

import static dev.sluice.integration.hosts.HostCluster.GETTING_STARTED;
import static dev.sluice.integration.hosts.HostCluster.KAFKA_OPTIONS;
import static dev.sluice.integration.hosts.HostCluster.SECURED_CLUSTERS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.docs.GuidePage;
import dev.sluice.integration.docs.GuidePage.CommandExample;
import dev.sluice.integration.docs.GuideShell;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RollTestHarness;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Follows the roller's guides on one cluster, with only the documented sudo rights and ACLs. */
@OnHosts
@Order(3)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RollGuideIT {

  private static final String CONFIG_CHANGES = "docs/roller/config-changes.md";
  private static final String SCRIPTS = "docs/roller/scripts.md";

  private static final List<HostNode> NODES =
      List.of(
          HostNode.combined(1, UnitKind.SIMPLE),
          HostNode.combined(2, UnitKind.RESTART_ALWAYS),
          HostNode.combined(3, UnitKind.FAILS_ON_STOP));
  private static final Map<Integer, Integer> NO_RESTARTS = Map.of();
  private static final Map<Integer, Integer> ALL_RESTARTED = Map.of(1, 1, 2, 1, 3, 1);

  /** The commands that have not run yet, for each page that the current test has begun. */
  private final Map<String, Queue<CommandExample>> remaining = new HashMap<>();

  private HostCluster cluster;
  private HostShell operator;
  private GuideShell outputChecker;
  private Map<Integer, Integer> initialStarts = Map.of();

  @BeforeAll
  void startCluster(@TempDir Path dir) throws Exception {
    cluster = HostCluster.start(KafkaVersion.V4_4, NODES);
    operator = cluster.operator();
    outputChecker = GuideShell.create(dir);
  }

  @BeforeEach
  void forgetEarlierRolls() throws Exception {
    remaining.clear();
    cluster.forgetRolls();
    initialStarts = cluster.startCounts();
  }

  @AfterEach
  void assertPagesFinished() {
    assertThat(remaining.values()).allMatch(Queue::isEmpty);
  }

  @AfterAll
  void stopCluster() throws IOException {
    cluster.close();
  }

  @Test
  void shouldPlanAndRoll() throws Exception {
    runNext(GETTING_STARTED, "3. restart ", NO_RESTARTS);
    runNext(GETTING_STARTED, "Next: restart", NO_RESTARTS);
    runNext(GETTING_STARTED, "done", ALL_RESTARTED);
    runNext(GETTING_STARTED, "roll requested: OS patch", NO_RESTARTS);

    operator.write("controller.properties", "security.protocol=PLAINTEXT");
    runNext(SECURED_CLUSTERS, "Next: restart", NO_RESTARTS);

    dryRunNext("docs/roller/upgrades.md");
  }

  @Test
  void shouldRebootHostOfCombinedNodeWithOwnCommand() throws Exception {
    int boots = cluster.host(3).bootCount();
    operator.write(
        "own.yaml",
        "platform: { command: { reboot: [ssh, '{host}', sudo, -n, systemctl, reboot] } }\n"
            + RollTestHarness.POLICY);

    String output =
        operator.run(
            "sluice roll run"
                + KAFKA_OPTIONS
                + " -c own.yaml --ssh --systemd-unit kafka --reason patch --reboot --node 3");

    assertThat(output)
        .contains("host kafka-3 has rebooted", "OK in")
        .doesNotContain("Not verified");
    assertThat(cluster.host(3).bootCount()).isEqualTo(boots + 1);
    assertThat(cluster.startsSince(initialStarts)).isEqualTo(Map.of(3, 1));
  }

  @Test
  void shouldApplyConfigChange() throws Exception {
    // Kafka does not report these values, so a new copy of the files would restart the nodes.
    String ignored = "  ignored: [listener.name.client., super.users]\n";
    operator.write(
        "roll.yaml",
        GuidePage.findBlock(CONFIG_CHANGES, "kafka:") + ignored + RollTestHarness.PLAN_POLICY);
    for (var node : NODES) {
      String properties = cluster.host(node.id()).run("cat " + node.propertiesFile());
      operator.write("desired/server-" + node.id() + ".properties", properties + "\n");
    }
    operator.run("echo num.io.threads=8 >> desired/server-1.properties");

    runNext(CONFIG_CHANGES, "Next: update dynamic configs", NO_RESTARTS);
    runNext(CONFIG_CHANGES, "set num.io.threads", NO_RESTARTS);
  }

  @Test
  void shouldRestartAndCheckFromScript() throws Exception {
    runNext(SCRIPTS, "done", Map.of(3, 1));
    runNext(SCRIPTS, "can be stopped", NO_RESTARTS);
  }

  @Test
  void shouldRollWithAnsiblePlay() throws Exception {
    operator.write("inventory", "[kafka]\nkafka-[1:3]\n");
    operator.write("play.yaml", withTestPolicy(GuidePage.findBlock(SCRIPTS, "hosts: kafka")));

    System.out.println(operator.run("ansible-playbook -v --timeout 60 -i inventory play.yaml"));

    assertThat(cluster.startsSince(initialStarts)).isEqualTo(ALL_RESTARTED);
  }

  @Test
  void shouldRunHooksWithoutConfigFileOnlyWhenConfirmed() throws Exception {
    String run = "sluice roll run" + KAFKA_OPTIONS + " --reason patch --ssh --systemd-unit ";

    assertThat(operator.run("sluice roll plan" + KAFKA_OPTIONS + " -c policy.yaml"))
        .containsPattern("1 +broker,controller +kafka-1 +- +[-0-9]{10} +4\\.4 +ready")
        .contains("3. restart ");
    assertThat(runOnTerminal(run + "typo{id}", "y", 1)).contains("typo1.service (not-found)");
    assertThat(runOnTerminal(run + "kafka --ssh-option HostName=kafka-1", "y", 1))
        .containsIgnoringCase("nodes 1 and 2");
    assertThat(runOnTerminal(run + "kafka >/dev/null", "", 1))
        .contains("3. restart ", "[y/N]", "not confirmed");
    assertThat(cluster.startsSince(initialStarts)).isEmpty();

    String hook = " \"systemctl show kafka -p ActiveState --value >> states\"";
    String hooks = " --before-stop" + hook + " --while-stopped" + hook + " --after-ready" + hook;
    assertThat(runOnTerminal(run + "kafka --node 1 --yes" + hooks, "n", 0)).doesNotContain("[y/N]");

    assertThat(cluster.host(1).run("cat ~sluice/states").lines())
        .containsExactly("active", "inactive", "active");
    assertThat(cluster.startsSince(initialStarts)).isEqualTo(Map.of(1, 1));
    assertThat(operator.run("sluice roll status" + KAFKA_OPTIONS)).contains(" finished: ");
  }

  private String runOnTerminal(String command, String answer, int expectedStatus) throws Exception {
    return operator.run(
        "echo %s | script -qec '%s' /dev/null".formatted(answer, command), expectedStatus);
  }

  /** Runs the page's next command, and checks its output and the restarts by node ID. */
  private void runNext(String page, String expectedText, Map<Integer, Integer> restarts)
      throws Exception {
    var example = next(page);
    var before = cluster.startCounts();
    String output = operator.run(withTestPolicy(example.command()) + " 2>&1");

    System.out.println(output);
    verifyOutput(page, example, output);
    assertThat(output).as(example.command()).contains(expectedText);
    assertThat(cluster.startsSince(before)).as(output).isEqualTo(restarts);
  }

  /** Only plans the page's roll, which differs from the first one in nothing but an option. */
  private void dryRunNext(String page) throws Exception {
    String command = withTestPolicy(next(page).command());
    assertThat(operator.run(command + " --dry-run")).contains("Next: restart");
  }

  private CommandExample next(String page) {
    return remaining
        .computeIfAbsent(page, _ -> new ArrayDeque<>(GuidePage.read(page).examples()))
        .remove();
  }

  private void verifyOutput(String page, CommandExample example, String output) throws IOException {
    if (Boolean.getBoolean("generate")) {
      outputChecker.verifyOutput(page, example, output);
    } else {
      var expected = example.expectedOutput().stream().map(RollGuideIT::maskTiming).toList();
      outputChecker.verifyOutput(
          page, new CommandExample(example.command(), expected), maskTiming(output));
    }
  }

  private static String withTestPolicy(String command) {
    return command.replace("client.properties", "client.properties -c policy.yaml");
  }

  /** The units of a duration vary, and an election can move the active controller. */
  private static String maskTiming(String text) {
    return text.replaceAll("\\b(\\d+(ms|m|s))+\\b", "0s").replace("(active controller)", "");
  }
}
