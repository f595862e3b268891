package dev.sluice.app.demo;

import dev.sluice.app.cli.proxy.ProxyCommand;
import dev.sluice.app.cli.proxy.ProxyConfigOption;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.OutputOption;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.http.Json;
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
      "The story, unattended: a real Kafka cluster of three servers, a proxy with two virtual"
          + " clusters, clients of both, and what may happen to them. Then Kafka is restarted server"
          + " by server.",
      "Each part ends with what its clients noticed. Exit status 0 only if every step came as"
          + " expected, no record was lost, duplicated or reordered, and no client"
          + " of the virtual cluster that served all the time began anew or lost its place in a group"
          + " until Kafka itself was restarted.",
      "The proxy's log is left out down to warnings: SLUICE_LOG_LEVEL=INFO takes it in."
    },
    footer = {
      "",
      "Examples:",
      "  sluice demo",
      "  sluice demo --keep      # goes on afterwards, until Ctrl-C",
      "  sluice demo -o json > demo.json"
    })
public final class DemoCommand implements Callable<Integer> {

  private final Terminal terminal;
  private final ProxyConfigOption.LoaderFactory loaderFactory;
  private final CommandRunner commandRunner;
  @Mixin private final PlaygroundMixin playground = new PlaygroundMixin();
  @Mixin private final OutputOption output = new OutputOption();

  @Option(names = "--keep", description = "Keep all of it running afterwards, until Ctrl-C.")
  private boolean keep;

  public DemoCommand(
      Terminal terminal,
      ProxyConfigOption.LoaderFactory loaderFactory,
      CommandRunner commandRunner) {
    this.terminal = terminal;
    this.loaderFactory = loaderFactory;
    this.commandRunner = commandRunner;
  }

  @Override
  public Integer call() throws InterruptedException {
    return playground.run(terminal, this::run);
  }

  private int run(LocalCluster kafka, ProxyServerConfig config) throws InterruptedException {
    var file = UpCommand.writeConfig(kafka, config);
    var configFile = new ReloadableConfigFile(loaderFactory.create(), Optional.of(file));
    try (var server = ProxyServer.start(config, configFile)) {
      var env = new DemoEnvironment(server, config, kafka, progressTerminal(), commandRunner);

      env.println(env.managementUrl() + " shows all of it live, in a browser.");
      int status = runScenarios(env);
      if (keep) {
        server.installSignalHandlers();
        env.println("");
        env.println("It all goes on until Ctrl-C, and can be seen at " + env.managementUrl() + ".");
      } else {
        server.proxy().stop("the demo is over");
      }
      ProxyCommand.awaitExitStatus(server);
      return status;
    } catch (IOException e) {
      throw new CommandFailedException("Expected to take a port, could not: " + e.getMessage(), e);
    }
  }

  /** Sends progress to standard error when standard output carries JSON or YAML. */
  private Terminal progressTerminal() {
    return output.format() == OutputOption.Format.table
        ? new Terminal(terminal.out(), terminal.out(), terminal.interactive())
        : new Terminal(terminal.err(), terminal.err(), false);
  }

  private int runScenarios(DemoEnvironment env) throws IOException, InterruptedException {
    var runner = new DemoRunner(env);
    for (var scenario : DemoScenario.all()) {
      runner.run(scenario);
    }
    runner.printSummary();
    if (output.format() != OutputOption.Format.table) {
      terminal.out().println(output.serialize(Json.toTree(runner.result())));
    }
    return runner.passed() ? ExitStatus.SUCCESS : ExitStatus.FAILURE;
  }
}
