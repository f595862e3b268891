package dev.sluice.bench.load;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The measurements of one load request, excluding its warm-up.
 *
 * @param seconds the elapsed time
 * @param cpuSeconds the variant's CPU time, or NaN if it has no process
 * @param extraValues operation-specific values
 * @param negotiatedTls the negotiated TLS protocol and cipher suite, or empty
 */
public record LoadResult(
    double seconds, double cpuSeconds, List<Double> extraValues, String negotiatedTls) {

  private static final int FIRST_EXTRA_INDEX = 2;

  public LoadResult {
    extraValues = List.copyOf(extraValues);
  }

  public LoadResult(double seconds, double cpuSeconds) {
    this(seconds, cpuSeconds, List.of(), "");
  }

  public LoadResult withExtraValues(Double... values) {
    return new LoadResult(seconds, cpuSeconds, List.of(values), negotiatedTls);
  }

  public LoadResult withNegotiatedTls(String protocolAndCipherSuite) {
    return new LoadResult(seconds, cpuSeconds, extraValues, protocolAndCipherSuite);
  }

  public String toLine() {
    var fields = new ArrayList<>(List.of(Double.toString(seconds), Double.toString(cpuSeconds)));
    extraValues.forEach(value -> fields.add(Double.toString(value)));
    return String.join(" ", fields) + ";" + negotiatedTls;
  }

  public static LoadResult parse(String line) {
    String[] parts = line.split(";", 2);
    var values = Arrays.stream(parts[0].split(" ", -1)).map(Double::valueOf).toList();
    return new LoadResult(
        values.get(0), values.get(1), values.subList(FIRST_EXTRA_INDEX, values.size()), parts[1]);
  }
}
