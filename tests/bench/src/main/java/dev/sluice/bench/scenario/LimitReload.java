// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.scenario;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.bench.process.RunningProxy;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Collections;

/** Reloads the virtual cluster that has {@link #INITIAL_KEY}, by raising its connection limit. */
final class LimitReload {

  /** The YAML that the virtual cluster must have before the first round. */
  static final String INITIAL_KEY = keyAfterRound(0);

  private LimitReload() {}

  /**
   * Edits the file, reloads it, and returns how long the reload took.
   *
   * @param round counts this proxy's reloads from 1
   */
  static Duration apply(RunningProxy proxy, int round) throws IOException, InterruptedException {
    var yaml = Files.readString(proxy.config());
    Files.writeString(proxy.config(), yaml.replace(keyAfterRound(round - 1), keyAfterRound(round)));
    long start = System.nanoTime();
    var result = proxy.reload();
    var elapsed = Duration.ofNanos(System.nanoTime() - start);
    var outcomes =
        new ObjectMapper().readTree(result).path("virtualClusters").findValuesAsText("outcome");
    if (Collections.frequency(outcomes, "applied") != 1) {
      throw new IOException("The reload did not change exactly one virtual cluster: " + result);
    }
    return elapsed;
  }

  private static String keyAfterRound(int round) {
    return "limits: { maxConnections: %d }".formatted(1000 + round);
  }
}
