// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.proxy.PortInUseException;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.KafkaClasspath;
import dev.sluice.localcluster.config.LocalClusterConfig;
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
          "Bootstrap port of the first virtual cluster. Its brokers use the next three ports."
              + " The second virtual cluster starts 100 ports higher (default: ${DEFAULT-VALUE}).")
  private int basePort;

  @Option(
      names = "--management-port",
      paramLabel = "PORT",
      defaultValue = "9190",
      description = "Management API port, or 0 for any free port (default: ${DEFAULT-VALUE}).")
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
    var classpath = classpath();
    try {
      PortInUseException.checkAvailable(playground.requiredPorts());
      try (var kafka = startKafka(classpath, terminal)) {
        return task.run(kafka, playground.proxyConfig(kafka.bootstrapServers()));
      }
    } catch (PortInUseException e) {
      throw new CommandFailedException(
          e.getMessage() + " See --base-port and --management-port.", e);
    }
  }

  private static LocalCluster startKafka(KafkaClasspath classpath, Terminal terminal)
      throws InterruptedException {
    var label = "Starting a %d-node Kafka cluster".formatted(Playground.NODE_COUNT);
    try (var _ = new ProgressDots(terminal.err(), label)) {
      return LocalCluster.start(
          LocalClusterConfig.combined(Playground.NODE_COUNT)
              // A broker needs several heartbeats to start or stop.
              .withProperty("broker.heartbeat.interval.ms", "500")
              .withClasspath(classpath));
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
    var home = System.getProperty("sluice.home");
    if (home == null) {
      return KafkaClasspath.ofCurrentJvm();
    }
    return KafkaClasspath.of(Path.of(home, "lib", "kafka"));
  }
}
