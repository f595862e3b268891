// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import dev.sluice.app.cli.proxy.ProxyCommand;
import dev.sluice.app.cli.proxy.ProxyConfigOption;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.OutputOption;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.http.Json;
import dev.sluice.app.logging.ConsoleLogOutput;
import dev.sluice.app.proxy.ProxyServer;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.app.proxy.reload.ReloadableConfigFile;
import dev.sluice.localcluster.LocalCluster;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code sluice demo}. */
@Command(
    name = "demo",
    description = {
      "Show how the proxy and the roller handle failures, and check every record.",
      "A virtual cluster fails and recovers, a reload is rejected, a virtual cluster is drained,"
          + " and a local Kafka cluster is rolled after one of its nodes has been killed.",
      "Exits with status 0 if every step behaves as expected, no record is lost, duplicated,"
          + " reordered or corrupted, no client sees an unexpected exception, and the proxy"
          + " changes cause no rebootstrap or rebalance."
    },
    footer = {
      "",
      "Examples:",
      "  sluice demo",
      "  sluice demo --keep      # keep running until Ctrl-C",
      "  sluice demo -o json > demo.json"
    })
public final class DemoCommand implements Callable<Integer> {

  private final Terminal terminal;
  private final ProxyConfigOption.LoaderFactory loaderFactory;
  @Mixin private final PlaygroundMixin playground = new PlaygroundMixin();
  @Mixin private final OutputOption output = new OutputOption();

  @Option(names = "--keep", description = "Keep Kafka and the proxy running until Ctrl-C.")
  private boolean keep;

  @Option(
      names = {"-v", "--verbose"},
      description =
          "Show command output, per-client reports and logged warnings. Also set"
              + " SLUICE_LOG_LEVEL=INFO to see the full proxy log.")
  private boolean verbose;

  public DemoCommand(Terminal terminal, ProxyConfigOption.LoaderFactory loaderFactory) {
    this.terminal = terminal;
    this.loaderFactory = loaderFactory;
  }

  @Override
  public Integer call() throws InterruptedException {
    var demoOutput = new DemoOutput(progressTerminal(), verbose);
    return playground.run(terminal, (kafka, config) -> run(kafka, config, demoOutput));
  }

  private int run(LocalCluster kafka, ProxyServerConfig config, DemoOutput demoOutput)
      throws InterruptedException {
    var file = UpCommand.writeConfig(kafka, config);
    var configFile = new ReloadableConfigFile(loaderFactory.create(), Optional.of(file));
    // Capture the log before the proxy starts, because the virtual cluster whose port is occupied
    // logs its failure at once.
    try (var conflictingSocket = DemoPortConflict.occupyPort(config);
        var logRedirection = ConsoleLogOutput.redirectTo(demoOutput.details().err());
        var server = ProxyServer.start(config, configFile)) {
      var env =
          new DemoEnvironment(
              server, config, kafka, demoOutput.details(), progressTerminal(), conflictingSocket);

      demoOutput.println("Dashboard: " + env.managementUrl());
      int status = runScenarios(env, demoOutput);
      if (keep) {
        keepRunning(env, demoOutput, logRedirection);
      } else {
        server.proxy().stop("the demo finished");
      }
      ProxyCommand.awaitExitStatus(server);
      return status;
    } catch (IOException e) {
      throw new CommandFailedException("Cannot bind a port for the demo: " + e.getMessage(), e);
    }
  }

  private static void keepRunning(
      DemoEnvironment env, DemoOutput demoOutput, ConsoleLogOutput.Redirection logRedirection) {
    logRedirection.close();
    env.server().installSignalHandlers();
    demoOutput.println("");
    demoOutput.println("Still running at " + env.managementUrl() + ". Press Ctrl-C to stop.");
  }

  /** Sends progress to standard error when standard output carries JSON or YAML. */
  private Terminal progressTerminal() {
    return output.format() == OutputOption.Format.table
        ? new Terminal(terminal.out(), terminal.out(), terminal.interactive())
        : new Terminal(terminal.err(), terminal.err(), false);
  }

  private int runScenarios(DemoEnvironment env, DemoOutput demoOutput)
      throws IOException, InterruptedException {
    var runner = new DemoRunner(env, demoOutput);
    boolean passed = false;
    try {
      runner.run(DemoScenario.all());
      passed = runner.passed();
    } finally {
      if (!passed) {
        demoOutput.printBufferedDetails();
      }
    }
    runner.printSummary();
    if (output.format() != OutputOption.Format.table) {
      terminal.out().println(output.serialize(Json.toTree(runner.result())));
    }
    return passed ? ExitStatus.SUCCESS : ExitStatus.FAILURE;
  }
}
