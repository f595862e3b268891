// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.HeadlessBrowser;
import dev.sluice.app.LoopbackPorts;
import dev.sluice.app.roller.api.RollJson;
import dev.sluice.app.roller.api.RollStatusServer;
import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.policy.VerifyPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.ListenerProperty;
import dev.sluice.roller.planner.snapshot.ListenerReport;
import dev.sluice.roller.planner.snapshot.LogRecoveryStatus;
import dev.sluice.roller.planner.snapshot.NodeChecks;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Obstacles;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.planner.snapshot.Reassignments;
import dev.sluice.roller.planner.snapshot.ServerInfo;
import dev.sluice.roller.planner.snapshot.StartupConfig;
import dev.sluice.roller.runtime.model.CanaryStats;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.model.RollOutcome;
import dev.sluice.roller.runtime.status.RollStatusTracker;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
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
  private static final List<Integer> CONTROLLER_IDS = List.of(101, 102, 103);
  private static final Instant OLD_START_TIME = Instant.parse("2025-12-01T00:00:00Z");
  private static final int MAX_POLLS = 1_000;
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(10);

  @TempDir private Path directory;
  private RollStatusTracker tracker = new RollStatusTracker();
  private final Map<Integer, Instant> restartTimes = new TreeMap<>();
  private final Set<Integer> laggingNodeIds = new HashSet<>();
  private final Set<Integer> faultyNodeIds = new HashSet<>();
  private final Set<Integer> stoppedNodeIds = new HashSet<>();
  private final Set<Integer> deadListenerIds = new HashSet<>();
  private RollPolicy policy = RollPolicy.DEFAULT.withMaxParallel(3);
  private int brokerCount = 9;
  private RollHistory history = RollHistory.EMPTY;
  private Instant now = Instant.parse("2026-01-01T10:00:00Z");

  @Test
  void shouldShowRunningBlockedAndHaltedRoll() throws Exception {
    try (var browser = HeadlessBrowser.start(directory);
        var server = RollStatusServer.start(0, Optional.empty(), tracker, () -> "")) {
      browser.open("http://127.0.0.1:" + server.port() + "/");
      browser.awaitText("#roll-body", "Waiting for the first check of the cluster.");
      browser.awaitText("#live[data-live=yes]", "live");

      assertThat(runNextBatch()).as("the first broker goes alone").hasSize(1);
      browser.awaitText(".roll-batch[data-status=active]", "Batch 1");
      assertThat(browser.text("[data-key=time-left]")).contains("No estimate yet");
      assertThat(browser.text("[data-key=batches]"))
          .contains("Batches done\n0\n", "1 in progress, 8 nodes pending");
      assertThat(browser.texts(".roll-rack h4 span:first-child"))
          .containsExactly("Controllers", "Rack <b>", "Rack zone-1", "Rack zone-2", "No rack");
      assertThat(browser.texts("[aria-label='Rack zone-1'] b"))
          .containsExactly("Node 1", "Node 4", "Node 7");
      browser.evaluate(
          "document.querySelector('[data-key=\"Batch size limits\"] summary').focus()");
      browser.press(HeadlessBrowser.Key.ENTER);

      var secondBatch = runNextBatch();
      now = now.plus(POLL_INTERVAL);
      decide(observe(Set.copyOf(secondBatch)));
      browser.awaitText(".roll-batch[data-status=active]", "10s so far");
      assertThat(browser.text(".roll-batch[data-status=done]")).contains("Batch 1");
      assertThat(browser.text(".roll-batch[data-status=planned]"))
          .contains("Batch 3", "planned")
          .doesNotContain("about");
      assertThat(browser.text("[data-key=time-left]")).contains("about", "Ends around");
      assertThat(browser.texts(".roll-node[data-status=blocked]")).isEmpty();
      assertThat(browser.text(".roll-next"))
          .contains("Waiting for the current batch", "Node " + secondBatch.getFirst() + " is ");
      assertThat(browser.text("details[open]:focus-within"))
          .as("the section that was expanded with the keyboard before the update")
          .contains("cannot join this batch because of", "orders");
      browser.press(HeadlessBrowser.Key.ENTER);
      verifyLayout(browser, "roll-running");

      completeBatch();
      laggingNodeIds.addAll(secondBatch);
      awaitDecision(
          decision -> decision instanceof RollDecision.Wait wait && wait.reason().isBlocked());
      browser.awaitText(".roll-next", "Blocked by a safety check");
      assertThat(browser.text(".roll-next"))
          .contains("is needed to maintain min ISR for 4 partitions");
      assertThat(browser.texts(".roll-node[data-status=blocked]")).isNotEmpty();
      browser.click(".roll-reasons summary");
      assertThat(browser.text(".roll-reasons details")).contains("min ISR 2", "out of sync");
      verifyLayout(browser, "roll-blocked");

      var halt = awaitDecision(RollDecision.Halt.class::isInstance);
      var logTails =
          new TreeMap<>(
              Map.of(
                  1,
                  Collections.nCopies(
                      100,
                      "ERROR <b>Disk error</b> in /var/lib/kafka/data/orders-0/00000000000000000000.log")));
      tracker.onRollEnded(
          new RollOutcome.Halted((RollDecision.Halt) halt, logTails, List.of(), ""));
      browser.awaitText(".roll-log", "ERROR <b>Disk error</b>");
      assertThat(browser.text("[data-roll]")).isEqualTo("halted");
      assertThat(browser.text(".roll-problem .notice"))
          .startsWith("Blocked without progress for 30m: ")
          .containsOnlyOnce("is needed to maintain min ISR");
      assertThat(browser.text(".roll-next")).contains("is needed to maintain min ISR");
      assertThat(browser.text("[data-key=batches]")).doesNotContain("None left");
      assertThat(
              browser
                  .evaluate(
                      "{ const log = document.querySelector('.roll-log pre'); log.scrollTop += 1000; const end = log.scrollTop; log.scrollTop = -1000; [Math.abs(end) < 2, log.scrollTop < -100].join() }")
                  .asText())
          .as("the log opens at its end, which has position 0")
          .isEqualTo("true,true");
      verifyLayout(browser, "roll-halted");
      browser.resize(390, 844);
      assertThat(browser.overflowing(".roll-log pre")).isEmpty();

      tracker.onRollEnded(new RollOutcome.Stopped("reached the deadline"));
      browser.awaitText(".roll-problem", "Reached the deadline");
    }
  }

  @Test
  void shouldShowStoppingAndFaultyNodeAndFinalHealthCheck() throws Exception {
    try (var browser = HeadlessBrowser.start(directory);
        var server = RollStatusServer.start(0, Optional.empty(), tracker, () -> "")) {
      int nodeId = runNextBatch().getFirst();
      var tile = ".roll-node[data-key='" + nodeId + "']";
      restartTimes.remove(nodeId);
      now = now.plus(POLL_INTERVAL);
      decide(observe(Set.of(nodeId)));
      browser.open("http://127.0.0.1:" + server.port() + "/");
      browser.awaitText("#live[data-live=yes]", "live");
      browser.awaitText(tile + "[data-status=active]", "shutting down");
      assertThat(browser.text(tile)).contains("Kafka 3.9");

      restartTimes.put(nodeId, now);
      faultyNodeIds.add(nodeId);
      awaitDecision(RollDecision.Halt.class::isInstance);
      browser.awaitText(tile + "[data-status=failed]", "faulty");
      assertThat(browser.text(tile)).contains("Kafka 4.4");
      assertThat(browser.text(".roll-problem")).contains("log directory /data is offline");

      faultyNodeIds.clear();
      while (restartTimes.size() < brokerCount) {
        runNextBatch();
      }
      completeBatch();
      laggingNodeIds.add(nodeId);
      decide(observe(Set.of()));
      browser.awaitText(".roll-next", "node " + nodeId + " has left the ISR");
      assertThat(browser.text(".roll-headline")).contains("as healthy as before");
    }
  }

  @Test
  void shouldShowCanarySoakFailingCheckAndRollback() throws Exception {
    policy = withSoak(policy, Duration.ofMinutes(10));
    try (var browser = HeadlessBrowser.start(directory);
        var server = RollStatusServer.start(0, Optional.empty(), tracker, () -> "")) {
      tracker.onCanaryStats(new CanaryStats(36, 0, Duration.ofMillis(12)));
      int nodeId = runNextBatch().getFirst();
      var tile = ".roll-node[data-key='" + nodeId + "']";
      tracker.onCanaryStats(new CanaryStats(900, 2, Duration.ofMillis(4_200)));
      awaitDecision(decision -> decision.message().contains("soaking"));
      browser.open("http://127.0.0.1:" + server.port() + "/");
      browser.awaitText(tile, "soaking");
      assertThat(browser.text(".roll-next"))
          .contains("Node " + nodeId + " is soaking for another 10m");
      assertThat(browser.texts(".roll-canary td"))
          .containsExactly(
              "Baseline", "0", "12ms", "36", "Batch 1 (node " + nodeId + ")", "2", "4.2s", "900");

      deadListenerIds.add(nodeId);
      decide(observe(Set.of()));
      browser.awaitText(tile, "failing a check");
      assertThat(browser.text(".roll-next"))
          .contains("listener EXTERNAL at kafka:9094 no longer accepts connections");
      verifyLayout(browser, "roll-failing-check");

      var failed = (RollDecision.Halt) awaitDecision(RollDecision.Halt.class::isInstance);
      var cause = ((HaltReason.RestartFailed) failed.reason()).message();
      deadListenerIds.clear();
      var halt =
          new RollDecision.Halt(
              now,
              Planner.assess(observe(Set.of()).snapshot(), RollHistory.EMPTY, policy),
              new HaltReason.RolledBack(new TreeMap<>(Map.of(nodeId, cause)), false, List.of()));
      tracker.onDecision(observe(Set.of()), halt);
      tracker.onRollEnded(new RollOutcome.Halted(halt, new TreeMap<>(), List.of(), ""));
      browser.awaitText("[data-roll]", "rolled back");
      assertThat(browser.text(".roll-problem"))
          .startsWith("Node " + nodeId + " failed verification");
      assertThat(browser.text(tile)).contains("rolled back");
      assertThat(browser.text(".roll-nodes"))
          .contains("not restarted")
          .doesNotContain("up to date");
      verifyLayout(browser, "roll-rolled-back");
    }
  }

  @Test
  void shouldShowHundredNodesAndKeepTimelineWhenIdle() throws Exception {
    brokerCount = 97;
    try (var browser = HeadlessBrowser.start(directory);
        var server = RollStatusServer.start(0, Optional.empty(), tracker, () -> "")) {
      for (int batch = 0; batch < 12; batch++) {
        runNextBatch();
      }
      browser.open("http://127.0.0.1:" + server.port() + "/");
      browser.awaitText(".roll-batch[data-status=active]", "Batch 12");
      assertThat(browser.texts(".roll-node")).hasSize(100);
      assertThat(browser.text(".roll-timeline")).contains("7 earlier batches", "later batches");
      verifyLayout(browser, "roll-100-nodes");

      runToEnd();
      browser.awaitText("[data-roll]", "idle");
      assertThat(browser.text(".roll-timeline")).contains("Timeline of the last roll");
      assertThat(browser.texts(".roll-node[data-status=done]")).hasSize(100);
      verifyLayout(browser, "roll-idle");
    }
  }

  @Test
  void shouldNotClaimProgressOnceRollerIsGone() throws Exception {
    tracker.onRollRequested("azV9Wo5O", Optional.of("OS <b>patch"));
    runNextBatch();
    runNextBatch();
    try (var browser = HeadlessBrowser.start(directory)) {
      try (var server = RollStatusServer.start(0, Optional.empty(), tracker, () -> "")) {
        browser.open("http://127.0.0.1:" + server.port() + "/");
        browser.awaitText("[data-key=time-left]", "about");
        assertThat(browser.text("#roll-subject")).isEqualTo("Kafka cluster azV9Wo5O · OS <b>patch");
      }

      browser.awaitText("[data-unconfirmed] #error:not([hidden])", "Cannot connect to Sluice");
      assertThat(browser.text("[data-roll]")).isEqualTo("unknown");
      assertThat(browser.text("[data-key=time-left]")).doesNotContain("about");
      assertThat(browser.evaluate("document.title").asText()).doesNotContain("rolling");
      verifyLayout(browser, "roll-unconfirmed");
    }
  }

  @Test
  void shouldShowResultOfRollThatEndedWhileTabWasHidden() throws Exception {
    runNextBatch();
    try (var browser = HeadlessBrowser.start(directory)) {
      try (var server = RollStatusServer.start(0, Optional.empty(), tracker, () -> "")) {
        browser.open("http://127.0.0.1:" + server.port() + "/");
        browser.awaitText("[data-roll]", "rolling");
        // A hidden tab's timers can be a minute late, so none runs here.
        browser.evaluate(
            """
            Object.defineProperty(document, 'hidden', { value: true });
            window.setTimeout = () => {};
            document.dispatchEvent(new Event('visibilitychange'));
            """);

        tracker.onRollEnded(new RollOutcome.Stopped("reached the deadline"));
      }

      browser.awaitText(".roll-problem", "Reached the deadline");
      assertThat(browser.text("#live")).isEqualTo("roll ended");
    }
  }

  @Test
  void shouldShowResultOfNextRunInTabThatWasHiddenAfterFirst() throws Exception {
    runNextBatch();
    tracker.onRollEnded(new RollOutcome.Stopped("reached the deadline"));
    int port = LoopbackPorts.consecutive(1);
    try (var browser = HeadlessBrowser.start(directory)) {
      try (var _ = RollStatusServer.start(port, Optional.empty(), tracker, () -> "")) {
        browser.open("http://127.0.0.1:" + port + "/");
        browser.awaitText("[data-roll]", "stopped");
        browser.evaluate(
            """
            Object.defineProperty(document, 'hidden', { value: true });
            document.dispatchEvent(new Event('visibilitychange'));
            """);
      }

      tracker = new RollStatusTracker();
      runNextBatch();
      try (var _ = RollStatusServer.start(port, Optional.empty(), tracker, () -> "")) {
        browser.awaitText("[data-roll]", "rolling");
        assertThat(browser.title()).isEqualTo("roll · Sluice");
        endWith((RollDecision.Done) runToEnd());
      }

      browser.awaitText("[data-roll]", "finished");
      assertThat(browser.title()).startsWith("finished");
      browser.awaitText(".roll-last-seen", "a later run may be missing");
    }
  }

  @Test
  void shouldShowWhatFinishedRollHasNotVerified() throws Exception {
    var done = runToEnd();
    var hooks = List.of("the hooks of node 1: it was restarted with <b>other hooks");
    endWith(new RollDecision.Done(now, done.nodes(), List.of(), List.of(), hooks));
    var unverified = RollJson.of(tracker.status().orElseThrow()).unverified();
    try (var browser = HeadlessBrowser.start(directory);
        var server = RollStatusServer.start(0, Optional.empty(), tracker, () -> "")) {
      browser.open("http://127.0.0.1:" + server.port() + "/");
      browser.awaitText("[data-roll]", "finished");

      assertThat(browser.texts(".roll-caveats p"))
          .isNotEmpty()
          .isEqualTo(unverified.stream().map("Not verified: "::concat).toList());
      assertThat(browser.text(".roll-headline")).contains("not fully verified");
      assertThat(browser.texts("[data-roll][data-tone=good]")).isEmpty();
      assertThat(browser.title()).startsWith("finished, not fully verified");
      verifyLayout(browser, "roll-unverified");
    }
  }

  @Test
  void shouldTellResumedRunFromWholeRoll() throws Exception {
    int nodeId = runNextBatch().getFirst();
    runNextBatch();
    tracker = new RollStatusTracker();
    now = now.plus(POLL_INTERVAL);
    decide(observe(Set.of()));
    try (var browser = HeadlessBrowser.start(directory);
        var server = RollStatusServer.start(0, Optional.empty(), tracker, () -> "")) {
      browser.open("http://127.0.0.1:" + server.port() + "/");
      var tile = ".roll-node[data-key='" + nodeId + "']";
      browser.awaitText(tile, "Node " + nodeId);

      assertThat(browser.text(tile)).contains("changed earlier");
      assertThat(browser.text(".roll-node[data-key='101']")).contains("up to date");
      assertThat(browser.text("[data-key=batches]")).startsWith("Batches done in this run\n0");
      verifyLayout(browser, "roll-resumed");
    }
  }

  @Test
  void shouldNameNodeThatIsDownAsReasonForWait() throws Exception {
    brokerCount = 3;
    restartTimes.put(3, OLD_START_TIME);
    stoppedNodeIds.add(3);
    policy = policy.withSkippedNodes(Set.of(3));
    decide(observe(Set.of(3)));
    try (var browser = HeadlessBrowser.start(directory);
        var server = RollStatusServer.start(0, Optional.empty(), tracker, () -> "")) {
      browser.open("http://127.0.0.1:" + server.port() + "/");

      browser.awaitText(".roll-next", "Blocked by a safety check");
      assertThat(browser.text(".roll-reasons li")).contains("Node 3 is", "Start it");
      verifyLayout(browser, "roll-node-down");
    }
  }

  /** Saves screenshots at phone and desktop widths, and checks that the page fits both. */
  private static void verifyLayout(HeadlessBrowser browser, String name) throws Exception {
    for (int width : new int[] {390, 1440}) {
      browser.setColorScheme((width == 390) == name.equals("roll-blocked") ? "light" : "dark");
      browser.resize(width, width == 390 ? 2200 : 1150);
      assertThat(browser.evaluate("document.documentElement.scrollWidth").asInt())
          .isLessThanOrEqualTo(width);
      browser.screenshot(SCREENSHOT_DIR.resolve(name + "-" + width + ".png"));
    }
  }

  /** Has three racks, one of them with markup in its name. The last broker has no rack. */
  private List<RollNode> clusterNodes() {
    var racks = List.of("<b>", "zone-1", "zone-2");
    return nodeIds().stream()
        .map(
            id ->
                new RollNode(
                    id,
                    roles(id),
                    Optional.empty(),
                    Optional.of("kafka-" + id + ".example.com"),
                    Optional.of(racks.get(id % racks.size())).filter(_ -> id < brokerCount)))
        .toList();
  }

  private List<Integer> nodeIds() {
    return Stream.concat(IntStream.rangeClosed(1, brokerCount).boxed(), CONTROLLER_IDS.stream())
        .toList();
  }

  private static Set<NodeRole> roles(int nodeId) {
    return Set.of(CONTROLLER_IDS.contains(nodeId) ? NodeRole.CONTROLLER : NodeRole.BROKER);
  }

  /** Advances to the next batch, simulates its restart and returns its node IDs. */
  private List<Integer> runNextBatch() {
    var act = (RollDecision.Execute) awaitDecision(RollDecision.Execute.class::isInstance);

    tracker.onBatchStarted(act);

    history = history.after(act);
    act.targets().keySet().forEach(id -> restartTimes.put(id, now.plusSeconds(1)));
    return List.copyOf(act.targets().keySet());
  }

  private RollDecision runToEnd() {
    while (restartTimes.size() < brokerCount) {
      runNextBatch();
    }
    return awaitDecision(RollDecision.Done.class::isInstance);
  }

  private void endWith(RollDecision.Done done) {
    tracker.onDecision(observe(Set.of()), done);
    tracker.onRollEnded(new RollOutcome.Finished(done));
  }

  /** Advances until the running batch is verified, without starting the next one. */
  private void completeBatch() {
    var next = awaitDecision(decision -> !(decision instanceof RollDecision.Wait));
    history = history.after(new RollDecision.Done(now, next.nodes(), List.of(), List.of()));
  }

  private RollDecision awaitDecision(Predicate<RollDecision> expected) {
    for (int polls = 0; polls < MAX_POLLS; polls++) {
      var decision = decide(observe(Set.of()));
      if (expected.test(decision)) {
        return decision;
      }
      assertThat(decision).as(decision.message()).isInstanceOf(RollDecision.Wait.class);
      history = history.after(decision);
      now = now.plus(POLL_INTERVAL);
    }
    throw new AssertionError("The planner never returned the expected decision");
  }

  private RollDecision decide(Observation observation) {
    history = Planner.track(observation.snapshot(), history, policy);
    var currentHistory = history;
    var decision = Planner.decide(observation.snapshot(), currentHistory, policy);
    tracker.onPlan(() -> Planner.plan(observation.snapshot(), currentHistory, policy));
    tracker.onDecision(observation, decision);
    return decision;
  }

  private Observation observe(Set<Integer> downNodeIds) {
    var nodes = new TreeMap<Integer, NodeStatus>();
    for (int id : nodeIds()) {
      nodes.put(id, nodeStatus(id, !downNodeIds.contains(id)).withChecks(clientChecks(id)));
    }
    var voters =
        CONTROLLER_IDS.stream()
            .map(
                id ->
                    new QuorumStatus.Replica(id, QuorumStatus.NO_DIRECTORY_ID, now.toEpochMilli()))
            .toList();
    var quorum =
        new QuorumStatus(
            OptionalInt.of(CONTROLLER_IDS.getFirst()), voters, List.of(), Duration.ofSeconds(2));
    return new Observation(
        new ClusterSnapshot(
            now,
            nodes,
            Observed.known(quorum, now),
            Observed.known(partitions(downNodeIds), now),
            Observed.known(Reassignments.of(Map.of()), now),
            Obstacles.NONE),
        clusterNodes());
  }

  /**
   * Returns a node that runs the desired revision once it has been restarted. Controllers already
   * do.
   */
  private NodeStatus nodeStatus(int id, boolean reachable) {
    boolean restarted = restartTimes.containsKey(id) || CONTROLLER_IDS.contains(id);
    var since = restartTimes.getOrDefault(id, OLD_START_TIME);
    return new NodeStatus(
        id,
        roles(id),
        Observed.known(
            new PlatformStatus(
                stoppedNodeIds.contains(id) ? ProcessState.ABSENT : ProcessState.RUNNING,
                since,
                reachable,
                "",
                restarted ? "b" : "a",
                "b",
                List.of()),
            now),
        Observed.known(LogRecoveryStatus.NOT_RECOVERING, now),
        Observed.known(reachable, now),
        Observed.known(!reachable, now),
        Observed.known(ConfigDiff.NONE, now),
        new ServerInfo(
            Optional.of(restarted ? "4.4" : "3.9"),
            Observed.known(faultyNodeIds.contains(id) ? List.of("/data") : List.of(), now)),
        StartupConfig.UNCHANGED);
  }

  private NodeChecks clientChecks(int id) {
    var check =
        new ListenerReport.Check(
            new ListenerProperty("EXTERNAL", ListenerProperty.Kind.CONNECTS, ""),
            "kafka:9094",
            Optional.of("Connection refused").filter(_ -> deadListenerIds.contains(id)));
    return new NodeChecks(
        Observed.known(new ListenerReport(List.of(check), Optional.empty(), Optional.empty()), now),
        List.of(),
        Optional.empty(),
        NodeChecks.NONE.storage(),
        Optional.empty(),
        Optional.empty(),
        Map.of(),
        NodeChecks.NONE.coordinatorsLoaded());
  }

  private static RollPolicy withSoak(RollPolicy base, Duration soak) {
    return new RollPolicy(
        base.timeouts(),
        base.maxParallel(),
        base.minIsrMargin(),
        base.continueWithNodesDown(),
        base.forbidOutages(),
        base.skippedNodes(),
        base.exemptions(),
        base.maintenanceWindows(),
        base.configApprovals(),
        base.expectedVersion(),
        new VerifyPolicy(soak, Set.of(), false));
  }

  private PartitionTable partitions(Set<Integer> downNodeIds) {
    var builder = PartitionTable.builder().topic("orders", 2);
    for (int partition = 0; partition < 2 * brokerCount; partition++) {
      int[] replicas = {
        1 + partition % brokerCount,
        1 + (partition + 1) % brokerCount,
        1 + (partition + 2 + partition / brokerCount) % brokerCount
      };
      int[] isr =
          Arrays.stream(replicas)
              .filter(id -> !downNodeIds.contains(id) && !laggingNodeIds.contains(id))
              .toArray();
      builder.partition(partition, isr.length == 0 ? -1 : isr[0], replicas, isr, new int[0]);
    }
    return builder.build();
  }
}
