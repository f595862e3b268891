package dev.sluice.app.cli.roller;

import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Signals;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.console.TokenFileOption;
import dev.sluice.app.roller.RetryingClusterConnector;
import dev.sluice.app.roller.api.RollMetrics;
import dev.sluice.app.roller.api.RollStatusServer;
import dev.sluice.kubernetes.RollController;
import dev.sluice.kubernetes.RollControllerHealth;
import dev.sluice.roller.CompositeRollListener;
import dev.sluice.roller.RollStatusTracker;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code sluice roll serve}. */
@Command(
    name = "serve",
    description = {
      "Run as a Kubernetes controller that rolls Kafka pods whenever they need it. SIGINT or SIGTERM stops it after the current batch.",
      "With several replicas, the holder of the cluster's Lease is active and the others stand by. After a halt, no node is restarted until the cause is resolved or the desired state changes.",
      "If Kafka or the API server is unreachable at startup, the controller keeps retrying. Meanwhile, /livez succeeds and /readyz fails with the reason."
    },
    footer = {
      "",
      "Examples:",
      "  sluice roll serve -c roll.yaml",
      "  sluice roll serve -c roll.yaml --bind-address 0.0.0.0 --port 9191"
    })
public final class RollServeCommand implements Callable<Integer> {

  private static final int DEFAULT_POLL_INTERVAL_SECONDS = 30;

  private final Terminal terminal;
  @Mixin private final RollConfigAndApprovalOptions configOptions;
  @Mixin private final TokenFileOption tokenFile = new TokenFileOption();

  @Option(
      names = "--bind-address",
      paramLabel = "ADDRESS",
      defaultValue = "127.0.0.1",
      description =
          "The address for the dashboard, probes, metrics and API; 0.0.0.0 in a pod. Without"
              + " --token-file, anyone who can connect may read them. Default: ${DEFAULT-VALUE}.")
  private String bindAddress = "";

  @Option(
      names = "--port",
      paramLabel = "PORT",
      defaultValue = "9191",
      description =
          "Port for the dashboard, probes, metrics and API. Use 0 for any free port. Default: ${DEFAULT-VALUE}.")
  private int port;

  @Option(
      names = "--poll-interval",
      paramLabel = "SECONDS",
      description = "Interval between cluster checks while idle. Default: 30.")
  private int pollIntervalSeconds = DEFAULT_POLL_INTERVAL_SECONDS;

  public RollServeCommand(Terminal terminal, Function<String, Optional<String>> environment) {
    this.terminal = terminal;
    this.configOptions = new RollConfigAndApprovalOptions(environment);
  }

  @Override
  public Integer call() throws InterruptedException {
    var config = configOptions.loadConfig(terminal, _ -> {});
    var health = new RollControllerHealth(Clock.systemUTC());
    var tracker = new RollStatusTracker();
    var registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    var server =
        RollStatusServer.start(
            bindAddress, port, tokenFile.validatedFile(), tracker, registry::scrape, health);
    var listeners =
        new CompositeRollListener(
            List.of(
                health,
                tracker,
                new RollMetrics(registry),
                new RollProgressPrinter(terminal),
                server));
    terminal
        .err()
        .println("Readiness probe: http://%s:%d/readyz".formatted(bindAddress, server.port()));
    var connector = new RetryingClusterConnector(config, health, terminal.err()::println);
    try (server;
        var session = connector.connect()) {
      var runner = session.runner();
      terminal.err().println("Kafka cluster " + runner.clusterId() + ", " + runner.platformName());
      var pollInterval = Duration.ofSeconds(Math.max(1, pollIntervalSeconds));
      var controller =
          new RollController(
              runner, session.kubernetes().orElseThrow(), listeners, health, pollInterval);
      Signals.onTermination(name -> controller.stop("received " + name));
      controller.run();
      return ExitStatus.SUCCESS;
    } catch (IOException e) {
      throw new CommandFailedException(String.valueOf(e.getMessage()), e);
    }
  }
}
