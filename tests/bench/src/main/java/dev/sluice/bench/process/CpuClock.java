// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.process;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;

/**
 * Reads the total CPU time of a process with nanosecond resolution; see {@code
 * clock_getcpuclockid(3)}. The 10 ms resolution of {@code /proc} is too coarse. Requires 64-bit
 * Linux.
 */
@SuppressWarnings("restricted") // These clocks are available only through native calls.
final class CpuClock {

  private static final int CPUCLOCK_SCHED = 2;

  private static final int PID_SHIFT = 3;
  private static final double NANOS_PER_SECOND = 1e9;

  private static final MethodHandle CLOCK_GETTIME =
      Linker.nativeLinker()
          .downcallHandle(
              Linker.nativeLinker().defaultLookup().findOrThrow("clock_gettime"),
              FunctionDescriptor.of(JAVA_INT, JAVA_INT, ADDRESS));

  private CpuClock() {}

  /** Returns the CPU time in seconds, or NaN if the process does not exist. */
  static double seconds(long pid) {
    int clock = ((int) ~pid << PID_SHIFT) | CPUCLOCK_SCHED;
    try (var arena = Arena.ofConfined()) {
      var time = arena.allocate(JAVA_LONG, 2);
      int status = (int) CLOCK_GETTIME.invokeExact(clock, time);
      return status == 0
          ? time.getAtIndex(JAVA_LONG, 0) + time.getAtIndex(JAVA_LONG, 1) / NANOS_PER_SECOND
          : Double.NaN;
    } catch (Throwable t) {
      throw new IllegalStateException("Failed to call clock_gettime", t);
    }
  }
}
