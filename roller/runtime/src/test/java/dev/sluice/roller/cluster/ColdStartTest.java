package dev.sluice.roller.cluster;

import static dev.sluice.planner.observe.NodeRole.BROKER;
import static dev.sluice.planner.observe.NodeRole.CONTROLLER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.planner.change.NodeEvent;
import dev.sluice.planner.change.StepResult;
import dev.sluice.planner.observe.PlatformStatus;
import dev.sluice.planner.observe.ProcessState;
import dev.sluice.roller.ImmediateStepExecutor;
import dev.sluice.roller.Platform;
import dev.sluice.roller.RollNode;
import dev.sluice.roller.StepExecutor;
import dev.sluice.roller.platform.CommandPlatform;
import dev.sluice.roller.platform.CommandTemplate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses controllers 1 to 3 and brokers 4 and 5. */
class ColdStartTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final Set<Integer> running = ConcurrentHashMap.newKeySet();
  private final Set<Integer> unreachable = ConcurrentHashMap.newKeySet();
  private final List<Integer> started = new CopyOnWriteArrayList<>();

  @Test
  void shouldStartOnlyNodesThatAreSelectedAndStillStopped() throws Exception {
    unreachable.add(3);
    var coldStart = plan(id -> id != 5);
    assertThat(coldStart.batches()).containsExactly(List.of(1, 2), List.of(4));

    running.add(2);
    coldStart.start(_ -> {}, (_, _) -> {});

    assertThat(started).containsExactly(1, 4);
  }

  @Test
  void shouldStartBrokersWhenOnlyControllersRun() throws Exception {
    running.addAll(Set.of(1, 2, 3));

    assertThat(plan(_ -> true).batches()).containsExactly(List.of(4, 5));
  }

  @Test
  void shouldStartNothingWhenClusterIsMerelyUnreachable() throws Exception {
    running.addAll(Set.of(1, 2, 4));

    assertThat(plan(_ -> true).batches()).isEmpty();
  }

  @Test
  void shouldReportNodeThatFailsAgain() throws Exception {
    var coldStart = plan(id -> id == 2);
    assertThat(coldStart.findFailure()).isEmpty();

    coldStart.start(_ -> {}, (_, _) -> {});

    assertThat(coldStart.findFailure()).contains("Node 2 failed after it was started: bad config");
  }

  @Test
  void shouldJournalAndRunRestartCommandsOfControllersBeforeBrokers(@TempDir Path dir)
      throws Exception {
    var journal = new ArrayList<String>();

    var stoppedSince =
        plan(commandPlatform("touch started-{id}", dir), id -> id != 3 && id != 5)
            .start(
                _ -> {},
                (id, event) -> {
                  boolean ended = event instanceof NodeEvent.StepEnded;
                  assertThat(Files.exists(dir.resolve("started-" + id))).isEqualTo(ended);
                  journal.add((ended ? "end " : "start ") + id);
                });

    assertThat(stoppedSince).containsOnlyKeys(1, 2, 4);
    assertThat(journal).containsExactly("start 1", "start 2", "end 1", "end 2", "start 4", "end 4");
  }

  @Test
  void shouldFinishBatchButStartNoBrokerWhenCommandFails(@TempDir Path dir) throws Exception {
    var coldStart = plan(commandPlatform("test {id} != 1", dir), _ -> true);
    var lastSteps = new TreeMap<Integer, NodeEvent>();

    assertThatThrownBy(() -> coldStart.start(_ -> {}, lastSteps::put))
        .hasMessageContainingAll("Cannot start node 1", "exited with status 1");

    assertThat(lastSteps).containsOnlyKeys(1, 2, 3);
    assertThat(lastSteps.values()).allMatch(NodeEvent.StepEnded.class::isInstance);
  }

  private static Platform commandPlatform(String script, Path dir) {
    return new CommandPlatform(
        new CommandPlatform.Commands(
            new CommandTemplate(List.of("sh", "-c", "cd \"$0\"; " + script, dir.toString())),
            new CommandTemplate(List.of("echo", "state=stopped")),
            Optional.empty(),
            Optional.empty(),
            TIMEOUT,
            TIMEOUT),
        new TreeMap<>(),
        dir);
  }

  private ColdStart plan(IntPredicate selected) throws InterruptedException {
    return plan(new CrashingPlatform(), selected);
  }

  private static ColdStart plan(Platform platform, IntPredicate selected)
      throws InterruptedException {
    var nodes =
        IntStream.rangeClosed(1, 5)
            .mapToObj(
                id -> new RollNode(id, Set.of(id <= 3 ? CONTROLLER : BROKER), Optional.empty()))
            .toList();
    return new ColdStart(platform, nodes, selected, TIMEOUT);
  }

  private final class CrashingPlatform implements Platform {
    @Override
    public String name() {
      return "crashing";
    }

    @Override
    public PlatformStatus status(RollNode node) throws IOException {
      if (unreachable.contains(node.id())) {
        throw new IOException("no route to host");
      }
      return new PlatformStatus(
          running.contains(node.id()) ? ProcessState.RUNNING : ProcessState.CANNOT_START,
          Instant.ofEpochSecond(started.contains(node.id()) ? 2 : 1),
          false,
          "bad config",
          "",
          "",
          List.of());
    }

    @Override
    public StepExecutor stepExecutor(List<RollNode> nodes) {
      return new ImmediateStepExecutor(
          id -> {
            started.add(id);
            return new StepResult.Succeeded();
          });
    }

    @Override
    public List<String> logTail(RollNode node, int maxLines) {
      return List.of();
    }
  }
}
