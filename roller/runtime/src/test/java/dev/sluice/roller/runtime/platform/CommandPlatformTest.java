// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.roller.planner.change.HookCommands;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.roller.runtime.StepExecutor;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.platform.CommandPlatform.Commands;
import dev.sluice.roller.runtime.platform.Platform.ProcessExit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CommandPlatformTest {

  private static final RollNode NODE = new RollNode(3, Set.of(NodeRole.BROKER), Optional.empty());

  private final NodeChange restartStep =
      new NodeChange.Preparing(
          Steps.running(List.of(MaintenanceStep.RESTART), Instant.now()), Optional.empty());

  @TempDir private Path dir;

  /** Generous, because starting a shell can be slow on a busy machine. */
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private CommandPlatform platform(String restart, String status, Optional<String> revision) {
    return platform(restart, status, revision, TIMEOUT);
  }

  private CommandPlatform platform(
      String restart, String status, Optional<String> revision, Duration statusTimeout) {
    return new CommandPlatform(
        new Commands(
            Optional.empty(),
            shell(restart),
            shell(status),
            revision.map(CommandPlatformTest::shell),
            Optional.of(shell("echo one; echo two; echo three")),
            statusTimeout,
            TIMEOUT,
            Map.of()),
        new TreeMap<>(Map.of(3, Map.of("host", "kafka 3"))),
        dir);
  }

  private static CommandTemplate shell(String script) {
    return new CommandTemplate(List.of("/bin/sh", "-c", script, "sh", "{id}", "{host}"));
  }

  @Test
  void shouldNotRevealArgumentsInErrors() {
    var command = new CommandTemplate(List.of("false", "--token=hunter2"));
    var timeout = Duration.ofMinutes(1);
    var commands =
        new CommandPlatform.Commands(
            Optional.empty(),
            command,
            command,
            Optional.empty(),
            Optional.empty(),
            timeout,
            timeout,
            Map.of());
    var brokers =
        Stream.of(1, 2)
            .map(id -> new RollNode(id, Set.of(NodeRole.BROKER), Optional.empty()))
            .toList();

    assertThatThrownBy(() -> new CommandResult(1, "denied").outputOrThrow(command.arguments()))
        .hasMessage("'false' exited with status 1: denied");
    assertThat(CommandPlatform.findSharedCommand(commands, brokers, Map.of()))
        .contains("nodes 1 and 2 share the command 'false' and its arguments");
  }

  @Test
  void shouldLeaveShellSyntaxAndEscapedBracesAlone() {
    var template =
        new CommandTemplate(
            List.of("rm /data/${id}/{id} ${KAFKA_HOME} ${a:-{id}}", "awk '\\{print}' \\{id} {a}"));

    assertThat(template.expand(NODE, Map.of("a", "{id}$1")))
        .containsExactly("rm /data/${id}/3 ${KAFKA_HOME} ${a:-3}", "awk '{print}' {id} {id}$1");
    assertThat(template.placeholders(NODE)).containsExactly("id", "id", "a");
  }

  @Test
  void shouldSayHowToRemoveOrSkipUnreachableBroker() {
    var platform = platform("true", "echo no route to host; exit 255", Optional.empty());

    assertThatThrownBy(() -> platform.verify(List.of(NODE), Set.of()))
        .hasMessageContainingAll("no route to host", "sluice roll forget", "{ id: 3, skip: true }");
  }

  @Test
  void shouldSayHowToAcceptUnknownHostKey() {
    var platform =
        platform("true", "echo Host key verification failed.; exit 255", Optional.empty());

    assertThatThrownBy(() -> platform.verify(List.of(NODE), Set.of()))
        .hasMessageContaining("fingerprint")
        .hasMessageNotContainingAny("skip", "forget");
  }

  @Test
  void shouldReportStartTimeAndRevisionsOfRunningNode() throws Exception {
    var status =
        platform(
                "true",
                "echo state=running; echo since=1700000000; echo anything else",
                Optional.of("echo running=a; echo desired=b"))
            .status(NODE);

    assertThat(status.processState()).isEqualTo(ProcessState.RUNNING);
    assertThat(status.since()).isEqualTo(Instant.ofEpochSecond(1_700_000_000));
    assertThat(status.runningRevision()).isEqualTo("a");
    assertThat(status.desiredRevision()).isEqualTo("b");
  }

  @Test
  void shouldNotDescribeStoppedUnitAsSuccess() throws IOException {
    assertThat(StatusCommandOutput.parse("ActiveState=inactive\nResult=success").reason())
        .startsWith("the unit is stopped");
  }

  @Test
  void shouldDescribeFailedProcessByItsExitStatus() throws IOException {
    assertThat(StatusCommandOutput.parse("state=failed\nexit=137").reason())
        .isEqualTo("its exit status is 137");
    assertThat(StatusCommandOutput.parse("state=running\nsince=1700000000\nexit=137").reason())
        .isEmpty();
  }

  @Test
  void shouldParseSystemctlOutput() throws IOException {
    var active =
        StatusCommandOutput.parse(
            "ActiveState=active\nExecMainStartTimestamp=@1700000000\nResult=success");
    var crashing =
        StatusCommandOutput.parse(
            "ActiveState=activating\nSubState=auto-restart\nExecMainExitTimestamp=@1700000009\nResult=exit-code");

    assertThat(active.processState()).isEqualTo(ProcessState.RUNNING);
    assertThat(crashing.processState()).isEqualTo(ProcessState.CANNOT_START);
    assertThat(crashing.reason()).isEqualTo("the unit failed with result 'exit-code'");
    assertThat(crashing.since()).isEqualTo(Instant.ofEpochSecond(1_700_000_009));
  }

  @Test
  void shouldTreatExitedUnitAsStoppedUnlessItMayHaveLeftDaemon() throws IOException {
    String exited = "ActiveState=active\nSubState=exited\nExecMainStartTimestamp=@1700000000\n";

    assertThat(StatusCommandOutput.parse(exited + "processes=0\nstrays=0").processState())
        .isEqualTo(ProcessState.ABSENT);
    assertThat(StatusCommandOutput.parse(exited + "ExecMainStatus=143").processState())
        .isEqualTo(ProcessState.ABSENT);
    for (String strays : List.of("strays=1", "")) {
      assertThat(StatusCommandOutput.parse(exited + "processes=0\n" + strays).processState())
          .isEqualTo(ProcessState.RUNNING);
    }
    assertThat(StatusCommandOutput.parse(exited + "processes=1").processState())
        .isEqualTo(ProcessState.RUNNING);
    assertThat(StatusCommandOutput.parse(exited + "ExecMainStatus=0").processState())
        .isEqualTo(ProcessState.RUNNING);
  }

  @Test
  void shouldTreatActivatingUnitWithKafkaProcessAsRunning() throws IOException {
    var status =
        StatusCommandOutput.parse(
            "ActiveState=activating\nSubState=start-post\nMainPID=7\nExecMainStartTimestamp=@1700000000");

    assertThat(status.processState()).isEqualTo(ProcessState.RUNNING);
  }

  @ParameterizedTest
  @CsvSource({
    "success, 1, 0, false, it exited with status 0",
    "exit-code, 1, 143, false, it exited with status 143",
    "success, 2, 15, false, it ended on signal 15",
    "signal, 2, 9, true, it was killed by signal 9",
    "exit-code, 1, 137, true, it was killed by signal 9 (exit status 137)",
    "timeout, 1, 143, true, systemd killed it after a timeout",
    "timeout, 0, 0, true, systemd killed it after a timeout",
    "oom-kill, 2, 9, true, it was killed for lack of memory",
    "core-dump, 3, 6, true, it dumped core on signal 6"
  })
  void shouldRememberExitOfUnitAfterNextStart(
      String result, int code, int status, boolean killed, String description) throws Exception {
    var platform = platformWithStatusFile();

    observe(
        platform,
        "ActiveState=inactive ExecMainStartTimestamp=@10 Result=%s ExecMainCode=%d ExecMainStatus=%d"
            .formatted(result, code, status));
    observe(
        platform, "ActiveState=active ExecMainStartTimestamp=@20 ExecMainCode=0 ExecMainStatus=0");

    assertThat(exitOf(platform, 10)).contains(new ProcessExit(killed, description));
    assertThat(exitOf(platform, 20)).isEmpty();
  }

  @Test
  void shouldNotReportExitOfUnitThatSystemdHasUnloaded() throws Exception {
    var platform = platformWithStatusFile();

    observe(platform, "ActiveState=active ExecMainStartTimestamp=@10");
    observe(platform, "ActiveState=inactive Result=success ExecMainCode=0 ExecMainStatus=0");

    assertThat(exitOf(platform, 10)).isEmpty();
  }

  @Test
  void shouldAttributeExitStatusToProcessThatEnded() throws Exception {
    var platform = platformWithStatusFile();

    observe(platform, "state=running since=10 exit=137");
    observe(platform, "state=running since=10 exit=137");
    observe(platform, "state=stopping since=10 exit=137");
    assertThat(exitOf(platform, 10)).isEmpty();

    observe(platform, "state=stopped exit=143");
    observe(platform, "state=failed exit=137"); // A process that was never seen running.
    observe(platform, "state=running since=20 exit=137");
    observe(platform, "state=running since=30 exit=137");

    assertThat(exitOf(platform, 10)).map(ProcessExit::killed).contains(false);
    assertThat(exitOf(platform, 20)).map(ProcessExit::killed).contains(true);
    assertThat(exitOf(platform, 30)).isEmpty();
  }

  @Test
  void shouldForgetOnlyOldestExitsOfNodeInCrashLoop() {
    var exits = new ProcessExits();
    exits.record(1, Instant.EPOCH, ProcessExits.fromStatus(0));

    for (int i = 0; i <= ProcessExits.MAX_EXITS_PER_NODE; i++) {
      exits.record(2, Instant.ofEpochSecond(i), ProcessExits.fromStatus(1));
    }

    assertThat(exits.find(2, Instant.EPOCH)).isEmpty();
    assertThat(exits.find(2, Instant.ofEpochSecond(1))).isPresent();
    assertThat(exits.find(1, Instant.EPOCH)).isPresent();
  }

  @Test
  void shouldUseStorageOfStatusCommandForAllLogDirs() throws Exception {
    var platform = platformWithStatusFile();
    var logDirs = List.of("/a", "/b");

    observe(platform, "state=running since=10 storage=id=x");
    assertThat(platform.storageIds(NODE, logDirs)).isEqualTo(Map.of("/a", "id=x", "/b", "id=x"));
    observe(platform, "state=running since=10 storage=");
    assertThat(platform.storageIds(NODE, logDirs)).isEmpty();
  }

  private CommandPlatform platformWithStatusFile() {
    return platform("true", "cat " + dir.resolve("status"), Optional.empty());
  }

  private void observe(CommandPlatform platform, String pairs) throws Exception {
    Files.writeString(dir.resolve("status"), pairs.replace(' ', '\n'));
    var _ = platform.status(NODE);
  }

  private static Optional<ProcessExit> exitOf(CommandPlatform platform, long startedAtSeconds) {
    return platform.exitOf(NODE, Instant.ofEpochSecond(startedAtSeconds));
  }

  @Test
  void shouldFailOnIncompleteOutput() {
    assertThatThrownBy(() -> platform("true", "echo state=running", Optional.empty()).status(NODE))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("must print the process start time");
    assertThatThrownBy(() -> platform("true", "echo what; exit 4", Optional.empty()).status(NODE))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("exited with status 4");
    assertThatThrownBy(
            () ->
                platform("true", "echo state=stopped", Optional.of("echo running=a")).status(NODE))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("desired=...");
  }

  @Test
  void shouldKillCommandAndDescendantsOnTimeout() throws Exception {
    var pidFile = dir.resolve("started");
    var script = "sleep 600 & echo $! > %s; sleep 600".formatted(pidFile);
    for (var timeout = Duration.ofSeconds(1);
        !hasCompleteLine(pidFile);
        timeout = timeout.multipliedBy(2)) {
      // Retry with a longer timeout if the script was killed before it wrote the PID.
      var platform = platform("true", script, Optional.empty(), timeout);
      assertThatThrownBy(() -> platform.status(NODE))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("timed out after");
    }
    long pid = Long.parseLong(Files.readString(pidFile).strip());
    await().atMost(TIMEOUT).until(() -> !isRunning(pid));
  }

  private static boolean hasCompleteLine(Path file) throws IOException {
    return Files.exists(file) && Files.readString(file).endsWith("\n");
  }

  /** Treats a zombie process as not running. */
  private static boolean isRunning(long pid) {
    try {
      return !Files.readString(Path.of("/proc", Long.toString(pid), "stat")).contains(") Z ");
    } catch (IOException _) {
      return false;
    }
  }

  @Test
  void shouldExpandPlaceholdersWithoutWordSplitting() throws Exception {
    var out = dir.resolve("out");
    var platform =
        platform(
            "echo \"$1 $2\" >> " + out,
            "echo state=running; echo since=2026-01-01T00:00:00Z",
            Optional.empty());

    assertThat(restart(platform)).isEqualTo(new StepResult.Succeeded());
    assertThat(Files.readAllLines(out)).containsExactly("3 kafka 3");
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void shouldRunSingleRestartCommandOnceAndOutsideProcessGroupOfRoller() throws Exception {
    var script = "cd %s; cat /proc/$$/stat >>stat; mkfifo gate; cat gate".formatted(dir);
    var executor = stepExecutor(platform(script, "true", Optional.empty()));
    assertThat(executor.steps()).containsExactly(MaintenanceStep.RESTART);
    executor.start(NODE.id(), restartStep);
    await().atMost(TIMEOUT).until(() -> Files.exists(dir.resolve("gate")));

    var successor = stepExecutor(platform(script, "true", Optional.empty()));
    try {
      assertThat(successor.poll(NODE.id(), restartStep.steps())).isEmpty();
      assertThatThrownBy(() -> successor.start(NODE.id(), restartStep))
          .hasMessageContaining("still running");
    } finally {
      Files.writeString(dir.resolve("gate"), "open");
    }

    assertThat(awaitResult(successor)).isEqualTo(new StepResult.Succeeded());
    assertThat(Files.readAllLines(dir.resolve("stat"))).hasSize(1);
    assertThat(processGroup(dir.resolve("stat")))
        .isNotEqualTo(processGroup(Path.of("/proc/self/stat")));
  }

  private static String processGroup(Path statFile) throws IOException {
    String stat = Files.readString(statFile);
    return stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[2];
  }

  private static StepExecutor stepExecutor(CommandPlatform platform) {
    return platform.stepExecutor(List.of(NODE));
  }

  private StepResult restart(CommandPlatform platform) throws IOException {
    var executor = stepExecutor(platform);
    executor.start(NODE.id(), restartStep);
    return awaitResult(executor);
  }

  private StepResult awaitResult(StepExecutor executor) {
    return await()
        .atMost(TIMEOUT)
        .until(() -> executor.poll(NODE.id(), restartStep.steps()), Optional::isPresent)
        .orElseThrow();
  }

  @Test
  void shouldCompareHooksByOperatorsScriptAndNotByWayToHost() {
    var unit = new SystemdUnit("kafka", "kafka-controller", Optional.empty(), List.of());
    var hooks =
        Map.of(
            MaintenanceStep.WHILE_STOPPED,
                new StepCommand(unit.hook("patch-host", TIMEOUT), TIMEOUT),
            MaintenanceStep.ROLLBACK,
                new StepCommand(unit.hook("mv /data/{id} .", TIMEOUT), TIMEOUT));
    var commands =
        new Commands(
            Optional.of(unit.stop()),
            unit.start(),
            unit.status(),
            Optional.empty(),
            Optional.empty(),
            TIMEOUT,
            TIMEOUT,
            hooks);
    var names = new TreeMap<>(Map.of(3, Map.of("host", "a"), 4, Map.of("host", "alias-of-a")));
    var nodes = List.of(NODE, new RollNode(4, Set.of(NodeRole.CONTROLLER), Optional.empty()));

    HookCommands compared = new CommandPlatform(commands, names, dir).hookCommands(nodes);

    assertThat(compared.areSame(MaintenanceStep.WHILE_STOPPED, 3, 4)).isTrue();
    assertThat(compared.areSame(MaintenanceStep.ROLLBACK, 3, 4)).isFalse();
  }

  @Test
  void shouldReportNodesThatShareCommand() {
    var perNode = new CommandTemplate(List.of("ssh", "{host}", "systemctl", "restart", "kafka"));
    var shared = new CommandTemplate(List.of("systemctl", "restart", "kafka"));
    var nodes = List.of(NODE, new RollNode(4, Set.of(NodeRole.CONTROLLER), Optional.empty()));
    var variables = Map.of(3, Map.of("host", "a"), 4, Map.of("host", "b"));

    assertThat(CommandPlatform.findSharedCommand(commands(perNode, perNode), nodes, variables))
        .isEmpty();
    assertThat(CommandPlatform.findSharedCommand(commands(shared, perNode), nodes, variables))
        .contains("nodes 3 and 4 share the command 'systemctl' and its arguments");
    assertThat(
            CommandPlatform.findSharedCommand(
                commands(perNode, perNode),
                nodes,
                Map.of(3, Map.of("host", "a"), 4, Map.of("host", "a"))))
        .contains("nodes 3 and 4 share the command 'ssh' and its arguments");
  }

  private static Commands commands(CommandTemplate restart, CommandTemplate status) {
    return new Commands(
        Optional.empty(),
        restart,
        status,
        Optional.empty(),
        Optional.empty(),
        Duration.ofSeconds(1),
        Duration.ofSeconds(1),
        Map.of());
  }

  @Test
  void shouldAllowBackgroundProcessToOutliveRestartCommand() throws Exception {
    var releaseFile = dir.resolve("release");
    var markerFile = dir.resolve("mark");
    var script =
        "(while [ ! -e %s ]; do sleep 0.05; done; touch %s) & exit 0"
            .formatted(releaseFile, markerFile);
    var platform = platform(script, "true", Optional.empty());

    assertThat(restart(platform)).isEqualTo(new StepResult.Succeeded());
    Files.createFile(releaseFile);

    await().atMost(TIMEOUT).untilAsserted(() -> assertThat(markerFile).exists());
  }

  @Test
  void shouldReportExitCodeAndOutputWhenRestartFails() throws IOException {
    var result = restart(platform("echo no such unit >&2; exit 5", "true", Optional.empty()));

    assertThat(((StepResult.Failed) result).reason()).contains("status 5", "no such unit");
  }

  @Test
  void shouldReportUndefinedPlaceholder() {
    var platform =
        new CommandPlatform(
            new Commands(
                Optional.empty(),
                new CommandTemplate(List.of("true")),
                new CommandTemplate(List.of("echo", "{rack}")),
                Optional.empty(),
                Optional.empty(),
                Duration.ofSeconds(1),
                Duration.ofSeconds(1),
                Map.of()),
            new TreeMap<>(),
            dir);

    assertThatThrownBy(() -> platform.status(NODE))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("{rack} for node 3");
  }

  @Test
  void shouldReturnLastLogLines() {
    assertThat(platform("true", "true", Optional.empty()).logTail(NODE, 2))
        .containsExactly("two", "three");
  }

  @ParameterizedTest
  @CsvSource({"1min 30s, true", "1min 31s, false", "infinity, false"})
  void shouldNoticeKillAfterWrapperScriptHasFailed(String stopTimeout, boolean killed) {
    var properties =
        Map.of(
            "Result",
            "exit-code",
            "ExecMainCode",
            "1",
            "ExecMainStatus",
            "143",
            "ExecMainExitTimestampMonotonic",
            "10000000",
            "InactiveEnterTimestampMonotonic",
            "100200000",
            "TimeoutStopUSec",
            stopTimeout);

    assertThat(SystemdExits.parse(properties)).map(ProcessExit::killed).contains(killed);
  }
}
