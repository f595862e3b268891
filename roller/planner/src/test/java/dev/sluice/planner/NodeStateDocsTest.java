package dev.sluice.planner;

import static dev.sluice.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.config.ConfigUpdateMode;
import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.RollStage;
import dev.sluice.planner.model.SafetyRule;
import dev.sluice.planner.policy.RollPolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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

  static {
    SCENARIOS.put("its platform is silent", cluster -> cluster.platformUnavailable(0));
    SCENARIOS.put(
        "its platform says that it cannot start",
        cluster -> cluster.notRunning("CrashLoopBackOff", 0));
    SCENARIOS.put("no process for longer than the grace", cluster -> cluster.notRunning("", 0));
    SCENARIOS.put(
        "no process, within the grace", cluster -> cluster.notRunning("", 0).startedNow(0));
    SCENARIOS.put(
        "a process, not ready, within the grace", cluster -> cluster.notReady(0).startedNow(0));
    SCENARIOS.put("its probe says that it recovers", cluster -> cluster.recovering(0, 3, 120));
    SCENARIOS.put(
        "a process, not ready, its probe denies a recovery", cluster -> cluster.notReady(0));
    SCENARIOS.put(
        "a process, not ready, its probe is silent",
        cluster -> cluster.notReady(0).agentUnavailable(0));
    SCENARIOS.put(
        "ready, does not answer, its probe denies a recovery", cluster -> cluster.unresponsive(0));
    SCENARIOS.put(
        "ready, does not answer, its probe is silent",
        cluster -> cluster.unresponsive(0).agentUnavailable(0));
    SCENARIOS.put("ready, fenced", cluster -> cluster.fenced(true, 0));
    SCENARIOS.put("ready, started this moment", cluster -> cluster.startedNow(0));
    SCENARIOS.put("ready", cluster -> cluster);
    SCENARIOS.put("ready, its probe is silent", cluster -> cluster.agentUnavailable(0));
    SCENARIOS.put("ready, another revision is desired", cluster -> cluster.outdated(0));
    SCENARIOS.put(
        "ready, a key differs that only a start changes",
        cluster -> cluster.readOnlyKeys(0, "log.dirs"));
    SCENARIOS.put(
        "ready, a key differs that it takes while running",
        cluster ->
            cluster.pendingUpdates(
                0,
                new ConfigOperation.Set(
                    "compression.type", ConfigUpdateMode.PER_BROKER, "gzip", false)));
    SCENARIOS.put(
        "ready, a restart is asked for", cluster -> cluster.requestRestart("a new disk", 0));
    SCENARIOS.put(
        "ready, its configuration cannot be read", cluster -> cluster.configUnreadable(true, 0));
  }

  @Test
  void shouldMatchGeneratedPage() throws IOException {
    List<String> expected = renderPage();
    if (Boolean.getBoolean("generate")) {
      Files.createDirectories(PAGE.getParent());
      Files.write(PAGE, expected);
    }
    assertThat(Files.readAllLines(PAGE)).as("written with -Dgenerate=true").isEqualTo(expected);
  }

  @Test
  void shouldDocumentEveryStateAndRequiredAction() {
    String page = String.join("\n", renderPage());
    Stream.of(NodeState.class.getPermittedSubclasses())
        .map(
            type ->
                type.getSimpleName().replaceAll("(?<=.)(?=[A-Z])", "_").toLowerCase(Locale.ROOT))
        .forEach(label -> assertThat(page).contains("| " + label + " |"));
    Stream.of(RequiredAction.class.getPermittedSubclasses())
        .forEach(type -> assertThat(page).contains("| " + type.getSimpleName() + " |"));
  }

  private static List<String> renderPage() {
    List<String> lines = new ArrayList<>();
    lines.add("# Conditions of servers, and the order of a roll");
    lines.add("");
    lines.add(
        "Written by `NodeStateDocsTest` from the classifier itself; `-Dgenerate=true` writes it anew.");
    lines.add("");
    lines.add("| seen of a broker | condition | need | said |");
    lines.add("| --- | --- | --- | --- |");
    SCENARIOS.forEach(
        (description, scenario) -> {
          MockCluster cluster = scenario.apply(MockCluster.create().brokers(0, 1));
          lines.add(renderRow(description, cluster, RollHistory.EMPTY));
        });
    lines.add(
        renderRow(
            "ready, out of an in-sync set that it was in before our restart", afterRestart(false)));
    lines.add(
        renderRow("ready again, and in all its sets, for less than the hold", afterRestart(true)));
    lines.add("");
    lines.add("## Order");
    lines.add("");
    lines.add(
        "The first stage in which anything is safe is acted on. One server at a time, but for brokers that are");
    lines.add(
        "steady, for brokers that do not run, and for the voters of a lost quorum that do not run.");
    lines.add("");
    int position = 1;
    for (RollStage stage : RollStage.values()) {
      lines.add("%d. %s".formatted(position++, stage.description()));
    }
    lines.add("");
    lines.add("## What an exemption can skip");
    lines.add("");
    for (SafetyRule rule : SafetyRule.values()) {
      if (rule != SafetyRule.SKIPPED && rule != SafetyRule.PLATFORM) {
        lines.add("* `" + rule + "`");
      }
    }
    return lines;
  }

  private record ClusterWithHistory(MockCluster cluster, RollHistory history) {}

  private static ClusterWithHistory afterRestart(boolean inSync) {
    MockCluster cluster =
        MockCluster.create().brokers(0, 1, 2).outdated(0).topic("a", 2, replicas(0, 1, 2), 0, 1, 2);
    RollDecision.Execute action =
        (RollDecision.Execute)
            Planner.decide(cluster.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT);
    cluster.execute(action);
    cluster.shrinkIsr("a", 0).advanceTime(Duration.ofMinutes(1));
    return new ClusterWithHistory(
        inSync ? cluster.expandIsr("a", 0) : cluster, RollHistory.EMPTY.after(action));
  }

  private static String renderRow(String description, ClusterWithHistory fixture) {
    return renderRow(description, fixture.cluster(), fixture.history());
  }

  private static String renderRow(String description, MockCluster cluster, RollHistory history) {
    NodeAssessment node =
        Planner.assess(cluster.snapshot(), history, RollPolicy.DEFAULT).getFirst();
    return "| %s | %s | %s | %s |"
        .formatted(
            description,
            node.state().label(),
            node.requiredAction().getClass().getSimpleName(),
            node.message());
  }
}
