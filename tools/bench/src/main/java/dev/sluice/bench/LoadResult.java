package dev.sluice.bench;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The measurements of one load request, excluding its warm-up.
 *
 * @param seconds the elapsed time
 * @param cpuSeconds the variant's CPU time, or NaN if it has no process
 * @param more operation-specific values
 */
record LoadResult(double seconds, double cpuSeconds, List<Double> more) {

  private static final int FIRST_MORE = 2;

  LoadResult {
    more = List.copyOf(more);
  }

  LoadResult(double seconds, double cpuSeconds) {
    this(seconds, cpuSeconds, List.of());
  }

  LoadResult with(Double... figures) {
    return new LoadResult(seconds, cpuSeconds, List.of(figures));
  }

  String line() {
    var words = new ArrayList<>(List.of(Double.toString(seconds), Double.toString(cpuSeconds)));
    more.forEach(figure -> words.add(Double.toString(figure)));
    return String.join(" ", words);
  }

  static LoadResult parse(String line) {
    var figures = Arrays.stream(line.split(" ", -1)).map(Double::valueOf).toList();
    return new LoadResult(
        figures.get(0), figures.get(1), figures.subList(FIRST_MORE, figures.size()));
  }
}
