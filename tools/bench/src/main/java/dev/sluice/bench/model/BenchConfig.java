package dev.sluice.bench.model;

import java.util.List;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.stream.Collectors;

/**
 * The parameters of a benchmark run.
 *
 * @param gigabytes the volume of record values in each phase
 * @param warmUpGigabytes the unmeasured volume sent through each variant first
 * @param rounds the number of measured rounds, at least 1
 * @param variants the selected variants that are available on this machine
 * @param idleConnections the connection count for the idle and drain measurements
 * @param fixedRateLingerMs the producer's {@code linger.ms} in the latency workload
 * @param seed the seed for the order of variants within a round
 * @param variantCpu the CPU to which variants are pinned, if any
 */
public record BenchConfig(
    double gigabytes,
    double warmUpGigabytes,
    int rounds,
    List<ProxyVariant> variants,
    List<Workload> workloads,
    int idleConnections,
    int fixedRateLingerMs,
    long seed,
    OptionalInt variantCpu) {

  private static final int MAX_CALIBRATION_ROUNDS = 3;

  public BenchConfig {
    variants = List.copyOf(variants);
    workloads = List.copyOf(workloads);
    if (!(gigabytes > 0) || !(warmUpGigabytes > 0) || rounds < 1) {
      throw new IllegalArgumentException(
          "--gb (%s), --warmup-gb (%s) and --rounds (%d) must be positive"
              .formatted(gigabytes, warmUpGigabytes, rounds));
    }
  }

  /** Returns the selected variants that apply to a workload. */
  public List<ProxyVariant> variants(Workload workload) {
    return workload.variants().stream().filter(variants::contains).toList();
  }

  /** Returns the number of direct throughput measurements used to choose the fixed rate. */
  public int calibrationRounds() {
    return Math.min(rounds, MAX_CALIBRATION_ROUNDS);
  }

  /** Returns the command line that reproduces a workload. */
  public String command(Workload workload) {
    return String.format(
        Locale.ROOT,
        "tools/bench/run --workloads %s --gb %s --warmup-gb %s --rounds %d --connections %d --linger-ms %d --variants %s --seed %d",
        workload.label(),
        gigabytes,
        warmUpGigabytes,
        rounds,
        idleConnections,
        fixedRateLingerMs,
        variants(workload).stream().map(ProxyVariant::label).collect(Collectors.joining(",")),
        seed);
  }

  public String describePinning() {
    return variantCpu.isPresent()
        ? "broker, stub and clients on CPU 0, the variant on CPU "
            + variantCpu.getAsInt()
            + " (taskset)"
        : "none (requires taskset and two CPUs)";
  }
}
