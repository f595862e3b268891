package dev.sluice.bench;

/** Measures elapsed time and the CPU time of a variant's process. */
final class CpuStopwatch {

  private static final double NANOS = 1e9;

  private final long pid;
  private final long begin;
  private final double cpu;

  private CpuStopwatch(long pid) {
    this.pid = pid;
    this.cpu = cpu(pid);
    this.begin = System.nanoTime();
  }

  /**
   * Starts measuring.
   *
   * @param pid the process ID, or 0 to measure only elapsed time
   */
  static CpuStopwatch of(long pid) {
    return new CpuStopwatch(pid);
  }

  LoadResult end() {
    double seconds = (System.nanoTime() - begin) / NANOS;
    return new LoadResult(seconds, cpu(pid) - cpu);
  }

  private static double cpu(long pid) {
    return pid == 0 ? Double.NaN : CpuClock.seconds(pid);
  }
}
