package dev.sluice.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.function.DoubleBinaryOperator;

/**
 * The samples of one workload. Variants are compared within a round, where conditions are similar.
 */
record WorkloadResult(Workload workload, List<Sample> samples) {

  WorkloadResult {
    samples = List.copyOf(samples);
  }

  /** Returns the median of a variant's samples, or empty if it has none. */
  Optional<MedianConfidenceInterval> of(Variant arm, BenchMetric metric) {
    var values =
        samples.stream()
            .filter(one -> one.arm() == arm && one.metric() == metric)
            .map(Sample::value)
            .toList();
    return values.isEmpty() ? Optional.empty() : Optional.of(MedianConfidenceInterval.of(values));
  }

  /** Returns the median of a per-round comparison, or empty if no round has both variants. */
  Optional<MedianConfidenceInterval> paired(
      BenchMetric metric, Variant arm, Variant other, DoubleBinaryOperator both) {
    var values = new ArrayList<Double>();
    for (var one : samples) {
      if (one.arm() == arm && one.metric() == metric) {
        at(one.round(), other, metric)
            .ifPresent(theirs -> values.add(both.applyAsDouble(one.value(), theirs)));
      }
    }
    return values.isEmpty() ? Optional.empty() : Optional.of(MedianConfidenceInterval.of(values));
  }

  Optional<MedianConfidenceInterval> ratio(BenchMetric metric, Variant arm, Variant other) {
    return paired(metric, arm, other, (mine, theirs) -> mine / theirs);
  }

  private OptionalDouble at(int round, Variant arm, BenchMetric metric) {
    return samples.stream()
        .filter(one -> one.round() == round && one.arm() == arm && one.metric() == metric)
        .mapToDouble(Sample::value)
        .findFirst();
  }
}
