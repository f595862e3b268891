package dev.sluice.app.management;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.Planner;
import dev.sluice.planner.RollDecision;
import dev.sluice.planner.RollHistory;
import dev.sluice.planner.RollPolicy;
import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.NodeStatus;
import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.PartitionTable;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.ProcessState;
import dev.sluice.planner.snapshot.QuorumStatus;
import dev.sluice.planner.snapshot.Reassignments;
import dev.sluice.planner.snapshot.RecoveryStatus;
import dev.sluice.planner.snapshot.Role;
import dev.sluice.roller.Actuator.Performed;
import dev.sluice.roller.Observation;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the dashboard's roll view with the real planner and simulated nodes. Saves screenshots in
 * {@code target/screenshots}.
 */
class DashboardRollTest {

  private static final Path PICTURES = Path.of("target", "screenshots");
  private static final int BROKERS = 9;
  private static final int MOST_LOOKS = 100;
  private static final Duration BETWEEN_LOOKS = Duration.ofSeconds(10);
  private static final RollPolicy POLICY = RollPolicy.DEFAULT.withMaxParallel(3);

  @TempDir private Path directory;
  private final RollStatusTracker scribe = new RollStatusTracker();
  private final Map<Integer, Instant> started = new TreeMap<>();
  private RollHistory memory = RollHistory.EMPTY;
  private Instant now = Instant.parse("2026-01-01T10:00:00Z");

  @Test
  void batches_are_shown_done_under_way_and_to_come_with_what_keeps_them_small() throws Exception {
    try (var browser = Browser.startFor(DashboardRollTest.class, directory);
        var server = RollStatusServer.start(0, Optional.empty(), scribe, () -> "")) {
      browser.open("http://127.0.0.1:" + server.port() + "/");
      browser.awaitText("#roll-body", "It has not looked at the servers yet.");
      browser.awaitText("#live[data-live=yes]", "live");

      act(server);
      browser.awaitText(".batch[data-is=now]", "under way");
      var second = act(server);
      now = now.plus(BETWEEN_LOOKS);
      decide(server, look(Set.copyOf(second)));

      browser.awaitText(".batch[data-is=done]", "back after");
      browser.awaitText(".batch[data-is=now]", second.getFirst() + " under way");
      assertThat(browser.text(".batch[data-is=next]")).contains("3 · broker", "to come", "about");
      assertThat(browser.text("#roll-body")).contains("What waits on what", "are steady again");
      assertThat(browser.text("[aria-label='partitions that keep batches small']"))
          .contains("cannot join because of", "orders");
      assertThat(browser.text(".progress")).contains("2 of 9 servers are steady");
      browser.resize(1280, 1250);
      browser.screenshot(PICTURES.resolve("roll.png"));
      browser.prefer("dark");
      browser.screenshot(PICTURES.resolve("roll-dark.png"));
      browser.resize(390, 1600);
      browser.screenshot(PICTURES.resolve("roll-narrow.png"));

      ended(server, new RollOutcome.Stopped("time is up"));
      browser.awaitText("[data-roll]", "stopped");
      assertThat(browser.text("#roll-body .failure")).contains("time is up");
    }
  }

  /** Advances to the next batch, simulates its restart and returns its node IDs. */
  private List<Integer> act(RollStatusServer server) {
    var act = awaitAct(server);
    var done = new ArrayList<Performed>();
    act.targets().keySet().forEach(id -> done.add(new Performed(id, Optional.empty())));
    for (var listener : List.<RollListener>of(scribe, server)) {
      listener.acting(act);
      listener.acted(act, done);
    }
    memory = memory.after(act);
    act.targets().keySet().forEach(id -> started.put(id, now.plusSeconds(1)));
    return List.copyOf(act.targets().keySet());
  }

  private RollDecision.Act awaitAct(RollStatusServer server) {
    for (int looks = 0; looks < MOST_LOOKS; looks++) {
      switch (decide(server, look(Set.of()))) {
        case RollDecision.Act act -> {
          return act;
        }
        case RollDecision.Hold hold -> memory = memory.after(hold);
        case RollDecision plan ->
            throw new AssertionError("Expected an act, found " + plan.sentence());
      }
      now = now.plus(BETWEEN_LOOKS);
    }
    throw new AssertionError("Expected an act, found that it only waits");
  }

  private RollDecision decide(RollStatusServer server, Observation look) {
    var then = memory;
    var plan = Planner.next(look.view(), then, POLICY);
    for (var listener : List.<RollListener>of(scribe, server)) {
      listener.foresaw(() -> Planner.forecast(look.view(), then, POLICY));
      listener.decided(look, plan);
    }
    return plan;
  }

  private void ended(RollStatusServer server, RollOutcome outcome) {
    List.<RollListener>of(scribe, server).forEach(listener -> listener.ended(outcome));
  }

  private Observation look(Set<Integer> away) {
    var servers = new TreeMap<Integer, NodeStatus>();
    for (int id = 1; id <= BROKERS; id++) {
      servers.put(id, server(id, !away.contains(id)));
    }
    var quorum = new QuorumStatus(OptionalInt.of(99), List.of(), List.of(), Duration.ofSeconds(2));
    return Observation.of(
        new ClusterSnapshot(
            now,
            servers,
            Observed.known(quorum, now),
            Observed.known(partitions(away), now),
            Observed.known(Reassignments.NONE, now),
            Optional.empty()));
  }

  /** Returns a node that runs the desired revision once it has been restarted. */
  private NodeStatus server(int id, boolean answers) {
    boolean anew = started.containsKey(id);
    var since = started.getOrDefault(id, now.minus(Duration.ofDays(3)));
    return new NodeStatus(
        id,
        Set.of(Role.BROKER),
        Observed.known(
            new PlatformStatus(
                ProcessState.RUNNING, since, answers, "", anew ? "b" : "a", "b", List.of()),
            now),
        Observed.known(RecoveryStatus.NOT_RECOVERING, now),
        Observed.known(answers, now),
        Observed.known(!answers, now),
        Observed.known(ConfigDiff.NONE, now));
  }

  private static PartitionTable partitions(Set<Integer> away) {
    var all = PartitionTable.builder().topic("orders", 2);
    for (int number = 0; number < 2 * BROKERS; number++) {
      int[] replicas = {
        1 + number % BROKERS,
        1 + (number + 1) % BROKERS,
        1 + (number + 2 + number / BROKERS) % BROKERS
      };
      int[] inSync = Arrays.stream(replicas).filter(id -> !away.contains(id)).toArray();
      all.partition(number, replicas, inSync);
    }
    return all.build();
  }
}
