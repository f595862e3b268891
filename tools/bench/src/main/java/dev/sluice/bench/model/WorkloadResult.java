package dev.sluice.bench.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.function.DoubleBinaryOperator;

/**
 * The samples of one workload. Variants are compared within a round, where conditions are similar.
 *
 * @param notes what was verified about the conditions of the measurement
 */
public record WorkloadResult(Workload workload, List<Sample> samples, List<String> notes) {

  public WorkloadResult(Workload workload, List<Sample> samples) {
    this(workload, samples, List.of());
  }

  public WorkloadResult {
    samples = List.copyOf(samples);
    notes = List.copyOf(notes);
  }

  /** Returns the median of a variant's samples, or empty if it has none. */
  public Optional<MedianConfidenceInterval> summarize(ProxyVariant variant, BenchMetric metric) {
    var values =
        samples.stream()
            .filter(sample -> sample.variant() == variant && sample.metric() == metric)
            .map(Sample::value)
            .toList();
    return values.isEmpty() ? Optional.empty() : Optional.of(MedianConfidenceInterval.of(values));
  }

  /** Returns the median of a per-round comparison, or empty if no round has both variants. */
  public Optional<MedianConfidenceInterval> comparePaired(
      BenchMetric metric,
      ProxyVariant variant,
      ProxyVariant baseline,
      DoubleBinaryOperator comparison) {
    var values = new ArrayList<Double>();
    for (var sample : samples) {
      if (sample.variant() == variant && sample.metric() == metric) {
        findValue(sample.round(), baseline, metric)
            .ifPresent(
                baselineValue ->
                    values.add(comparison.applyAsDouble(sample.value(), baselineValue)));
      }
    }
    return values.isEmpty() ? Optional.empty() : Optional.of(MedianConfidenceInterval.of(values));
  }

  /** Returns the sum of a variant's samples, or empty if it has none. */
  public Optional<Double> total(ProxyVariant variant, BenchMetric metric) {
    return samples.stream()
        .filter(sample -> sample.variant() == variant && sample.metric() == metric)
        .map(Sample::value)
        .reduce(Double::sum);
  }

  public Optional<MedianConfidenceInterval> ratio(
      BenchMetric metric, ProxyVariant variant, ProxyVariant baseline) {
    return comparePaired(
        metric, variant, baseline, (variantValue, baselineValue) -> variantValue / baselineValue);
  }

  private OptionalDouble findValue(int round, ProxyVariant variant, BenchMetric metric) {
    return samples.stream()
        .filter(
            sample ->
                sample.round() == round && sample.variant() == variant && sample.metric() == metric)
        .mapToDouble(Sample::value)
        .findFirst();
  }
}
