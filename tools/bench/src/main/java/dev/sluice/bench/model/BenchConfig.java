package dev.sluice.bench.model;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Collectors;

/**
 * The parameters of a benchmark run.
 *
 * @param gigabytes overrides the volume of each workload's {@link Schedule}
 * @param warmUpGigabytes overrides the warm-up volume and its time limit
 * @param rounds overrides the number of rounds and their time limit
 * @param variants the selected variants that are available on this machine
 * @param idleConnections the connection count for the idle and drain measurements
 * @param fixedRateLingerMs the producer's {@code linger.ms} in the latency workload
 * @param seed the seed for the order of variants within a round
 * @param variantCpu the CPU to which variants are pinned, if any
 */
public record BenchConfig(
    Optional<Double> gigabytes,
    Optional<Double> warmUpGigabytes,
    Optional<Integer> rounds,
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
  }

  /** Returns a workload's schedule with the overrides applied. */
  public Schedule schedule(Workload workload) {
    var defaults = workload.defaultSchedule();
    double roundGigabytes = gigabytes.orElse(defaults.gigabytes());
    return new Schedule(
        roundGigabytes,
        warmUpGigabytes
            .map(total -> (int) Math.max(1, Math.round(total / roundGigabytes)))
            .orElse(defaults.warmUpRounds()),
        warmUpGigabytes.isPresent() ? Double.POSITIVE_INFINITY : defaults.warmUpSeconds(),
        rounds.orElse(defaults.minRounds()),
        rounds.isPresent() ? 0 : defaults.seconds());
  }

  /** Returns the selected variants that apply to a workload. */
  public List<ProxyVariant> variants(Workload workload) {
    return workload.variants().stream().filter(variants::contains).toList();
  }

  /** Returns the number of direct throughput measurements used to choose the fixed rate. */
  public int calibrationRounds() {
    return Math.min(schedule(Workload.LATENCY).minRounds(), MAX_CALIBRATION_ROUNDS);
  }

  /** Returns the command line that reproduces a workload. */
  public String command(Workload workload) {
    return String.format(
        Locale.ROOT,
        "tools/bench/run --workloads %s%s%s%s --connections %d --linger-ms %d --variants %s --seed %d",
        workload.label(),
        gigabytes.map(value -> " --gb " + value).orElse(""),
        warmUpGigabytes.map(value -> " --warmup-gb " + value).orElse(""),
        rounds.map(value -> " --rounds " + value).orElse(""),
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
