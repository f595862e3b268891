package dev.sluice.bench;

import java.util.List;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.stream.Collectors;

/**
 * The parameters of a benchmark run.
 *
 * @param gigabytes the volume of record values in each phase
 * @param warmGigabytes the unmeasured volume sent through each variant first
 * @param rounds the number of measured rounds, at least 1
 * @param arms the selected variants that are available on this machine
 * @param idleConnections the connection count for the idle and drain measurements
 * @param pacedLingerMillis the producer's {@code linger.ms} in the latency workload
 * @param seed the seed for the order of variants within a round
 * @param armCpu the CPU to which variants are pinned, if any
 */
record BenchPlan(
    double gigabytes,
    double warmGigabytes,
    int rounds,
    List<Variant> arms,
    List<Workload> workloads,
    int idleConnections,
    int pacedLingerMillis,
    long seed,
    OptionalInt armCpu) {

  private static final int MOST_CALIBRATIONS = 3;

  BenchPlan {
    arms = List.copyOf(arms);
    workloads = List.copyOf(workloads);
    if (!(gigabytes > 0) || !(warmGigabytes > 0) || rounds < 1) {
      throw new IllegalArgumentException(
          "Expected sizes above 0 and at least one round, found %s GB, %s GB to warm, %d rounds"
              .formatted(gigabytes, warmGigabytes, rounds));
    }
  }

  /** Returns the selected variants that apply to a workload. */
  List<Variant> arms(Workload workload) {
    return workload.arms().stream().filter(arms::contains).toList();
  }

  /** Returns the number of direct throughput measurements used to choose the fixed rate. */
  int calibrations() {
    return Math.min(rounds, MOST_CALIBRATIONS);
  }

  /** Returns the command line that reproduces a workload. */
  String command(Workload workload) {
    return String.format(
        Locale.ROOT,
        "tools/bench/run --workloads %s --gb %s --warm-gb %s --rounds %d --connections %d --linger %d --arms %s --seed %d",
        workload.label(),
        gigabytes,
        warmGigabytes,
        rounds,
        idleConnections,
        pacedLingerMillis,
        arms(workload).stream().map(Variant::label).collect(Collectors.joining(",")),
        seed);
  }

  String pinning() {
    return armCpu.isPresent()
        ? "broker, stub and clients on CPU 0, the arm on CPU " + armCpu.getAsInt() + " (taskset)"
        : "nothing is pinned: taskset or a second CPU is missing";
  }
}
