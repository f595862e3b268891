package dev.sluice.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Collects the samples of one variant in one round. */
final class Samples {
  static final double MEGABYTE = 1e6;

  private final int round;
  private final Variant arm;
  private final List<Sample> all = new ArrayList<>();

  Samples(int round, Variant arm) {
    this.round = round;
    this.arm = arm;
  }

  /** Adds a sample unless its value is NaN. */
  void add(BenchMetric metric, double value) {
    if (!Double.isNaN(value)) {
      all.add(new Sample(round, arm, metric, value));
    }
  }

  void addResident(RunningVariant running) throws IOException {
    running.resident().ifPresent(bytes -> add(BenchMetric.RESIDENT, bytes / MEGABYTE));
  }

  List<Sample> all() {
    return List.copyOf(all);
  }
}
