package dev.sluice.integration.compatibility;

import dev.sluice.integration.compatibility.CellResult.Outcome;
import dev.sluice.integration.fixture.JavaClients;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;

/**
 * Runs the steps of one cell, each first directly and then through the proxy, until a step fails.
 * The direct clients have no proxy to reload or drain, and only keep working during those steps.
 */
final class MatrixScenario {

  /** Lets an incompatible client fail quickly. Some retry forever. */
  private static final Duration DIRECT_TIMEOUT_AFTER_ERROR = Duration.ofSeconds(15);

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

  CellResult run() throws IOException {
    return run(proxy.bootstrapServers(cell));
  }

  /** Runs the scenario with another address for the proxied clients. */
  CellResult run(String proxyAddress) throws IOException {
    if (cell.client().command().isEmpty()) {
      System.err.println(
          "SKIPPED: " + cell.client().id() + ": run tools/audit/clients/setup --all first");
      return new CellResult(cell, "", Outcome.SKIPPED, "The client is not installed.");
    }
    var brokers = cluster.bootstrapServers(cell.security().directListener());
    try (var direct = workload("direct", brokers, DIRECT_TIMEOUT_AFTER_ERROR);
        var proxied = workload("proxied", proxyAddress, JavaClients.TIMEOUT)) {
      for (var step : Step.values()) {
        try {
          runClientStep(step, direct);
        } catch (Exception | AssertionError e) {
          return failure(Outcome.FAILS_DIRECTLY, step, direct, e);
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

  private MatrixWorkload workload(
      String route, String bootstrapServers, Duration timeoutAfterError) {
    var name = cell.name() + "-" + route;
    return new MatrixWorkload(
        cluster, cell, bootstrapServers, name, logDirectory, timeoutAfterError);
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

  private CellResult failure(Outcome outcome, Step step, MatrixWorkload workload, Throwable cause)
      throws IOException {
    var detail =
        "Step \"%s\": %s.%s"
            .formatted(
                step.name().toLowerCase(Locale.ROOT).replace('_', ' '),
                cause instanceof AssertionError ? cause.getMessage() : cause,
                workload.lastError().map(error -> " Last error: `" + error + "`").orElse(""));
    return new CellResult(cell, workload.clientVersion(), outcome, detail.replaceAll("\\s+", " "));
  }
}
