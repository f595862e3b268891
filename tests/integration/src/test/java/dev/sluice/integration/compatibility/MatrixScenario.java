// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.compatibility;

import dev.sluice.integration.compatibility.CellResult.Outcome;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;

/**
 * Runs the steps of one cell until a step fails. Direct clients have no proxy to reload or drain,
 * and only keep working during those steps.
 */
final class MatrixScenario {

  private enum Step {
    CREATE_TOPIC,
    PRODUCE,
    CONSUME,
    COMMIT,
    RELOAD,
    DRAIN,
    VERIFY
  }

  private final MatrixCluster cluster;
  private final MatrixProxy proxy;
  private final Cell cell;
  private final Path logDirectory;
  private Duration drainDuration = Duration.ZERO;

  MatrixScenario(MatrixCluster cluster, MatrixProxy proxy, Cell cell, Path logDirectory) {
    this.cluster = cluster;
    this.proxy = proxy;
    this.cell = cell;
    this.logDirectory = logDirectory;
  }

  /** Runs a cell that is known to work directly. */
  CellResult runProxied() {
    return run(proxy.bootstrapServers(cell), false);
  }

  /** Runs each step first directly and then through the proxy. */
  CellResult compare() {
    return compare(proxy.bootstrapServers(cell));
  }

  /** Compares with another address for the proxied clients. */
  CellResult compare(String proxyAddress) {
    return run(proxyAddress, true);
  }

  private CellResult run(String proxyAddress, boolean alsoDirectly) {
    var brokers = cluster.bootstrapServers(cell.security().directListener());
    try (var direct = workload("direct", brokers);
        var proxied = workload("proxied", proxyAddress)) {
      for (var step : Step.values()) {
        if (alsoDirectly) {
          try {
            runClientStep(step, direct);
          } catch (Exception | AssertionError e) {
            return failure(Outcome.FAILS_DIRECTLY, step, direct, e);
          }
        }
        try {
          runProxyStep(step);
          runClientStep(step, proxied);
        } catch (Exception | AssertionError e) {
          return failure(Outcome.FAILS_THROUGH_PROXY, step, proxied, e);
        }
      }
      var detail = String.format(Locale.ROOT, "%.1f s", drainDuration.toMillis() / 1000.0);
      return new CellResult(cell, proxied.clientVersion(), Outcome.PASSED, detail);
    }
  }

  private MatrixWorkload workload(String route, String bootstrapServers) {
    var name = cell.name() + "-" + route;
    return new MatrixWorkload(cluster, cell, bootstrapServers, name, logDirectory);
  }

  private void runProxyStep(Step step) throws Exception {
    if (step == Step.RELOAD) {
      proxy.reload(cell);
    } else if (step == Step.DRAIN) {
      drainDuration = proxy.drainAndStart(cell);
    }
  }

  private static void runClientStep(Step step, MatrixWorkload workload) throws Exception {
    switch (step) {
      case CREATE_TOPIC -> workload.createTopic();
      case PRODUCE -> workload.produce();
      case CONSUME -> workload.consume();
      case COMMIT -> workload.awaitCommit();
      case RELOAD, DRAIN -> workload.awaitProgress();
      case VERIFY -> workload.stopAndVerify();
    }
  }

  private CellResult failure(Outcome outcome, Step step, MatrixWorkload workload, Throwable cause) {
    var detail =
        "Step \"%s\": %s.%s"
            .formatted(
                step.name().toLowerCase(Locale.ROOT).replace('_', ' '),
                cause instanceof AssertionError ? cause.getMessage() : cause,
                workload.lastError().map(error -> " Last error: `" + error + "`").orElse(""));
    return new CellResult(cell, workload.clientVersion(), outcome, detail.replaceAll("\\s+", " "));
  }
}
