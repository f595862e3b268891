package dev.sluice.app.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.HeadlessBrowser;
import dev.sluice.app.roller.api.RollStatusServer;
import dev.sluice.planner.Planner;
import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.LogRecoveryStatus;
import dev.sluice.planner.snapshot.NodeRole;
import dev.sluice.planner.snapshot.NodeStatus;
import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.PartitionTable;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.ProcessState;
import dev.sluice.planner.snapshot.QuorumStatus;
import dev.sluice.planner.snapshot.Reassignments;
import dev.sluice.roller.Observation;
import dev.sluice.roller.RollActionExecutor.ActionResult;
import dev.sluice.roller.RollListener;
import dev.sluice.roller.RollOutcome;
import dev.sluice.roller.RollStatusTracker;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the dashboard's roll view with the real planner and simulated nodes. Saves screenshots in
 * {@code target/screenshots}.
 */
@Tag("integration")
class DashboardRollTest {

  private static final Path SCREENSHOT_DIR = Path.of("target", "screenshots");
  private static final int BROKERS = 9;
  private static final int MAX_POLLS = 100;
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(10);
  private static final RollPolicy POLICY = RollPolicy.DEFAULT.withMaxParallel(3);

  @TempDir private Path directory;
  private final RollStatusTracker tracker = new RollStatusTracker();
  private final Map<Integer, Instant> restartTimes = new TreeMap<>();
  private RollHistory history = RollHistory.EMPTY;
  private Instant now = Instant.parse("2026-01-01T10:00:00Z");

  @Test
  void shouldShowBatchProgressAndLimitingPartitions() throws Exception {
    try (var browser = HeadlessBrowser.startFor(DashboardRollTest.class, directory);
        var server = RollStatusServer.start(0, Optional.empty(), tracker, () -> "")) {
      browser.open("http://127.0.0.1:" + server.port() + "/");
      browser.awaitText("#roll-body", "Waiting for the first check of the cluster.");
      browser.awaitText("#live[data-live=yes]", "live");

      runNextBatch(server);
      browser.awaitText(".batch[data-status=active]", "in progress");
      var secondBatch = runNextBatch(server);
      now = now.plus(POLL_INTERVAL);
      decide(server, observe(Set.copyOf(secondBatch)));

      browser.awaitText(".batch[data-status=done]", "ready after");
      browser.awaitText(".batch[data-status=active]", secondBatch.getFirst() + " in progress");
      assertThat(browser.text(".batch[data-status=planned]"))
          .contains("3 · broker", "pending", "about");
      assertThat(browser.text("#roll-body")).contains("Why the roll is waiting", "are ready again");
      assertThat(browser.text("[aria-label='partitions that limit batch size']"))
          .contains("cannot join this batch because of", "orders");
      assertThat(browser.text(".progress")).contains("2 of 9 nodes are ready");
      browser.resize(1280, 1250);
      browser.screenshot(SCREENSHOT_DIR.resolve("roll.png"));
      browser.setColorScheme("dark");
      browser.screenshot(SCREENSHOT_DIR.resolve("roll-dark.png"));
      browser.resize(390, 1600);
      browser.screenshot(SCREENSHOT_DIR.resolve("roll-narrow.png"));

      finishRoll(server, new RollOutcome.Stopped("reached the deadline"));
      browser.awaitText("[data-roll]", "stopped");
      assertThat(browser.text("#roll-body .failure")).contains("reached the deadline");
    }
  }

  /** Advances to the next batch, simulates its restart and returns its node IDs. */
  private List<Integer> runNextBatch(RollStatusServer server) {
    var act = awaitAct(server);
    var results = new ArrayList<ActionResult>();
    act.targets().keySet().forEach(id -> results.add(new ActionResult(id, Optional.empty())));
    for (var listener : List.<RollListener>of(tracker, server)) {
      listener.onBatchStarted(act);
      listener.onBatchExecuted(act, results);
    }
    history = history.after(act);
    act.targets().keySet().forEach(id -> restartTimes.put(id, now.plusSeconds(1)));
    return List.copyOf(act.targets().keySet());
  }

  private RollDecision.Execute awaitAct(RollStatusServer server) {
    for (int polls = 0; polls < MAX_POLLS; polls++) {
      switch (decide(server, observe(Set.of()))) {
        case RollDecision.Execute act -> {
          return act;
        }
        case RollDecision.Wait hold -> history = history.after(hold);
        case RollDecision decision ->
            throw new AssertionError("Unexpected decision: " + decision.message());
      }
      now = now.plus(POLL_INTERVAL);
    }
    throw new AssertionError("The planner never returned an action");
  }

  private RollDecision decide(RollStatusServer server, Observation observation) {
    var currentHistory = history;
    var decision = Planner.decide(observation.snapshot(), currentHistory, POLICY);
    for (var listener : List.<RollListener>of(tracker, server)) {
      listener.onPlan(() -> Planner.plan(observation.snapshot(), currentHistory, POLICY));
      listener.onDecision(observation, decision);
    }
    return decision;
  }

  private void finishRoll(RollStatusServer server, RollOutcome outcome) {
    List.<RollListener>of(tracker, server).forEach(listener -> listener.onRollEnded(outcome));
  }

  private Observation observe(Set<Integer> downNodeIds) {
    var nodes = new TreeMap<Integer, NodeStatus>();
    for (int id = 1; id <= BROKERS; id++) {
      nodes.put(id, nodeStatus(id, !downNodeIds.contains(id)));
    }
    var quorum = new QuorumStatus(OptionalInt.of(99), List.of(), List.of(), Duration.ofSeconds(2));
    return Observation.of(
        new ClusterSnapshot(
            now,
            nodes,
            Observed.known(quorum, now),
            Observed.known(partitions(downNodeIds), now),
            Observed.known(Reassignments.NONE, now),
            Optional.empty()));
  }

  /** Returns a node that runs the desired revision once it has been restarted. */
  private NodeStatus nodeStatus(int id, boolean reachable) {
    boolean restarted = restartTimes.containsKey(id);
    var since = restartTimes.getOrDefault(id, now.minus(Duration.ofDays(3)));
    return new NodeStatus(
        id,
        Set.of(NodeRole.BROKER),
        Observed.known(
            new PlatformStatus(
                ProcessState.RUNNING, since, reachable, "", restarted ? "b" : "a", "b", List.of()),
            now),
        Observed.known(LogRecoveryStatus.NOT_RECOVERING, now),
        Observed.known(reachable, now),
        Observed.known(!reachable, now),
        Observed.known(ConfigDiff.NONE, now));
  }

  private static PartitionTable partitions(Set<Integer> downNodeIds) {
    var builder = PartitionTable.builder().topic("orders", 2);
    for (int partition = 0; partition < 2 * BROKERS; partition++) {
      int[] replicas = {
        1 + partition % BROKERS,
        1 + (partition + 1) % BROKERS,
        1 + (partition + 2 + partition / BROKERS) % BROKERS
      };
      int[] isr = Arrays.stream(replicas).filter(id -> !downNodeIds.contains(id)).toArray();
      builder.partition(partition, replicas, isr);
    }
    return builder.build();
  }
}
