package dev.sluice.bench.load;

/** Measures elapsed time and the CPU time of a variant's process. */
final class CpuStopwatch {

  private static final double NANOS_PER_SECOND = 1e9;

  private final long pid;
  private final long startNanos;
  private final double startCpuSeconds;

  private CpuStopwatch(long pid) {
    this.pid = pid;
    this.startCpuSeconds = cpuSeconds(pid);
    this.startNanos = System.nanoTime();
  }

  /**
   * Starts measuring.
   *
   * @param pid the process ID, or 0 to measure only elapsed time
   */
  static CpuStopwatch start(long pid) {
    return new CpuStopwatch(pid);
  }

  LoadResult stop() {
    double seconds = (System.nanoTime() - startNanos) / NANOS_PER_SECOND;
    return new LoadResult(seconds, cpuSeconds(pid) - startCpuSeconds);
  }

  private static double cpuSeconds(long pid) {
    return pid == 0 ? Double.NaN : CpuClock.seconds(pid);
  }
}
