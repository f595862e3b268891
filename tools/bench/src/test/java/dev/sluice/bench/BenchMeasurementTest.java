package dev.sluice.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.sluice.bench.load.CpuClock;
import dev.sluice.bench.load.Latencies;
import dev.sluice.bench.load.LoadRequest;
import dev.sluice.bench.load.LoadResult;
import dev.sluice.bench.load.SendSchedule;
import dev.sluice.bench.model.BenchMetric;
import dev.sluice.bench.model.MedianConfidenceInterval;
import dev.sluice.bench.model.ProxyVariant;
import dev.sluice.bench.model.Sample;
import dev.sluice.bench.model.Schedule;
import dev.sluice.bench.model.Workload;
import dev.sluice.bench.model.WorkloadResult;
import dev.sluice.bench.process.FileDescriptorLimit;
import dev.sluice.bench.process.ResidentMemoryReader;
import dev.sluice.bench.report.ResultTables;
import dev.sluice.bench.report.TargetTable;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BenchMeasurementTest {

  @Test
  void shouldComputeAndFormatMedian() {
    assertThat(MedianConfidenceInterval.of(List.of(4.0, 1.0, 2.0, 3.0)).median()).isEqualTo(2.5);
    assertThat(MedianConfidenceInterval.of(List.of(3.0, 1.0, 2.0)).format(1))
        .isEqualTo("2.0 (1.0–3.0)");
    assertThat(MedianConfidenceInterval.of(List.of(3.0, -1.0, 2.0)).formatSigned(1))
        .isEqualTo("+2.0 (−1.0 to +3.0)");
  }

  @Test
  void shouldChooseNarrowestIntervalWith95PercentConfidence() {
    var seven =
        MedianConfidenceInterval.of(IntStream.rangeClosed(1, 7).mapToObj(Double::valueOf).toList());
    assertThat(seven.lower()).isEqualTo(1);
    assertThat(seven.upper()).isEqualTo(7);
    assertThat(seven.confidence()).isCloseTo(0.984, within(0.001));
    var eleven =
        MedianConfidenceInterval.of(
            IntStream.rangeClosed(1, 11).mapToObj(Double::valueOf).toList());
    assertThat(eleven.lower()).isEqualTo(2);
    assertThat(eleven.upper()).isEqualTo(10);
    assertThat(eleven.confidence()).isCloseTo(0.988, within(0.001));
    assertThat(MedianConfidenceInterval.of(List.of(1.0)).confidence()).isZero();
  }

  @Test
  void shouldParseRssFromProcStatus() {
    assertThat(ResidentMemoryReader.parse("Name:\ta\nVmRSS:\t    2048 kB\n")).isEqualTo(2 << 20);
  }

  @Test
  void shouldAdvanceCpuClockWhileProcessRuns() {
    long self = ProcessHandle.current().pid();
    double before = CpuClock.seconds(self);
    double now = before;
    while (now <= before) {
      now = CpuClock.seconds(self);
    }
    assertThat(before).isPositive();
  }

  @Test
  void shouldComputeRatiosWithinRounds() {
    var result =
        new WorkloadResult(
            Workload.SMALL,
            List.of(
                cpuSample(1, ProxyVariant.SLUICE, 2),
                cpuSample(1, ProxyVariant.HAPROXY, 1),
                cpuSample(2, ProxyVariant.SLUICE, 12),
                cpuSample(2, ProxyVariant.HAPROXY, 4),
                cpuSample(3, ProxyVariant.SLUICE, 7)));
    assertThat(
            result.ratio(BenchMetric.CPU, ProxyVariant.SLUICE, ProxyVariant.HAPROXY).orElseThrow())
        .isEqualTo(MedianConfidenceInterval.of(List.of(2.0, 3.0)));
    assertThat(new ResultTables(result, "Kroxylicious 0.12.0").markdown())
        .contains("7.000 (2.000–12.000)")
        .contains("× 2.50 (2.00–3.00)")
        .contains("≤ 1.25")
        .contains("**no**")
        .doesNotContain("relay");
  }

  @Test
  void shouldMeetTargetOnlyIfItsWholeIntervalDoes() {
    assertThat(metadataTarget(1.1, 1.2, 1.3, 1.4, 1.5, 1.6, 1.7))
        .contains("1.40 (1.10–1.70)", "| yes ");
    assertThat(metadataTarget(1.1, 1.2, 1.3, 1.4, 1.5, 1.6, 2.1)).contains("**median only**");
    assertThat(metadataTarget(1.1, 1.2, 1.3)).contains("**median only**");
    assertThat(metadataTarget(1.1, 1.2, 1.3, 2.1, 2.1, 2.1, 2.1)).contains("**no**");
    assertThat(metadataTarget()).contains("**not measured**");
  }

  private static String metadataTarget(double... ratios) {
    var samples = new ArrayList<Sample>();
    for (int i = 0; i < ratios.length; i++) {
      samples.add(new Sample(i + 1, ProxyVariant.RELAY, BenchMetric.METADATA_CPU, 1));
      samples.add(new Sample(i + 1, ProxyVariant.SLUICE, BenchMetric.METADATA_CPU, ratios[i]));
    }
    return targetRow(new WorkloadResult(Workload.METADATA, samples), "Metadata");
  }

  private static String targetRow(WorkloadResult result, String text) {
    var table = new TargetTable(List.of(result));
    assertThat(table.allMet()).as("the other targets were not measured").isFalse();
    return table.markdown().lines().filter(line -> line.contains(text)).findFirst().orElseThrow();
  }

  @Test
  void shouldMissTargetIfOneClientFailsInOneRound() {
    var samples =
        IntStream.rangeClosed(1, 21)
            .mapToObj(
                round ->
                    new Sample(
                        round,
                        ProxyVariant.SLUICE,
                        BenchMetric.HANDSHAKE_FAILURES,
                        round == 4 ? 1 : 0))
            .toList();
    assertThat(targetRow(new WorkloadResult(Workload.HANDSHAKES, samples), "failures"))
        .contains("**no**");
  }

  @Test
  void shouldRunMinimumRoundsAndThenUntilTimeLimit() {
    var schedule = new Schedule(0.1, 40, 20, 7, 18);
    assertThat(schedule.needsRound(6, 100)).isTrue();
    assertThat(schedule.needsRound(50, 17)).isTrue();
    assertThat(schedule.needsRound(7, 18)).isFalse();
    assertThat(schedule.needsWarmUpRound(39, 19)).isTrue();
    assertThat(schedule.needsWarmUpRound(40, 19)).isFalse();
    assertThat(schedule.needsWarmUpRound(1, 20)).isFalse();
  }

  @Test
  void shouldCompareLatencyByDifference() {
    var result =
        new WorkloadResult(
            Workload.LATENCY,
            List.of(
                new Sample(1, ProxyVariant.DIRECT, BenchMetric.P99, 2),
                new Sample(1, ProxyVariant.SLUICE, BenchMetric.P99, 3)));
    assertThat(new ResultTables(result, "Kroxylicious 0.12.0").markdown())
        .contains("+1.00 (+1.00 to +1.00)")
        .contains("0.60 (0.60–0.60)");
  }

  @Test
  void shouldNameKroxyliciousVersionNextToEveryRatio() {
    var result =
        new WorkloadResult(
            Workload.SMALL,
            List.of(
                new Sample(1, ProxyVariant.SLUICE, BenchMetric.CPU, 1),
                new Sample(1, ProxyVariant.KROXYLICIOUS, BenchMetric.CPU, 2)));

    assertThat(new ResultTables(result, "Kroxylicious 0.12.0").markdown())
        .contains("vs. Kroxylicious 0.12.0", "× Kroxylicious 0.12.0")
        .doesNotContainPattern("(?i)kroxylicious(?! 0\\.12\\.0)");
  }

  @Test
  void shouldShowMetricsAsRowsForSingleVariant() {
    var result =
        new WorkloadResult(
            Workload.LIFECYCLE,
            List.of(new Sample(1, ProxyVariant.SLUICE, BenchMetric.STATUS, 0.3)));
    assertThat(new ResultTables(result, "Kroxylicious 0.12.0").markdown())
        .contains("| `sluice status` (s) |")
        .contains("0.30 (0.30–0.30)")
        .contains("| **median only** ");
  }

  @Test
  void shouldScheduleRecordsAtFixedRate() {
    var schedule = new SendSchedule(1_000);
    assertThat(schedule.sendTimeNanos(0)).isZero();
    assertThat(schedule.sendTimeNanos(1_500)).isEqualTo(1_500_000_000L);
    assertThat(schedule.recordsDueBy(-1)).isZero();
    assertThat(schedule.recordsDueBy(0)).isEqualTo(1);
    assertThat(schedule.recordsDueBy(SendSchedule.secondsToNanos(2))).isEqualTo(2_001);
    assertThatThrownBy(() -> new SendSchedule(0)).hasMessageContaining("0");
  }

  @Test
  void shouldComputeNearestRankQuantiles() {
    long[] nanos =
        IntStream.rangeClosed(1, 1_000).mapToLong(i -> (1_001 - i) * 1_000_000L).toArray();
    var latencies = Latencies.of(nanos);
    assertThat(latencies.quantileMs(0.5)).isEqualTo(500);
    assertThat(latencies.quantileMs(0.99)).isEqualTo(990);
    assertThat(latencies.quantileMs(0.999)).isEqualTo(999);
    assertThat(Latencies.of(new long[] {3_000_000}).quantileMs(0.999)).isEqualTo(3);
  }

  @Test
  void shouldReserveTwoDescriptorsPerConnection() {
    assertThat(FileDescriptorLimit.capConnections(10_000, 20_000)).isEqualTo(9_800);
    assertThat(FileDescriptorLimit.capConnections(10_000, 1_000_000)).isEqualTo(10_000);
  }

  @Test
  void shouldRoundTripLoadRequestAndResult() {
    var request =
        new LoadRequest(
            LoadRequest.Operation.PRODUCE,
            "127.0.0.1:9092",
            LoadRequest.NONE,
            7,
            "t",
            new Workload.RecordProfile(1000, 3, 1),
            12,
            0.5,
            3);
    assertThat(LoadRequest.parse(request.toLine())).isEqualTo(request);
    var result =
        new LoadResult(1.5, Double.NaN)
            .withExtraValues(1.0, 2.0)
            .withNegotiatedTls("TLSv1.3 TLS_AES_256_GCM_SHA384");
    assertThat(LoadResult.parse(result.toLine())).isEqualTo(result);
  }

  private static Sample cpuSample(int round, ProxyVariant variant, double seconds) {
    return new Sample(round, variant, BenchMetric.CPU, seconds);
  }
}
