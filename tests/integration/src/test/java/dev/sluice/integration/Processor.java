package dev.sluice.integration;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/** Sets CPU affinity and scheduling policies with {@code taskset} and {@code chrt}. */
final class Processor {

  /** The lowest real-time priority, which still preempts all normal threads. */
  private static final String FIRST = "1";

  private Processor() {}

  /**
   * Returns whether there are at least two CPUs, both tools, and permission to use real-time
   * scheduling.
   */
  static boolean canBeChosen() throws InterruptedException {
    return Runtime.getRuntime().availableProcessors() > 1
        && Child.find("taskset").isPresent()
        && Child.find("chrt").isPresent()
        && Child.run(List.of("chrt", "-r", FIRST, "true"), "").exitStatus() == 0;
  }

  /** Pins the current and future threads of a process to the given CPUs. */
  static void choose(long pid, String which) throws InterruptedException {
    run("taskset", "-a", "-c", "-p", which, Long.toString(pid));
  }

  /** Applies {@code SCHED_IDLE} to all threads of a process. */
  static void giveWay(long pid) throws InterruptedException {
    run("chrt", "-a", "-i", "-p", "0", Long.toString(pid));
  }

  /**
   * Applies {@code SCHED_RR} to the existing threads that match a name prefix (at most 15
   * characters).
   *
   * <p>Idle priority for the competing threads is not enough, because the kernel sometimes lets
   * them run until the next tick.
   */
  static void comeFirst(long pid, String... names) throws InterruptedException, IOException {
    var threads = Path.of("/proc", Long.toString(pid), "task");
    try (var all = Files.newDirectoryStream(threads)) {
      for (var thread : all) {
        if (Arrays.stream(names).anyMatch(name(thread)::startsWith)) {
          run("chrt", "-r", "-p", FIRST, thread.getFileName().toString());
        }
      }
    }
  }

  private static String name(Path thread) {
    try {
      return Files.readString(thread.resolve("comm"));
    } catch (IOException _) {
      return ""; // The thread has exited.
    }
  }

  private static void run(String... command) throws InterruptedException {
    var words = new ArrayList<String>();
    Collections.addAll(words, command);
    var child = Child.run(List.copyOf(words), "");
    assertThat(child.exitStatus()).as("%s: %s", words, child.output()).isZero();
  }
}
