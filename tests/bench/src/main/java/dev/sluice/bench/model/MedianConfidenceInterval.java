// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.model;

import java.util.List;
import java.util.Locale;

/**
 * A median with its distribution-free (sign test) confidence interval.
 *
 * <p>The confidence is at least 95% if there are enough samples. For up to eight samples the
 * interval spans the entire range: seven give 98.4%, and three give 75%.
 *
 * @param confidence the confidence level, from 0 to 1
 */
public record MedianConfidenceInterval(
    double median, double lower, double upper, double confidence) {

  private static final double TARGET_CONFIDENCE = 0.95;

  public static MedianConfidenceInterval of(List<Double> values) {
    if (values.isEmpty()) {
      throw new IllegalArgumentException("At least one value is required");
    }
    var sorted = values.stream().sorted().toList();
    int count = sorted.size();
    double median =
        count % 2 == 1
            ? sorted.get(count / 2)
            : (sorted.get(count / 2 - 1) + sorted.get(count / 2)) / 2;
    int trimmed = 0;
    while (2 * (trimmed + 1) < count && confidence(count, trimmed + 1) >= TARGET_CONFIDENCE) {
      trimmed++;
    }
    return new MedianConfidenceInterval(
        median, sorted.get(trimmed), sorted.get(count - 1 - trimmed), confidence(count, trimmed));
  }

  /**
   * Returns the binomial probability that more than {@code trimmed} samples lie on each side of the
   * median.
   */
  private static double confidence(int count, int trimmed) {
    double outside = 0;
    double combinations = 1;
    for (int heads = 0; heads <= trimmed; heads++) {
      outside += combinations;
      combinations = combinations * (count - heads) / (heads + 1);
    }
    return Math.max(0, 1 - 2 * outside / Math.pow(2, count));
  }

  /** Returns whether there were enough samples for a confidence of 95%. */
  public boolean isConclusive() {
    return confidence >= TARGET_CONFIDENCE;
  }

  /** Formats the interval like {@code 0.85 (0.81–0.92)}. */
  public String format(int decimals) {
    String pattern = "%." + decimals + "f";
    return String.format(
        Locale.ROOT, pattern + " (" + pattern + "–" + pattern + ")", median, lower, upper);
  }
}
