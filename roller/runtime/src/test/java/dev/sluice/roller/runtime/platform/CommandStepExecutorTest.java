// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.StepExecutor;
import dev.sluice.roller.runtime.model.RollNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class CommandStepExecutorTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final RollNode NODE = new RollNode(3, Set.of(NodeRole.BROKER), Optional.empty());
  private static final NodeChange STEP =
      new NodeChange.Preparing(
          Steps.running(List.of(MaintenanceStep.WHILE_STOPPED), Instant.EPOCH), Optional.empty());

  @TempDir private Path dir;
  private Instant now = Instant.EPOCH;

  private CommandStepExecutor executor(String script) {
    var template = new CommandTemplate(List.of("sh", "-c", "cd \"$0\"; " + script, dir.toString()));
    return new CommandStepExecutor(
        Map.of(STEP.steps().current(), new StepCommand(template, Duration.ofMinutes(1))),
        (command, _) -> command.expand(NODE, Map.of()),
        dir,
        () -> now);
  }

  @ParameterizedTest
  @MethodSource("dev.sluice.roller.runtime.StoredFormats#folders")
  void shouldReadResultOfCommandThatEarlierBuildRan(Path folder) throws Exception {
    MaintenanceStep hook = MaintenanceStep.WHILE_STOPPED;
    Path commands = folder.resolve("failed-hook");
    String runId = Files.readAllLines(commands.resolve("node-1/run")).getFirst();
    Instant startedAt = Instant.parse(runId.substring(runId.indexOf(' ') + 1));
    var command = new StepCommand(new CommandTemplate(List.of("unused")), Duration.ofMinutes(1));
    var executor =
        new CommandStepExecutor(
            Map.of(hook, command), (_, _) -> List.of(), commands, () -> startedAt);

    var result = executor.poll(1, new Steps(List.of(hook), Steps.Status.RUNNING, startedAt, ""));

    assertThat(result.orElseThrow().message()).contains("exited with status 1");
  }

  private static StepResult awaitResult(StepExecutor executor) {
    return await()
        .atMost(TIMEOUT)
        .until(() -> executor.poll(NODE.id(), STEP.steps()), Optional::isPresent)
        .orElseThrow();
  }

  @Test
  void shouldReportExitStatusAndEndOfOutput() throws Exception {
    var executor = executor("seq 100000; echo disk full on {id} >&2; exit 7");
    executor.start(NODE.id(), STEP);

    assertThat(((StepResult.Failed) awaitResult(executor)).reason())
        .contains("exited with status 7", "disk full on 3")
        .hasSizeLessThan(1_000);
  }

  @Test
  void shouldAdoptCommandOfEarlierRoller() throws Exception {
    executor("mkfifo gate; cat gate").start(NODE.id(), STEP);
    var successor = executor("false");
    await().atMost(TIMEOUT).until(() -> Files.exists(dir.resolve("gate")));

    assertThat(successor.poll(NODE.id(), STEP.steps())).isEmpty();
    assertThatThrownBy(() -> successor.start(NODE.id(), STEP))
        .hasMessageContaining("still running");

    Files.writeString(dir.resolve("gate"), "open");
    assertThat(awaitResult(successor)).isEqualTo(new StepResult.Succeeded());
    assertThat(
            executor("false").poll(NODE.id(), Steps.running(STEP.owedSteps(), now.plusSeconds(1))))
        .as("a later run that never started")
        .contains(new StepResult.Lost());
  }

  @Test
  void shouldRetryKilledCommandOnlyInLaterRoller() throws Exception {
    var executor = executor("kill -9 $PPID $$");
    executor.start(NODE.id(), STEP);

    assertThat(awaitResult(executor)).isEqualTo(new StepResult.Failed("was killed (no output)"));
    assertThat(executor("true").poll(NODE.id(), STEP.steps())).contains(new StepResult.Lost());
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void shouldKillProcessTreeOnTimeout() throws Exception {
    var executor =
        executor(
            "(sleep 600 & echo $! >pids); setsid sleep 600 & echo $! >>pids; echo patching; touch started; wait");
    executor.start(NODE.id(), STEP);
    await().atMost(TIMEOUT).until(() -> Files.exists(dir.resolve("started")));
    var children =
        Files.readAllLines(dir.resolve("pids")).stream()
            .map(pid -> ProcessHandle.of(Long.parseLong(pid)).orElseThrow())
            .toList();
    now = now.plusSeconds(61);

    assertThat(((StepResult.Failed) awaitResult(executor)).reason())
        .contains("timed out after", "patching");
    assertThat(children).hasSize(2);
    await()
        .atMost(TIMEOUT)
        .until(() -> children.stream().allMatch(child -> child.info().command().isEmpty()));
  }
}
