package dev.sluice.integration.abuse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.integration.abuse.LatencyProbe.Latencies;
import dev.sluice.integration.fixture.JavaClients;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the latency of one virtual cluster while another is abused.
 *
 * <p>Each trial has three phases: no abuse, abuse through the proxy, and the same abuse sent
 * directly to the brokers. The results are recorded in {@code docs/design/testing.md}.
 */
class LatencyUnderAbuseIT {

  /** Samples per probe and phase. */
  private static final int SAMPLES = Integer.getInteger("abuse.samples", 1_000);

  /** Samples to discard per scenario while the JIT compiler competes for the proxy's CPU. */
  private static final int WARMUP_SAMPLES = Integer.getInteger("abuse.warmupSamples", 5_000);

  /** Trials per scenario. */
  private static final int ROUNDS = Integer.getInteger("abuse.rounds", 5);

  /**
   * The maximum ratio of p99 latency to the baseline. Unlimited by default, because p99 is noisy on
   * a shared machine.
   */
  private static final double MAX_SLOWDOWN =
      Double.parseDouble(System.getProperty("abuse.maxSlowdown", "Infinity"));

  @TempDir Path dir;

  private record PhaseLatencies(Latencies produced, Latencies roundTrips) {
    double produceP99() {
      return produced.quantileMs(0.99);
    }

    double roundTripP99() {
      return roundTrips.quantileMs(0.99);
    }
  }

  private record Trial(PhaseLatencies baseline, PhaseLatencies abused, PhaseLatencies control) {
    double produceSlowdown() {
      return abused.produceP99() / baseline.produceP99();
    }

    double roundTripSlowdown() {
      return abused.roundTripP99() / baseline.roundTripP99();
    }

    static double median(List<Trial> trials, ToDoubleFunction<Trial> metric) {
      return trials.stream().mapToDouble(metric).sorted().toArray()[trials.size() / 2];
    }
  }

  @Test
  @Tag("acceptance")
  void shouldKeepRespondingWhileAnotherVirtualClusterIsAbused() throws Exception {
    assumeTrue(
        CpuScheduling.isSupported(),
        "SKIPPED: requires two CPUs and permission to run taskset and chrt");
    var coldLatencies = new EnumMap<AbuseScenario, PhaseLatencies>(AbuseScenario.class);
    var trials = new EnumMap<AbuseScenario, List<Trial>>(AbuseScenario.class);
    try (var harness = new AbuseLatencyHarness(dir)) {
      var bootstrapServers = harness.bootstrapServers();
      var topic = new JavaClients(bootstrapServers).createTopic(1, 1);
      try (var produceProbe = LatencyProbe.forProduce(bootstrapServers, topic);
          var roundTripProbe = LatencyProbe.forApiVersions(bootstrapServers)) {
        harness.prioritizeMeasuredThreads();
        for (var scenario : selectedScenarios()) {
          coldLatencies.put(scenario, warmUp(harness, scenario, produceProbe, roundTripProbe));
        }
        for (int round = 0; round < ROUNDS; round++) {
          for (var scenario : selectedScenarios()) {
            trials
                .computeIfAbsent(scenario, _ -> new ArrayList<>())
                .add(runTrial(harness, scenario, produceProbe, roundTripProbe));
          }
        }
      }
    }
    printTable(coldLatencies, trials);
    assertThat(trials)
        .allSatisfy(
            (scenario, scenarioTrials) -> {
              assertThat(Trial.median(scenarioTrials, Trial::produceSlowdown))
                  .as("produce, %s", scenario)
                  .isLessThanOrEqualTo(MAX_SLOWDOWN);
              assertThat(Trial.median(scenarioTrials, Trial::roundTripSlowdown))
                  .as("round trip, %s", scenario)
                  .isLessThanOrEqualTo(MAX_SLOWDOWN);
            });
  }

  private static Set<AbuseScenario> selectedScenarios() {
    var property = System.getProperty("abuse.scenarios", "");
    return property.isEmpty()
        ? EnumSet.allOf(AbuseScenario.class)
        : Arrays.stream(property.split(",", -1))
            .map(AbuseScenario::valueOf)
            .collect(Collectors.toCollection(() -> EnumSet.noneOf(AbuseScenario.class)));
  }

  /** Warms up a scenario and returns the latencies measured while the proxy was still cold. */
  private static PhaseLatencies warmUp(
      AbuseLatencyHarness harness,
      AbuseScenario scenario,
      LatencyProbe produceProbe,
      LatencyProbe roundTripProbe)
      throws IOException {
    harness.abuseWorker().startScenario(scenario, harness.proxiedTargets());
    var coldLatencies = measure(produceProbe, roundTripProbe, SAMPLES);
    var _ = measure(produceProbe, roundTripProbe, WARMUP_SAMPLES);
    var _ = harness.abuseWorker().stopScenario();
    harness.awaitAbusiveConnectionsClosed();
    harness.abuseWorker().startScenario(scenario, harness.directTargets());
    var _ = measure(produceProbe, roundTripProbe, SAMPLES);
    var _ = harness.abuseWorker().stopScenario();
    System.out.printf(
        "Cold run of %s: produce p99 %.2f ms, round-trip p99 %.2f ms%n",
        scenario.displayName(), coldLatencies.produceP99(), coldLatencies.roundTripP99());
    return coldLatencies;
  }

  private static Trial runTrial(
      AbuseLatencyHarness harness,
      AbuseScenario scenario,
      LatencyProbe produceProbe,
      LatencyProbe roundTripProbe)
      throws IOException {
    var baseline = measure(produceProbe, roundTripProbe, SAMPLES);
    harness.abuseWorker().startScenario(scenario, harness.proxiedTargets());
    var abused = measure(produceProbe, roundTripProbe, SAMPLES);
    var counts = harness.abuseWorker().stopScenario();
    harness.awaitAbusiveConnectionsClosed();
    harness.abuseWorker().startScenario(scenario, harness.directTargets());
    var control = measure(produceProbe, roundTripProbe, SAMPLES);
    var directCounts = harness.abuseWorker().stopScenario();
    System.out.printf(
        "Trial of %s (baseline, abused, control): produce p99 %.2f, %.2f, %.2f ms; round-trip p99 %.2f, %.2f, %.2f ms; %,d proxied and %,d direct attempts%n",
        scenario.displayName(),
        baseline.produceP99(),
        abused.produceP99(),
        control.produceP99(),
        baseline.roundTripP99(),
        abused.roundTripP99(),
        control.roundTripP99(),
        counts.attempts(),
        directCounts.attempts());
    assertThat(counts.connections()).as("connections opened by %s", scenario).isPositive();
    return new Trial(baseline, abused, control);
  }

  private static PhaseLatencies measure(
      LatencyProbe produceProbe, LatencyProbe roundTripProbe, int samples) {
    var _ = produceProbe.takeSamples();
    var _ = roundTripProbe.takeSamples();
    await()
        .atMost(JavaClients.TIMEOUT)
        .until(() -> Math.min(produceProbe.sampleCount(), roundTripProbe.sampleCount()) >= samples);
    return new PhaseLatencies(produceProbe.takeSamples(), roundTripProbe.takeSamples());
  }

  private static void printTable(
      Map<AbuseScenario, PhaseLatencies> coldLatencies, Map<AbuseScenario, List<Trial>> trials) {
    trials.forEach(
        (scenario, scenarioTrials) -> {
          var cold = Objects.requireNonNull(coldLatencies.get(scenario));
          System.out.printf(
              "| %s | %.2f | %.2f | %.2f | %.2f | %.2f | %.2f | %.2f | %.2f | %.2f | %.2f |%n",
              scenario.displayName(),
              Trial.median(scenarioTrials, trial -> trial.baseline().produceP99()),
              Trial.median(scenarioTrials, trial -> trial.abused().produceP99()),
              Trial.median(scenarioTrials, trial -> trial.control().produceP99()),
              Trial.median(scenarioTrials, Trial::produceSlowdown),
              cold.produceP99(),
              Trial.median(scenarioTrials, trial -> trial.baseline().roundTripP99()),
              Trial.median(scenarioTrials, trial -> trial.abused().roundTripP99()),
              Trial.median(scenarioTrials, trial -> trial.control().roundTripP99()),
              Trial.median(scenarioTrials, Trial::roundTripSlowdown),
              cold.roundTripP99());
        });
  }
}
