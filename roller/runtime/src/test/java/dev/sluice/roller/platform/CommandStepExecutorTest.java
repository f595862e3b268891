package dev.sluice.roller.platform;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.planner.change.MaintenanceStep;
import dev.sluice.planner.change.StepResult;
import dev.sluice.planner.journal.NodeMaintenance;
import dev.sluice.planner.observe.NodeRole;
import dev.sluice.roller.RollNode;
import dev.sluice.roller.StepExecutor;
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

class CommandStepExecutorTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final RollNode NODE = new RollNode(3, Set.of(NodeRole.BROKER), Optional.empty());
  private static final NodeMaintenance STEP =
      new NodeMaintenance(
          3,
          List.of(MaintenanceStep.WHILE_STOPPED),
          NodeMaintenance.Status.RUNNING,
          Instant.EPOCH,
          Optional.empty(),
          "",
          Optional.empty());

  @TempDir private Path dir;
  private Instant now = Instant.EPOCH;

  private CommandStepExecutor executor(String script) {
    var template = new CommandTemplate(List.of("sh", "-c", "cd \"$0\"; " + script, dir.toString()));
    return new CommandStepExecutor(
        Map.of(STEP.step(), new StepCommand(template, Duration.ofMinutes(1))),
        (command, _) -> command.expand(NODE, Map.of()),
        dir,
        () -> now);
  }

  private static StepResult awaitResult(StepExecutor executor) {
    return await()
        .atMost(TIMEOUT)
        .until(() -> executor.poll(STEP), Optional::isPresent)
        .orElseThrow();
  }

  @Test
  void shouldReportExitStatusAndEndOfOutput() throws Exception {
    var executor = executor("seq 100000; echo disk full on {id} >&2; exit 7");
    executor.start(STEP);

    assertThat(((StepResult.Failed) awaitResult(executor)).reason())
        .contains("exited with status 7", "disk full on 3")
        .hasSizeLessThan(1_000);
  }

  @Test
  void shouldAdoptCommandOfEarlierRoller() throws Exception {
    executor("mkfifo gate; cat gate").start(STEP);
    var successor = executor("false");
    await().atMost(TIMEOUT).until(() -> Files.exists(dir.resolve("gate")));

    assertThat(successor.poll(STEP)).isEmpty();
    assertThatThrownBy(() -> successor.start(STEP)).hasMessageContaining("still running");

    Files.writeString(dir.resolve("gate"), "open");
    assertThat(awaitResult(successor)).isEqualTo(new StepResult.Succeeded());
    assertThat(executor("false").poll(STEP.started(now.plusSeconds(1))))
        .as("a later run that never started")
        .contains(new StepResult.Lost());
  }

  @Test
  void shouldRetryKilledCommandOnlyInLaterRoller() throws Exception {
    var executor = executor("kill -9 $PPID $$");
    executor.start(STEP);

    assertThat(awaitResult(executor)).isEqualTo(new StepResult.Failed("was killed (no output)"));
    assertThat(executor("true").poll(STEP)).contains(new StepResult.Lost());
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void shouldKillProcessTreeOnTimeout() throws Exception {
    var executor =
        executor(
            "(sleep 600 & echo $! >pids); setsid sleep 600 & echo $! >>pids; echo patching; touch started; wait");
    executor.start(STEP);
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
