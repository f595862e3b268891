// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * Defines a metric. The definition is used to build meters, generate the reference documentation,
 * and validate dashboards and alerts.
 *
 * @param name the dot-separated name, without Prometheus suffixes
 * @param unit the Prometheus unit suffix, or empty if there is none
 * @param description what the metric measures
 * @param usage when an operator should check it
 */
public record MetricDefinition(
    String name, Type type, String unit, String description, String usage, List<Label> labels) {

  /** The Prometheus metric type. */
  public enum Type {
    /** A value that can increase and decrease. */
    GAUGE,
    /** A value that only increases. */
    COUNTER,
    /** A count, a sum and a maximum of durations. */
    SUMMARY,
    /** A summary with buckets. */
    HISTOGRAM
  }

  /**
   * A metric label.
   *
   * @param values all possible values, or empty if they are not known in advance
   */
  public record Label(String name, String description, List<String> values) {
    public Label {
      values = List.copyOf(values);
    }

    /** Creates a label whose values are not known in advance. */
    public static Label dynamic(String name, String description) {
      return new Label(name, description, List.of());
    }

    /** Creates a label with a fixed set of values. */
    public static Label of(String name, String description, Stream<String> values) {
      return new Label(name, description, values.toList());
    }
  }

  public MetricDefinition {
    labels = List.copyOf(labels);
  }

  public static MetricDefinition gauge(
      String name, String description, String usage, Label... labels) {
    return new MetricDefinition(name, Type.GAUGE, "", description, usage, List.of(labels));
  }

  public static MetricDefinition counter(
      String name, String description, String usage, Label... labels) {
    return new MetricDefinition(name, Type.COUNTER, "", description, usage, List.of(labels));
  }

  public static MetricDefinition summary(
      String name, String description, String usage, Label... labels) {
    return new MetricDefinition(name, Type.SUMMARY, "seconds", description, usage, List.of(labels));
  }

  public static MetricDefinition histogram(
      String name, String description, String usage, Label... labels) {
    return new MetricDefinition(
        name, Type.HISTOGRAM, "seconds", description, usage, List.of(labels));
  }

  /** Returns a copy with the given unit, such as {@code bytes}. */
  public MetricDefinition withUnit(String newUnit) {
    return new MetricDefinition(name, type, newUnit, description, usage, labels);
  }

  /**
   * Registers a gauge.
   *
   * @param labelValues one value per label, in order
   */
  public Gauge registerGauge(
      MeterRegistry registry, Supplier<Number> value, String... labelValues) {
    return Gauge.builder(name, value)
        .description(description)
        .tags(tags(labelValues))
        .baseUnit(unit.isEmpty() ? null : unit)
        .register(registry);
  }

  /**
   * Registers a gauge for each value of the last label: 1 for the current value, 0 for the others.
   *
   * @param otherLabelValues one value for each of the other labels, in order
   */
  public void registerStateGauges(
      MeterRegistry registry, Supplier<String> current, String... otherLabelValues) {
    for (var state : labels.getLast().values()) {
      var labelValues = Stream.concat(Stream.of(otherLabelValues), Stream.of(state));
      registerGauge(
          registry, () -> state.equals(current.get()) ? 1 : 0, labelValues.toArray(String[]::new));
    }
  }

  /**
   * Returns a counter builder.
   *
   * @param labelValues one value per label, in order
   */
  public Counter.Builder newCounter(String... labelValues) {
    return Counter.builder(name).description(description).tags(tags(labelValues));
  }

  /**
   * Returns a builder for a counter that reads its value from another object.
   *
   * @param labelValues one value per label, in order
   */
  public <T> FunctionCounter.Builder<T> newCounter(
      T source, ToDoubleFunction<T> valueFunction, String... labelValues) {
    return FunctionCounter.builder(name, source, valueFunction)
        .description(description)
        .tags(tags(labelValues));
  }

  /**
   * Returns a timer builder.
   *
   * @param labelValues one value per label, in order
   */
  public Timer.Builder newTimer(String... labelValues) {
    return Timer.builder(name).description(description).tags(tags(labelValues));
  }

  private Tags tags(String... labelValues) {
    if (labelValues.length != labels.size()) {
      throw new IllegalArgumentException(
          "Metric %s needs one value for each of the labels %s, but got %s"
              .formatted(
                  name, labels.stream().map(Label::name).toList(), Arrays.toString(labelValues)));
    }
    var tags = new ArrayList<Tag>();
    for (int i = 0; i < labelValues.length; i++) {
      tags.add(Tag.of(labels.get(i).name(), labelValues[i]));
    }
    return Tags.of(tags);
  }
}
