package dev.sluice.tools.demo;

import dev.sluice.app.cli.proxy.ProxyConfigOption;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.logging.ConsoleLogOutput;
import dev.sluice.localcluster.config.KafkaClasspath;
import dev.sluice.localcluster.mirror.MirroredClusters;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code sluice demo switchover}. */
@Command(
    name = "switchover",
    description = {
      "Move a virtual cluster to another Kafka cluster and back under load, then verify every record.",
      "Starts two local clusters and MirrorMaker 2. Exits with status 0 if both moves succeed,"
          + " no record is lost, and every record keeps its offset."
    })
public final class SwitchoverDemoCommand implements Callable<Integer> {

  private final Terminal terminal;
  private final ProxyConfigOption.LoaderFactory loaderFactory;
  private final InProcessCommandRunner commandRunner;

  @Option(
      names = {"-v", "--verbose"},
      description = "Show command output, the clients' report and logged warnings.")
  private boolean verbose;

  public SwitchoverDemoCommand(
      Terminal terminal,
      ProxyConfigOption.LoaderFactory loaderFactory,
      InProcessCommandRunner commandRunner) {
    this.terminal = terminal;
    this.loaderFactory = loaderFactory;
    this.commandRunner = commandRunner;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    var output = new DemoOutput(terminal, verbose);
    var lib = Path.of(System.getProperty("sluice.home", ""), "lib");
    boolean passed = false;
    try (var _ = ConsoleLogOutput.redirectTo(output.details().err());
        var clusters =
            output.withProgress(
                "Starting two Kafka clusters and MirrorMaker 2",
                () ->
                    MirroredClusters.startSmall(
                        KafkaClasspath.of(lib.resolve("kafka")),
                        KafkaClasspath.of(lib.resolve("mirror"))))) {
      passed = new SwitchoverDemo(clusters, output, commandRunner).run(loaderFactory.create());
    } finally {
      if (!passed) {
        output.printBufferedDetails();
      }
    }
    return passed ? ExitStatus.SUCCESS : ExitStatus.FAILURE;
  }
}
