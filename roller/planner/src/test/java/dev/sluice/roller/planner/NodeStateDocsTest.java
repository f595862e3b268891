// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.config.ConfigUpdateMode;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Generates and verifies docs/reference/node-states.md by running the classifier on examples. */
class NodeStateDocsTest {

  private static final Path PAGE = Path.of("../../docs/reference/node-states.md");

  /** Each scenario applies to node 0. */
  private static final Map<String, UnaryOperator<MockCluster>> SCENARIOS = new LinkedHashMap<>();

  /** Each scenario applies after the roll has restarted node 0. */
  private static final Map<String, UnaryOperator<MockCluster>> RESTART_SCENARIOS =
      new LinkedHashMap<>();

  static {
    SCENARIOS.put("The platform does not respond", cluster -> cluster.platformUnavailable(0));
    SCENARIOS.put(
        "The platform reports that the process cannot start",
        cluster -> cluster.notRunning("CrashLoopBackOff", 0));
    SCENARIOS.put("No process after `startupTimeout`", cluster -> cluster.notRunning("", 0));
    SCENARIOS.put("The process is shutting down", cluster -> cluster.stopping(0));
    SCENARIOS.put(
        "No process, within `startupTimeout`", cluster -> cluster.notRunning("", 0).startedNow(0));
    SCENARIOS.put(
        "Running but not ready, within `startupTimeout`",
        cluster -> cluster.notReady(0).startedNow(0));
    SCENARIOS.put(
        "The recovery probe reports log recovery", cluster -> cluster.recovering(0, 3, 120));
    SCENARIOS.put("Running but not ready, and not in log recovery", cluster -> cluster.notReady(0));
    SCENARIOS.put(
        "Running but not ready, and the recovery probe fails",
        cluster -> cluster.notReady(0).agentUnavailable(0));
    SCENARIOS.put(
        "Ready but unresponsive, and not in log recovery", cluster -> cluster.unresponsive(0));
    SCENARIOS.put(
        "Ready but unresponsive, and the recovery probe fails",
        cluster -> cluster.unresponsive(0).agentUnavailable(0));
    SCENARIOS.put("Ready but fenced", cluster -> cluster.fenced(true, 0));
    SCENARIOS.put("Ready, just started", cluster -> cluster.startedNow(0));
    SCENARIOS.put("Ready", cluster -> cluster);
    SCENARIOS.put("Ready, and the recovery probe fails", cluster -> cluster.agentUnavailable(0));
    SCENARIOS.put("Ready, with an outdated revision", cluster -> cluster.outdated(0));
    SCENARIOS.put(
        "Ready, with a static config change", cluster -> cluster.readOnlyKeys(0, "log.dirs"));
    SCENARIOS.put(
        "Ready, with a dynamic config change",
        cluster ->
            cluster.pendingUpdates(
                0,
                new ConfigOperation.Set(
                    "compression.type", ConfigUpdateMode.PER_BROKER, "gzip", false)));
    SCENARIOS.put(
        "Ready, with a restart request", cluster -> cluster.requestRestart("a new disk", 0));
    SCENARIOS.put(
        "Ready, but its configuration cannot be read",
        cluster -> cluster.configUnreadable(true, 0));

    RESTART_SCENARIOS.put(
        "Restarted, and a listener has just failed its check",
        cluster -> cluster.brokenListeners(0, "CLIENT"));
    RESTART_SCENARIOS.put(
        "Restarted, but not yet back in the ISR", cluster -> cluster.shrinkIsr("a", 0));
    RESTART_SCENARIOS.put(
        "Restarted, but not yet leading its preferred partitions",
        cluster -> cluster.leader("a", 1));
    RESTART_SCENARIOS.put(
        "Restarted, but not yet serving the canary",
        cluster -> cluster.withCanary().leadsCanary(false, 0));
    RESTART_SCENARIOS.put("Restarted and leading for less than `minReadyTime`", cluster -> cluster);
    RESTART_SCENARIOS.put(
        "Restarted with an offline log directory", cluster -> cluster.offlineLogDirs(0, "/data/b"));
    RESTART_SCENARIOS.put(
        "Restarted, and its followers have just left the ISR", cluster -> cluster.isr("a", 0));
  }

  @Test
  void shouldMatchGeneratedPage() throws IOException {
    List<String> expected = renderPage();
    if (Boolean.getBoolean("generate")) {
      Files.createDirectories(PAGE.getParent());
      Files.write(PAGE, expected);
    }
    assertThat(Files.readAllLines(PAGE))
        .as("generated page; update it with -Dgenerate=true")
        .isEqualTo(expected);
  }

  @Test
  void shouldDocumentEveryStateAndRequiredAction() {
    String page = String.join("\n", renderPage());
    Stream.of(NodeState.class.getPermittedSubclasses())
        .map(
            type ->
                type.getSimpleName().replaceAll("(?<=.)(?=[A-Z])", "_").toLowerCase(Locale.ROOT))
        .forEach(label -> assertThat(page).contains("| `" + label + "` |", "| " + label + " |"));
    Stream.of(RequiredAction.class.getPermittedSubclasses())
        .map(Class::getSimpleName)
        .forEach(name -> assertThat(page).contains("| `" + name + "` |", "| " + name + " |"));
  }

  private static List<String> renderPage() {
    List<String> lines = new ArrayList<>();
    lines.add("# Node states and restart order");
    lines.add("");
    lines.addAll(
        """
        The roller assigns each node a state and a required action, which `sluice roll plan` shows.

        <!-- Generated by NodeStateDocsTest. Run it with -Dgenerate=true to update this page. -->

        | State | Meaning |
        | --- | --- |
        | `ready` | The node serves, and has passed its checks for `minReadyTime`. |
        | `catching_up` | The node responds, but has not fully rejoined the cluster, or is still being watched. |
        | `faulty` | The roll has changed the node. It runs, but has a defect that waiting does not resolve. |
        | `starting` | The process runs but does not serve yet, and `startupTimeout` has not passed. |
        | `recovering` | The broker is loading its logs. A restart would make it begin again, so the roller waits. |
        | `not_ready` | The process runs, still does not serve after `startupTimeout`, and is known not to be in log recovery. |
        | `stopping` | The process is shutting down. |
        | `stopped` | The process exited less than `startupTimeout` ago, so someone else may be about to start it. |
        | `not_running` | There is no process, and none is expected to start. |
        | `unknown` | The roller cannot observe enough to tell. That is never a reason to restart the node. |

        The safety rules count on the replicas and the vote of a node only in the first three states.

        | Action | Meaning |
        | --- | --- |
        | `None` | The node needs no change. |
        | `Reconfigure` | The node needs only dynamic config updates. |
        | `Restart` | The node needs a restart, for the reason in the message. |
        | `Undetermined` | The roller lacks an observation that it needs to decide. |

        ## Examples

        These examples are for a broker. In the first column, "ready" is what the platform
        reports, such as a pod's Ready condition.
        """
            .lines()
            .toList());
    lines.add("");
    lines.add("| Observation | State | Action | Example message |");
    lines.add("| --- | --- | --- | --- |");
    SCENARIOS.forEach(
        (description, scenario) -> {
          MockCluster cluster = scenario.apply(MockCluster.create().brokers(0, 1));
          lines.add(renderRow(description, cluster, RollHistory.EMPTY));
        });
    RESTART_SCENARIOS.forEach(
        (description, scenario) -> lines.add(renderRestartRow(description, scenario)));
    lines.add("");
    lines.add("## Restart order");
    lines.add("");
    lines.add(
        "The roller picks the first stage that has a safe action. It handles one node at a time, except that it");
    lines.add(
        "can batch ready brokers, stopped brokers, or the stopped controllers of a quorum that has no leader.");
    lines.add(
        "Within a stage of ready nodes, the brokers that are the preferred leader of a replicated partition go first.");
    lines.add("");
    int position = 1;
    for (RollStage stage : RollStage.values()) {
      lines.add("%d. %s".formatted(position++, stage.description()));
    }
    lines.add("");
    lines.add("## Safety rules");
    lines.add("");
    lines.add("An entry in `policy.exemptions` bypasses one of these rules for one node:");
    lines.add("");
    for (SafetyRule rule : SafetyRule.values()) {
      if (rule != SafetyRule.SKIPPED && rule != SafetyRule.PLATFORM) {
        lines.add("* `" + rule.name().toLowerCase(Locale.ROOT).replace('_', '-') + "`");
      }
    }
    return lines;
  }

  private static String renderRestartRow(String description, UnaryOperator<MockCluster> scenario) {
    MockCluster cluster =
        MockCluster.create().brokers(0, 1, 2).outdated(0).topic("a", 2, replicas(0, 1, 2), 0, 1, 2);
    RollHistory history = RollTestDriver.begin(cluster, RollPolicy.DEFAULT).history;
    return renderRow(description, scenario.apply(cluster), history);
  }

  private static String renderRow(String description, MockCluster cluster, RollHistory history) {
    NodeAssessment node =
        Planner.assess(cluster.snapshot(), history, RollPolicy.DEFAULT).getFirst();
    return "| %s | %s | %s | %s |"
        .formatted(
            description,
            node.state().label(),
            node.requiredAction().getClass().getSimpleName(),
            "node %d is %s; %s"
                .formatted(node.nodeId(), node.state().message(), node.actionMessage()));
  }
}
