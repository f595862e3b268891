// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.hosts;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.integration.fixture.Subprocess;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

/**
 * Runs Bash scripts as one user on one of the {@link TestHosts}. A script starts in the user's home
 * directory, and ends at the first command that fails.
 */
record HostShell(Path hostsDir, String name, String user) {

  private static final Path RUN = TestHosts.SCRIPTS.resolve("run");
  private static final int O_RDONLY = 0;
  private static final int CLONE_NEWNET = 0x40000000;

  HostShell as(String otherUser) {
    return new HostShell(hostsDir, name, otherUser);
  }

  /** Asserts that the script succeeds, and returns its output. */
  String run(String script) throws IOException, InterruptedException {
    return run(script, 0);
  }

  /** Asserts the script's exit status, and returns its output. */
  String run(String script, int expectedStatus) throws IOException, InterruptedException {
    try (var process = start(script)) {
      assertThat(process.awaitExit(RollTestHarness.ROLL_TIMEOUT))
          .as("%s@%s: %s%n%s", user, name, script, process.output())
          .isEqualTo(expectedStatus);
      return process.output().stripTrailing();
    }
  }

  /** Starts the script in the background. Any signal to the returned process acts as SIGKILL. */
  SluiceProcess start(String script) throws IOException {
    return SluiceProcess.start(RUN, hostsDir.toString(), name, user, script);
  }

  /** Creates or replaces a file, and creates its directory if necessary. */
  void write(String path, String content) throws InterruptedException {
    String script = "mkdir -p \"$(dirname '%1$s')\"; cat > '%1$s'".formatted(path);
    var result =
        Subprocess.run(List.of(RUN.toString(), hostsDir.toString(), name, user, script), content);
    assertThat(result.exitStatus()).as(result.output()).isZero();
  }

  /** Returns how often the host has booted, including its first boot. */
  int bootCount() throws IOException {
    return Files.readAllLines(hostsDir.resolve(name, "boots")).size();
  }

  /** Keeps the host away after its next reboot, until {@link #powerOn}. */
  void stayAwayAfterReboot() throws IOException {
    Files.createFile(hostsDir.resolve(name, "powered-off"));
  }

  void powerOn() throws IOException {
    Files.deleteIfExists(hostsDir.resolve(name, "powered-off"));
  }

  boolean isAway() {
    return !Files.exists(hostsDir.resolve(name, "pid"));
  }

  /** Returns the path at which the test can access a file that has an absolute path on the host. */
  Path machinePath(String hostPath) throws IOException {
    return Path.of(systemdProcDir(), "root", hostPath);
  }

  /**
   * Calls the task on a new thread that is in the host's network, but cannot resolve the hosts'
   * names. Threads and processes that the task starts inherit that network. An admin client or a
   * producer that it returns therefore works from any thread.
   */
  <T> T callInNetwork(Callable<T> task) throws Exception {
    var result = new CompletableFuture<T>();
    Runnable call =
        () -> {
          try {
            enterNetwork(systemdProcDir() + "/ns/net");
            result.complete(task.call());
          } catch (Throwable e) {
            result.completeExceptionally(e);
          }
        };
    Thread.ofPlatform().daemon().start(call);
    return result.get();
  }

  private String systemdProcDir() throws IOException {
    return "/proc/" + Files.readString(hostsDir.resolve(name, "pid")).strip();
  }

  private static void enterNetwork(String namespace) throws Throwable {
    try (var arena = Arena.ofConfined()) {
      int fd =
          (int) libc("open", ADDRESS, JAVA_INT).invoke(arena.allocateFrom(namespace), O_RDONLY);
      int status = (int) libc("setns", JAVA_INT, JAVA_INT).invoke(fd, CLONE_NEWNET);
      libc("close", JAVA_INT).invoke(fd);
      assertThat(status).as("result of setns for %s", namespace).isZero();
    }
  }

  @SuppressWarnings("restricted") // The tests run with native access.
  private static MethodHandle libc(String function, MemoryLayout... parameters) {
    var linker = Linker.nativeLinker();
    return linker.downcallHandle(
        linker.defaultLookup().findOrThrow(function), FunctionDescriptor.of(JAVA_INT, parameters));
  }
}
