// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import dev.sluice.app.cli.proxy.ProxyCommand;
import dev.sluice.app.cli.proxy.ProxyConfigOption;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.proxy.ProxyServer;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.app.proxy.reload.ReloadableConfigFile;
import dev.sluice.localcluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code sluice up}. */
@Command(
    name = "up",
    description = {
      "Start a local three-node Kafka cluster and a proxy with two virtual clusters.",
      "A few sample producers and consumers send light traffic through the proxy.",
      "All run until you press Ctrl-C, which stops them and deletes their data."
    },
    footer = {
      "",
      "Examples:",
      "  sluice up",
      "  sluice up --no-traffic",
      "  sluice up --base-port 19192 --management-port 19190"
    })
public final class UpCommand implements Callable<Integer> {

  private final Terminal terminal;
  private final ProxyConfigOption.LoaderFactory loaderFactory;

  @Mixin private final PlaygroundMixin playground = new PlaygroundMixin();

  @Option(names = "--no-traffic", description = "Do not run the sample producers and consumers.")
  private boolean noTraffic;

  public UpCommand(Terminal terminal, ProxyConfigOption.LoaderFactory loaderFactory) {
    this.terminal = terminal;
    this.loaderFactory = loaderFactory;
  }

  @Override
  public Integer call() throws InterruptedException {
    return playground.run(terminal, this::run);
  }

  private int run(LocalCluster kafka, ProxyServerConfig generated) throws InterruptedException {
    var file = writeConfig(kafka, generated);
    var loader = loaderFactory.create();
    // Only a configuration that was loaded from YAML can be shown in the dashboard.
    var config = loader.load(file) instanceof Accepted accepted ? accepted.config() : generated;
    try (var server =
            ProxyServer.start(config, new ReloadableConfigFile(loader, Optional.of(file)));
        var traffic = new SampleTraffic(server.proxy()::isStopping)) {
      server.installSignalHandlers();
      if (!noTraffic) {
        traffic.start(kafka.bootstrapServers(), config.proxy().virtualClusters());
      }
      terminal.out().println(welcomeMessage(kafka, config, file, server.managementPort()));
      var status = ProxyCommand.awaitExitStatus(server);
      terminal.err().println("Stopping the Kafka cluster ...");
      return status;
    }
  }

  private String welcomeMessage(LocalCluster kafka, ProxyServerConfig config, Path file, int port) {
    var managementUrl = "http://127.0.0.1:" + port;
    var orders = bootstrapAddress(config, 0);
    var payments = bootstrapAddress(config, 1);
    var command = quoteForShell(System.getProperty("sluice.command", "sluice"));
    int rollPort = port == 9191 ? 9190 : 9191;
    var managementOption = port == 9190 ? "" : " --management-url " + managementUrl;
    return """

        Kafka        %s
        orders       %s
        payments     %s
        management   %s   (API and dashboard)
        config       %s   (edit it, then run sluice reload)
        traffic      %s

        Try in another terminal:
          %s status --watch%s
          kcat -b %s -L
          echo hello | kcat -b %s -P -t greetings
          kcat -b %s -C -t greetings -e
          curl -s %s/api/v1/virtual-clusters
          %s roll run -c %s --reason 'test restart' --management-port %d
            (follow the roll at http://127.0.0.1:%d)

        Press Ctrl-C to stop."""
        .formatted(
            kafka.bootstrapServers(),
            orders,
            payments,
            managementUrl,
            file,
            noTraffic ? "none" : "sample producers and consumers   (--no-traffic turns them off)",
            command,
            managementOption,
            orders,
            orders,
            payments,
            managementUrl,
            command,
            quoteForShell(PlaygroundRollConfigWriter.write(kafka).toString()),
            rollPort,
            rollPort);
  }

  private static String quoteForShell(String path) {
    return path.matches("[\\w./-]+") ? path : "'" + path.replace("'", "'\\''") + "'";
  }

  /** Writes the file that a reload reads to the cluster's directory and returns its path. */
  static Path writeConfig(LocalCluster kafka, ProxyServerConfig config) {
    var file = kafka.dir().resolve("sluice.yaml");
    try {
      return Files.writeString(file, PlaygroundConfigFormatter.toYaml(config));
    } catch (IOException e) {
      throw new CommandFailedException("Cannot write " + file + ".", e);
    }
  }

  private static String bootstrapAddress(ProxyServerConfig config, int clusterIndex) {
    var gateways = config.proxy().virtualClusters().get(clusterIndex).gateways();
    return gateways.getFirst().bootstrapAddress().toString();
  }
}
