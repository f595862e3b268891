package dev.sluice.bench.scenario;

import dev.sluice.bench.model.BenchMetric;
import dev.sluice.bench.model.ProxyVariant;
import dev.sluice.bench.model.Sample;
import dev.sluice.bench.process.RunningVariant;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Collects the samples of one variant in one round. */
final class SampleCollector {
  static final double MEGABYTE = 1e6;

  private final int round;
  private final ProxyVariant variant;
  private final List<Sample> samples = new ArrayList<>();

  SampleCollector(int round, ProxyVariant variant) {
    this.round = round;
    this.variant = variant;
  }

  /** Adds a sample unless its value is NaN. */
  void add(BenchMetric metric, double value) {
    if (!Double.isNaN(value)) {
      samples.add(new Sample(round, variant, metric, value));
    }
  }

  void addRss(RunningVariant running) throws IOException {
    running.rssBytes().ifPresent(bytes -> add(BenchMetric.RSS, bytes / MEGABYTE));
  }

  List<Sample> samples() {
    return List.copyOf(samples);
  }
}
