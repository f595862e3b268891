package dev.sluice.integration.abuse;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.Subprocess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/** Sets CPU affinity and scheduling policies with {@code taskset} and {@code chrt}. */
final class CpuScheduling {

  /** The lowest real-time priority, which still preempts all normal threads. */
  private static final String REALTIME_PRIORITY = "1";

  private CpuScheduling() {}

  /**
   * Returns whether there are at least two CPUs, both tools, and permission to use real-time
   * scheduling.
   */
  static boolean isSupported() throws InterruptedException {
    return Runtime.getRuntime().availableProcessors() > 1
        && Subprocess.findOnPath("taskset").isPresent()
        && Subprocess.findOnPath("chrt").isPresent()
        && Subprocess.run(List.of("chrt", "-r", REALTIME_PRIORITY, "true"), "").exitStatus() == 0;
  }

  /** Pins the current and future threads of a process to the given CPUs. */
  static void setAffinity(long pid, String cpuList) throws InterruptedException {
    run("taskset", "-a", "-c", "-p", cpuList, Long.toString(pid));
  }

  /** Applies {@code SCHED_IDLE} to all threads of a process. */
  static void setIdlePriority(long pid) throws InterruptedException {
    run("chrt", "-a", "-i", "-p", "0", Long.toString(pid));
  }

  /**
   * Applies {@code SCHED_RR} to the existing threads that match a name prefix (at most 15
   * characters).
   *
   * <p>Idle priority for the competing threads is not enough, because the kernel sometimes lets
   * them run until the next tick.
   */
  static void setRealtimePriority(long pid, String... namePrefixes)
      throws InterruptedException, IOException {
    var taskDir = Path.of("/proc", Long.toString(pid), "task");
    try (var tasks = Files.newDirectoryStream(taskDir)) {
      for (var thread : tasks) {
        if (Arrays.stream(namePrefixes).anyMatch(threadName(thread)::startsWith)) {
          run("chrt", "-r", "-p", REALTIME_PRIORITY, thread.getFileName().toString());
        }
      }
    }
  }

  private static String threadName(Path thread) {
    try {
      return Files.readString(thread.resolve("comm"));
    } catch (IOException _) {
      return ""; // The thread has exited.
    }
  }

  private static void run(String... command) throws InterruptedException {
    var arguments = new ArrayList<String>();
    Collections.addAll(arguments, command);
    var result = Subprocess.run(List.copyOf(arguments), "");
    assertThat(result.exitStatus()).as("%s: %s", arguments, result.output()).isZero();
  }
}
