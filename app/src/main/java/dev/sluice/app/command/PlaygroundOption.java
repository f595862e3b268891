package dev.sluice.app.command;

import dev.sluice.app.configuration.ProxyServerConfig;
import dev.sluice.app.run.Playground;
import dev.sluice.app.run.PortInUseException;
import dev.sluice.localcluster.EmbeddedCluster;
import dev.sluice.localcluster.KafkaClasspath;
import dev.sluice.localcluster.LocalClusterConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Port options and local cluster startup shared by {@code sluice up} and {@code sluice demo}. */
final class PlaygroundOption {

  @Option(
      names = "--base-port",
      paramLabel = "PORT",
      defaultValue = "9192",
      description =
          "Bootstrap port of the first virtual cluster; its nodes take the next three, the second"
              + " virtual cluster the same 100 further on (default: ${DEFAULT-VALUE}).")
  private int basePort;

  @Option(
      names = "--management-port",
      paramLabel = "PORT",
      defaultValue = "9190",
      description = "Port of the management API; 0 takes a free one (default: ${DEFAULT-VALUE}).")
  private int managementPort;

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command = CommandSpec.create();

  /** Runs against the started cluster and returns an exit status. */
  interface Play {
    int with(EmbeddedCluster kafka, ProxyServerConfig configuration) throws InterruptedException;
  }

  /**
   * Starts a local Kafka cluster, runs the task and always stops the cluster afterwards.
   *
   * @return the task's exit status
   * @throws CommandFailedException if a required port is in use
   */
  int run(Terminal terminal, Play play) throws InterruptedException {
    var playground = playground();
    try {
      PortInUseException.check(playground.ports());
      terminal.err().println("Starting a Kafka cluster of " + Playground.SERVERS + " servers ...");
      var plan = LocalClusterConfig.combined(Playground.SERVERS).running(classpath());
      try (var kafka = EmbeddedCluster.start(plan)) {
        return play.with(kafka, playground.configuration(kafka.bootstrapServers()));
      }
    } catch (PortInUseException e) {
      throw new CommandFailedException(
          e.getMessage() + " Other ports: --base-port and --management-port.", e);
    }
  }

  private Playground playground() {
    var playground = new Playground(basePort, managementPort);
    playground
        .contradiction()
        .ifPresent(
            why -> {
              throw new ParameterException(command.commandLine(), why);
            });
    return playground;
  }

  /** Returns the distribution's Kafka jars, or this JVM's class path outside a distribution. */
  private static KafkaClasspath classpath() {
    var folder = Path.of(System.getProperty("sluice.home", "."), "lib", "kafka");
    return Files.isDirectory(folder) ? KafkaClasspath.of(folder) : KafkaClasspath.ofThisJvm();
  }
}
