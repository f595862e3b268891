package dev.sluice.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Starts variant processes.
 *
 * @param cluster the broker, whose directory also holds the variants' files
 * @param stub the stub broker's {@code host:port}
 * @param cpu the CPU to which variants are pinned, if any
 * @param jvmOptions additional options for JVM variants
 */
record VariantLauncher(
    BenchCluster cluster,
    String stub,
    VariantBinaries programs,
    OptionalInt cpu,
    List<String> jvmOptions) {

  private static final String JAVA_OPTS = "JAVA_OPTS";

  VariantLauncher {
    jvmOptions = List.copyOf(jvmOptions);
  }

  VariantLauncher(BenchCluster cluster, String stub, VariantBinaries programs, OptionalInt cpu) {
    this(cluster, stub, programs, cpu, List.of());
  }

  VariantLauncher with(List<String> options) {
    return new VariantLauncher(cluster, stub, programs, cpu, options);
  }

  RunningVariant start(VariantBinding place) throws IOException, InterruptedException {
    var setting = new VariantConfigs(cluster, addressFor(place), place.upstream());
    if (!place.arm().isBetween()) {
      return new RunningVariant(place.arm(), setting.upstream(), null);
    }
    int port = cluster.armPort(place);
    var output =
        cluster.folder().resolve(place.arm().label() + "-" + place.upstream().name() + ".out");
    var process = OwnedProcess.start(pinned(command(place.arm(), setting, port)), output);
    return RunningVariant.awaited(place.arm(), process, port);
  }

  private List<String> command(Variant arm, VariantConfigs setting, int port) throws IOException {
    return switch (arm) {
      case RELAY -> relay(setting, port);
      case SLUICE -> sluice(setting, port, false);
      case FILTERED -> sluice(setting, port, true);
      case HAPROXY ->
          List.of(
              programs.haproxy().orElseThrow().toString(),
              "-db",
              "-f",
              setting.haproxy(port).toString());
      case KROXYLICIOUS -> kroxylicious(setting, port);
      case DIRECT, DIRECT2 -> throw new IllegalArgumentException("Expected an arm, found none");
    };
  }

  private String addressFor(VariantBinding place) {
    return place.upstream() == BackendType.STUB ? stub : cluster.addressFor(place);
  }

  List<String> pinned(List<String> command) {
    return cpu.isEmpty() ? command : on(Integer.toString(cpu.getAsInt()), command);
  }

  /** Allows a command to use both the variant CPU and this JVM's CPU. */
  List<String> spread(List<String> command) {
    return cpu.isEmpty() ? command : on("0," + cpu.getAsInt(), command);
  }

  private static List<String> on(String cpus, List<String> command) {
    var pinned = new ArrayList<>(List.of("taskset", "-c", cpus));
    pinned.addAll(command);
    return pinned;
  }

  private List<String> relay(VariantConfigs setting, int port) {
    String upstream = setting.upstream();
    var command =
        new ArrayList<>(JavaCommand.of(RelayMain.class, jvmOptions.toArray(String[]::new)));
    command.add(Integer.toString(port));
    command.add(upstream.substring(upstream.lastIndexOf(':') + 1));
    return command;
  }

  private List<String> sluice(VariantConfigs setting, int port, boolean filtered)
      throws IOException {
    var command = new ArrayList<String>();
    if (!jvmOptions.isEmpty()) {
      var options = new ArrayList<>(jvmOptions);
      Optional.ofNullable(System.getenv(JAVA_OPTS)).ifPresent(options::addFirst);
      command.addAll(List.of("env", JAVA_OPTS + "=" + String.join(" ", options)));
    }
    command.addAll(
        List.of(
            programs.sluice().toString(),
            "proxy",
            "-c",
            setting.sluice(port, filtered).toString()));
    return command;
  }

  private List<String> kroxylicious(VariantConfigs setting, int port) throws IOException {
    var command = new ArrayList<>(List.of(JavaCommand.PROGRAM));
    command.addAll(jvmOptions);
    command.addAll(
        List.of(
            "-cp",
            programs.kroxyliciousClassPath(),
            programs
                .kroxylicious()
                .orElseThrow()
                .toAbsolutePath()
                .resolve("RunKroxylicious.java")
                .toString(),
            setting.kroxylicious(port).toString()));
    return command;
  }
}
