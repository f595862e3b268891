package dev.sluice.app.demo;

import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.proxy.PortInUseException;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.localcluster.KafkaClasspath;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalClusterConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Port options and local cluster startup shared by {@code sluice up} and {@code sluice demo}. */
final class PlaygroundMixin {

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
  private CommandSpec commandSpec = CommandSpec.create();

  /** Runs against the started cluster and returns an exit status. */
  interface Task {
    int run(LocalCluster kafka, ProxyServerConfig config) throws InterruptedException;
  }

  /**
   * Starts a local Kafka cluster, runs the task and always stops the cluster afterwards.
   *
   * @return the task's exit status
   * @throws CommandFailedException if a required port is in use
   */
  int run(Terminal terminal, Task task) throws InterruptedException {
    var playground = validatedPlayground();
    try {
      PortInUseException.checkAvailable(playground.requiredPorts());
      terminal
          .err()
          .println("Starting a Kafka cluster of " + Playground.NODE_COUNT + " servers ...");
      var clusterConfig =
          LocalClusterConfig.combined(Playground.NODE_COUNT).withClasspath(classpath());
      try (var kafka = LocalCluster.start(clusterConfig)) {
        return task.run(kafka, playground.proxyConfig(kafka.bootstrapServers()));
      }
    } catch (PortInUseException e) {
      throw new CommandFailedException(
          e.getMessage() + " Other ports: --base-port and --management-port.", e);
    }
  }

  private Playground validatedPlayground() {
    var playground = new Playground(basePort, managementPort);
    playground
        .validate()
        .ifPresent(
            reason -> {
              throw new ParameterException(commandSpec.commandLine(), reason);
            });
    return playground;
  }

  /** Returns the distribution's Kafka jars, or this JVM's class path outside a distribution. */
  private static KafkaClasspath classpath() {
    var dir = Path.of(System.getProperty("sluice.home", "."), "lib", "kafka");
    return Files.isDirectory(dir) ? KafkaClasspath.of(dir) : KafkaClasspath.ofCurrentJvm();
  }
}
