package dev.sluice.proxy;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * Defines a metric. The definition is used to build meters, generate the reference documentation,
 * and validate dashboards and alerts.
 *
 * @param name the dot-separated name, without Prometheus suffixes
 * @param unit the Prometheus unit suffix, or empty if there is none
 * @param says what the metric measures
 * @param lookWhen when an operator should check it
 */
public record MetricDefinition(
    String name, Type type, String unit, String says, String lookWhen, List<Label> labels) {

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
  public record Label(String name, String says, List<String> values) {
    public Label {
      values = List.copyOf(values);
    }

    /** Creates a label whose values are not known in advance. */
    public static Label open(String name, String says) {
      return new Label(name, says, List.of());
    }

    /** Creates a label with a fixed set of values. */
    public static Label of(String name, String says, Stream<String> values) {
      return new Label(name, says, values.toList());
    }
  }

  public MetricDefinition {
    labels = List.copyOf(labels);
  }

  public static MetricDefinition gauge(String name, String says, String lookWhen, Label... labels) {
    return new MetricDefinition(name, Type.GAUGE, "", says, lookWhen, List.of(labels));
  }

  public static MetricDefinition counter(
      String name, String says, String lookWhen, Label... labels) {
    return new MetricDefinition(name, Type.COUNTER, "", says, lookWhen, List.of(labels));
  }

  public static MetricDefinition summary(
      String name, String says, String lookWhen, Label... labels) {
    return new MetricDefinition(name, Type.SUMMARY, "seconds", says, lookWhen, List.of(labels));
  }

  public static MetricDefinition histogram(
      String name, String says, String lookWhen, Label... labels) {
    return new MetricDefinition(name, Type.HISTOGRAM, "seconds", says, lookWhen, List.of(labels));
  }

  /** Returns a copy with the given unit, such as {@code bytes}. */
  public MetricDefinition in(String otherUnit) {
    return new MetricDefinition(name, type, otherUnit, says, lookWhen, labels);
  }

  /** Returns the name as exposed to Prometheus. */
  public String exposed() {
    var snake = name.replace('.', '_');
    var measured = unit.isEmpty() || snake.endsWith("_" + unit) ? snake : snake + "_" + unit;
    return type == Type.COUNTER ? measured + "_total" : measured;
  }

  /** Returns the names of the time series. Summaries and histograms have several. */
  public List<String> series() {
    var all = new ArrayList<String>();
    if (type == Type.SUMMARY || type == Type.HISTOGRAM) {
      Stream.of("_count", "_sum", "_max").map(exposed()::concat).forEach(all::add);
    } else {
      all.add(exposed());
    }
    if (type == Type.HISTOGRAM) {
      all.add(exposed() + "_bucket");
    }
    return all;
  }

  /**
   * Returns a gauge builder.
   *
   * @param values one value per label, in order
   */
  public <T> Gauge.Builder<T> newGauge(T of, ToDoubleFunction<T> value, String... values) {
    var builder = Gauge.builder(name, of, value).description(says).tags(tags(values));
    return unit.isEmpty() ? builder : builder.baseUnit(unit);
  }

  /**
   * Returns a counter builder.
   *
   * @param values one value per label, in order
   */
  public Counter.Builder newCounter(String... values) {
    return Counter.builder(name).description(says).tags(tags(values));
  }

  /**
   * Returns a builder for a counter that reads its value from another object.
   *
   * @param values one value per label, in order
   */
  public <T> FunctionCounter.Builder<T> newCounter(
      T of, ToDoubleFunction<T> value, String... values) {
    return FunctionCounter.builder(name, of, value).description(says).tags(tags(values));
  }

  /**
   * Returns a timer builder.
   *
   * @param values one value per label, in order
   */
  public Timer.Builder newTimer(String... values) {
    return Timer.builder(name).description(says).tags(tags(values));
  }

  private Tags tags(String... values) {
    if (values.length != labels.size()) {
      throw new IllegalArgumentException(
          "Expected a value for each label of %s (%s), found %s; give one for each, in this order"
              .formatted(name, labels.stream().map(Label::name).toList(), Arrays.toString(values)));
    }
    var tags = new ArrayList<Tag>();
    for (int i = 0; i < values.length; i++) {
      tags.add(Tag.of(labels.get(i).name(), values[i]));
    }
    return Tags.of(tags);
  }
}
