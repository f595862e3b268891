// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that no process or directory is left behind when the owner, supervisor or reaper exits. */
@DisplayNameGeneration(DisplayNameGenerator.ReplaceUnderscores.class)
@Timeout(value = 4, unit = TimeUnit.MINUTES)
@Tag("integration")
class LocalClusterCleanupTest {

  private Process owner;
  private LocalCluster cluster;
  private ProcessHandle supervisor;
  private final List<ProcessHandle> descendants = new ArrayList<>();

  @BeforeEach
  void startOwner(@TempDir Path tempDir) throws Exception {
    Path errorFile = tempDir.resolve("owner.err");
    owner =
        new ProcessBuilder(
                JavaArguments.javaExecutable(),
                "-XX:TieredStopAtLevel=1",
                "--class-path",
                System.getProperty("java.class.path"),
                ClusterOwnerMain.class.getName())
            .redirectError(errorFile.toFile())
            .start();
    String dir = owner.inputReader(StandardCharsets.UTF_8).readLine();
    assertThat(dir).as(Files.readString(errorFile)).isNotNull();
    cluster = LocalCluster.attach(Path.of(dir));
    supervisor = ProcessHandle.of(cluster.supervisorPid()).orElseThrow();
    owner.descendants().forEach(descendants::add);
    assertThat(descendants)
        .extracting(ProcessHandle::pid)
        .contains(supervisor.pid(), cluster.node(1).pid())
        .hasSize(3);
  }

  @AfterEach
  void tearDown() throws IOException {
    descendants.forEach(ProcessHandle::destroyForcibly);
    owner.destroyForcibly();
    if (cluster != null) {
      ClusterDirectory.deleteRecursively(cluster.dir());
    }
  }

  @Test
  void shouldCleanUpWhenOwnerIsKilled() {
    owner.destroyForcibly();

    awaitCleanup();
  }

  @Test
  @Tag("acceptance")
  void shouldCleanUpWhenOwnerExitsWithoutClosing() throws Exception {
    owner.getOutputStream().close();

    awaitCleanup();
  }

  @Test
  @Tag("acceptance")
  void shouldKillPausedNodeWhenOwnerIsKilled() {
    cluster.node(1).pause();
    owner.destroyForcibly();

    awaitCleanup();
  }

  @Test
  void shouldCleanUpWhenSupervisorIsKilled() {
    supervisor.destroyForcibly();

    awaitCleanup();
  }

  @Test
  @Tag("acceptance")
  void shouldKillPausedNodeWhenSupervisorIsKilled() {
    cluster.node(1).pause();
    supervisor.destroyForcibly();

    awaitCleanup();
  }

  @Test
  @Tag("acceptance")
  void shouldCleanUpWhenSupervisorIsTerminated() {
    supervisor.destroy();

    awaitCleanup();
  }

  @Test
  @Tag("acceptance")
  void shouldStopNodesWhenSupervisorAndReaperAreKilled() {
    reaper().destroyForcibly();
    supervisor.destroyForcibly();

    awaitProcessesExited();
  }

  @Test
  @Tag("acceptance")
  void shouldReplaceKilledReaper() {
    long killedPid = reaper().pid();
    reaper().destroyForcibly();

    await()
        .atMost(60, SECONDS)
        .until(() -> reapers().stream().anyMatch(process -> process.pid() != killedPid));
    descendants.addAll(reapers());
    cluster.node(1).pause();
    supervisor.destroyForcibly();
    awaitCleanup();
  }

  private void awaitCleanup() {
    awaitProcessesExited();
    await().atMost(60, SECONDS).untilAsserted(() -> assertThat(cluster.dir()).doesNotExist());
  }

  private void awaitProcessesExited() {
    await()
        .atMost(60, SECONDS)
        .untilAsserted(() -> assertThat(descendants).noneMatch(LocalClusterCleanupTest::isRunning));
  }

  private ProcessHandle reaper() {
    return reapers().getFirst();
  }

  /**
   * Returns the running reapers, excluding children that have forked but not yet executed the
   * shell.
   */
  private List<ProcessHandle> reapers() {
    return supervisor.children().filter(child -> isReaper(child) && isRunning(child)).toList();
  }

  private static boolean isReaper(ProcessHandle process) {
    return process
        .info()
        .arguments()
        .filter(arguments -> List.of(arguments).contains("sluice-orphan-reaper"))
        .isPresent();
  }

  /** Treats a zombie process as not running. */
  private static boolean isRunning(ProcessHandle process) {
    Path statFile = Path.of("/proc", Long.toString(process.pid()), "stat");
    try {
      return process.isAlive() && !Files.readString(statFile).contains(") Z ");
    } catch (IOException _) {
      return Files.exists(Path.of("/proc")) ? false : process.isAlive();
    }
  }
}
