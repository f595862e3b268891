// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Signals;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.console.TokenFileOption;
import dev.sluice.app.logging.StandardStreams;
import dev.sluice.app.roller.ConfiguredRollEnvironment;
import dev.sluice.app.roller.EvictionWebhook;
import dev.sluice.app.roller.RetryingClusterConnector;
import dev.sluice.app.roller.api.EvictionWebhookServer;
import dev.sluice.app.roller.api.RollMetrics;
import dev.sluice.app.roller.api.RollStatusServer;
import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.roller.kubernetes.RollController;
import dev.sluice.roller.kubernetes.RollControllerHealth;
import dev.sluice.roller.runtime.RollListener;
import dev.sluice.roller.runtime.session.CompositeRollListener;
import dev.sluice.roller.runtime.status.RollStatusTracker;
import io.javalin.util.JavalinException;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Implements {@code sluice roll serve}. */
@Command(
    name = "serve",
    description = {
      "Run as a Kubernetes controller that rolls Kafka pods whenever they need it.",
      "SIGINT or SIGTERM stops it after the current batch.",
      "With several replicas, the holder of the cluster's Lease is active and the others stand by. After a halt, no node is restarted until the cause is gone, the desired state is corrected, or you run a kubectl command that the halt names.",
      "With a webhook certificate, every replica also serves the eviction webhook, which makes kubectl drain wait until a Kafka pod can stop safely.",
      "If Kafka or the API server is unreachable at startup, the controller keeps retrying. Meanwhile, /livez succeeds and /readyz fails with the reason."
    },
    footer = {
      "",
      "Examples:",
      "  sluice roll serve -c roll.yaml",
      "  sluice roll serve -c roll.yaml --bind-address 0.0.0.0 --port 9191",
      "  sluice roll serve -c roll.yaml --no-roll --webhook-cert-file tls.crt --webhook-key-file tls.key --webhook-secret-file secret"
    })
final class RollServeCommand implements Callable<Integer> {

  private static final int DEFAULT_POLL_INTERVAL_SECONDS = 30;

  private final Terminal terminal;
  @Spec private CommandSpec spec = CommandSpec.create();

  @Mixin
  private final RollConfigAndApprovalOptions configOptions = new RollConfigAndApprovalOptions();

  @Mixin private final RollVerifyOptions verifyOptions = new RollVerifyOptions();
  @Mixin private final TokenFileOption tokenFile = new TokenFileOption();
  @Mixin private final NoLockOption noLock = new NoLockOption();

  @Option(
      names = "--bind-address",
      paramLabel = "ADDRESS",
      defaultValue = "127.0.0.1",
      description =
          "The address for the dashboard, probes, metrics and API; 0.0.0.0 in a pod. Without"
              + " --token-file, other hosts may read only the probes and metrics. Default: ${DEFAULT-VALUE}.")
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

  @Option(
      names = "--webhook-cert-file",
      paramLabel = "FILE",
      description =
          "Serve the eviction webhook with this PEM certificate, which is reloaded when it changes.")
  private @Nullable Path webhookCertFile;

  @Option(
      names = "--webhook-key-file",
      paramLabel = "FILE",
      description = "The PEM private key of the webhook certificate.")
  private @Nullable Path webhookKeyFile;

  @Option(
      names = "--webhook-secret-file",
      paramLabel = "FILE",
      description =
          "A file with the secret that ends the webhook's path, so that only the API server can call it.")
  private @Nullable Path webhookSecretFile;

  @Option(
      names = "--webhook-port",
      paramLabel = "PORT",
      defaultValue = "8443",
      description =
          "HTTPS port of the eviction webhook, on --bind-address. Default: ${DEFAULT-VALUE}.")
  private int webhookPort;

  @Option(
      names = "--no-roll",
      description = "Serve only the eviction webhook, and never restart or reconfigure a node.")
  private boolean noRoll;

  RollServeCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    var webhookConfig = webhookConfig();
    rejectBareKeys();
    var config = configOptions.loadConfig(terminal, verifyOptions::override);
    var health = new RollControllerHealth(Clock.systemUTC());
    var tracker = new RollStatusTracker();
    var registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    var metrics = new RollMetrics(registry);
    StandardStreams.stopBlocking();
    StandardStreams.Metrics.register(registry);
    try (var server =
            RollStatusServer.start(
                bindAddress, port, tokenFile.validatedFile(), tracker, registry::scrape, health);
        var _ =
            webhookConfig.isPresent()
                ? startWebhook(config, webhookConfig.get(), health, metrics)
                : null) {
      terminal
          .err()
          .println("Readiness probe: http://%s:%d/readyz".formatted(bindAddress, server.port()));
      if (noRoll) {
        var stopped = new CountDownLatch(1);
        Signals.onTermination(_ -> stopped.countDown());
        stopped.await();
      } else {
        roll(
            config,
            health,
            server,
            new CompositeRollListener(
                List.of(health, tracker, metrics, new RollProgressPrinter(terminal, false))));
      }
      return ExitStatus.SUCCESS;
    } catch (JavalinException e) {
      throw new CommandFailedException(
          "Cannot listen on "
              + bindAddress
              + ". Check --bind-address, --port and --webhook-port. "
              + e.getMessage(),
          e);
    }
  }

  /** A controller runs for months, so a bare key would approve edits that nobody has seen yet. */
  private void rejectBareKeys() {
    Set<String> keys = new TreeSet<>(configOptions.approvals().destructive());
    if (!keys.isEmpty()) {
      throw new ParameterException(
          spec.commandLine(),
          "'roll serve' does not accept --allow-destructive-config %s without a value, because that would approve every later change to the setting. Pass KEY=VALUE, or KEY= for a removal."
              .formatted(String.join(",", keys)));
    }
  }

  private Optional<EvictionWebhookServer.Config> webhookConfig() {
    if (webhookCertFile != null && webhookKeyFile != null && webhookSecretFile != null) {
      return Optional.of(
          new EvictionWebhookServer.Config(
              bindAddress, webhookPort, webhookCertFile, webhookKeyFile, webhookSecretFile));
    }
    if (noRoll
        || webhookCertFile != null
        || webhookKeyFile != null
        || webhookSecretFile != null
        || spec.commandLine().getParseResult().hasMatchedOption("--webhook-port")) {
      throw new ParameterException(
          spec.commandLine(),
          (noRoll ? "--no-roll runs only the eviction webhook, which" : "The eviction webhook")
              + " requires --webhook-cert-file, --webhook-key-file and --webhook-secret-file.");
    }
    return Optional.empty();
  }

  private EvictionWebhook startWebhook(
      RollConfig config,
      EvictionWebhookServer.Config serverConfig,
      RollControllerHealth health,
      RollMetrics metrics)
      throws IOException {
    // With rolling on, the roll controller reports the health and the connection attempts.
    var webhook =
        EvictionWebhook.start(
            config,
            serverConfig,
            !noRoll,
            noRoll ? health : new RollControllerHealth(Clock.systemUTC()),
            noRoll ? terminal.err()::println : _ -> {},
            decision -> metrics.onEvictionReviewed(decision.allowed()));
    terminal
        .err()
        .println(
            "Eviction webhook: https://%s:%d%s/SECRET"
                .formatted(bindAddress, webhook.port(), EvictionWebhookServer.PATH));
    return webhook;
  }

  private void roll(
      RollConfig config,
      RollControllerHealth health,
      RollStatusServer server,
      RollListener listener)
      throws IOException, InterruptedException {
    var connector = new RetryingClusterConnector(config, health, terminal.err()::println);
    try (var session = connector.connect()) {
      var runner = session.runner();
      terminal
          .err()
          .println(
              "Kafka cluster "
                  + runner.cluster().clusterId()
                  + ", "
                  + runner.cluster().platformName());
      var pollInterval = Duration.ofSeconds(Math.max(1, pollIntervalSeconds));
      var kubernetes = ConfiguredRollEnvironment.kubernetesOf(session).orElseThrow();
      server.correctStatusWith(kubernetes.outdatedPods()::correct);
      var controller =
          new RollController(runner, kubernetes, listener, health, pollInterval, noLock.isSet());
      Signals.onTermination(name -> controller.stop("received " + name));
      controller.run();
    }
  }
}
