package dev.sluice.bench;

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
record MedianConfidenceInterval(double median, double from, double to, double confidence) {

  private static final double WANTED = 0.95;

  static MedianConfidenceInterval of(List<Double> numbers) {
    if (numbers.isEmpty()) {
      throw new IllegalArgumentException("Expected at least one number, found none");
    }
    var sorted = numbers.stream().sorted().toList();
    int count = sorted.size();
    double median =
        count % 2 == 1
            ? sorted.get(count / 2)
            : (sorted.get(count / 2 - 1) + sorted.get(count / 2)) / 2;
    int off = 0;
    while (2 * (off + 1) < count && confidence(count, off + 1) >= WANTED) {
      off++;
    }
    return new MedianConfidenceInterval(
        median, sorted.get(off), sorted.get(count - 1 - off), confidence(count, off));
  }

  /**
   * Returns the binomial probability that more than {@code trimmed} samples lie on each side of the
   * median.
   */
  private static double confidence(int count, int off) {
    double outside = 0;
    double ways = 1;
    for (int heads = 0; heads <= off; heads++) {
      outside += ways;
      ways = ways * (count - heads) / (heads + 1);
    }
    return Math.max(0, 1 - 2 * outside / Math.pow(2, count));
  }

  /** Formats the interval like {@code 0.85 (0.81–0.92)}. */
  String shown(int decimals) {
    String number = "%." + decimals + "f";
    return String.format(
        Locale.ROOT, number + " (" + number + "–" + number + ")", median, from, to);
  }

  /** Formats the interval like {@code +0.12 (−0.03 to +0.30)}. */
  String shownSigned(int decimals) {
    String number = "%+." + decimals + "f";
    return String.format(
            Locale.ROOT, number + " (" + number + " to " + number + ")", median, from, to)
        .replace('-', '−');
  }
}
