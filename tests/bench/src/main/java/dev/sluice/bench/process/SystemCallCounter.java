// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.process;

import java.io.IOException;
import java.util.OptionalLong;

/**
 * Counts the system calls of a process with {@code perf}, which usually requires root. {@code
 * /proc/PID/io} omits {@code recv}, {@code send} and {@code epoll_wait}, and {@code strace} slows a
 * proxy down so much that its reads grow.
 */
public final class SystemCallCounter {

  private static final String EVENT = "raw_syscalls:sys_enter";

  private SystemCallCounter() {}

  /** Runs the load, and returns the count meanwhile, or empty if it cannot be determined. */
  public static OptionalLong during(long pid, Runnable load) throws InterruptedException {
    Process perf;
    try {
      // perf counts while its command runs. This one reports its start, and ends with its input.
      perf =
          new ProcessBuilder(
                  "perf",
                  "stat",
                  "-x,",
                  "-e",
                  EVENT,
                  "-p",
                  Long.toString(pid),
                  "--",
                  "sh",
                  "-c",
                  "echo; cat")
              .redirectErrorStream(true)
              .start();
      var _ = perf.inputReader().readLine();
    } catch (IOException _) {
      load.run();
      return OptionalLong.empty();
    }
    try {
      load.run();
      perf.getOutputStream().close();
      var count =
          perf.inputReader()
              .lines()
              .filter(line -> line.matches("\\d+,," + EVENT + ",.*"))
              .mapToLong(line -> Long.parseLong(line.substring(0, line.indexOf(','))))
              .findFirst();
      return perf.waitFor() == 0 ? count : OptionalLong.empty();
    } catch (IOException _) {
      return OptionalLong.empty();
    } finally {
      perf.destroy();
    }
  }
}
