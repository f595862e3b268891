package dev.sluice.bench.process;

import dev.sluice.bench.model.ProxyVariant;
import dev.sluice.bench.model.VariantBackendPair;
import dev.sluice.bench.model.Workload;
import dev.sluice.bench.stub.RelayMain;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Starts variant processes.
 *
 * @param cluster the broker, whose directory also holds the variants' files
 * @param cpu the CPU to which variants are pinned, if any
 * @param jvmOptions additional options for JVM variants
 */
public record VariantLauncher(
    BenchCluster cluster,
    StubBrokerProcess stub,
    VariantBinaries binaries,
    OptionalInt cpu,
    List<String> jvmOptions) {

  private static final String JAVA_OPTS = "JAVA_OPTS";

  public VariantLauncher {
    jvmOptions = List.copyOf(jvmOptions);
  }

  public VariantLauncher(
      BenchCluster cluster, StubBrokerProcess stub, VariantBinaries binaries, OptionalInt cpu) {
    this(cluster, stub, binaries, cpu, List.of());
  }

  public VariantLauncher withJvmOptions(List<String> options) {
    return new VariantLauncher(cluster, stub, binaries, cpu, options);
  }

  /** Starts a variant and waits until it is ready. */
  public RunningVariant start(ProxyVariant variant, Workload workload)
      throws IOException, InterruptedException {
    var binding = new VariantBackendPair(variant, workload.backend());
    var configs = new VariantConfigs(cluster, addressFor(binding), workload, FreePorts.allocate());
    if (!variant.hasProcess()) {
      return new RunningVariant(variant, configs.upstream(), null);
    }
    int port = cluster.variantPort(binding);
    var output = cluster.dir().resolve(variant.label() + "-" + workload.label() + ".out");
    var process = OwnedProcess.start(pinToVariantCpu(command(variant, configs, port)), output);
    boolean hasManagementApi = variant.isSluice() || variant == ProxyVariant.BASELINE;
    return RunningVariant.awaitReady(
        variant, process, port, hasManagementApi ? configs.managementPort() : 0);
  }

  private List<String> command(ProxyVariant variant, VariantConfigs configs, int port)
      throws IOException {
    return switch (variant) {
      case RELAY -> relayCommand(configs, port);
      case SLUICE -> sluiceCommand(binaries.sluice(), configs, port, false);
      case SLUICE_JDK ->
          withJvmOptions(List.of("-Dio.netty.handler.ssl.noOpenSsl=true"))
              .sluiceCommand(binaries.sluice(), configs, port, false);
      case BASELINE -> sluiceCommand(binaries.baseline().orElseThrow(), configs, port, false);
      case FILTERED -> sluiceCommand(binaries.sluice(), configs, port, true);
      case HAPROXY, HAPROXY_TUNED ->
          List.of(
              binaries.haproxy().orElseThrow().toString(),
              "-db",
              "-f",
              configs.writeHaproxyConfig(port, variant == ProxyVariant.HAPROXY_TUNED).toString());
      case KROXYLICIOUS -> kroxyliciousCommand(configs, port);
      case DIRECT, DIRECT2 ->
          throw new IllegalArgumentException("A direct connection has no process to launch");
    };
  }

  private String addressFor(VariantBackendPair binding) {
    return binding.backend().isStub()
        ? stub.address(binding.backend())
        : cluster.addressFor(binding);
  }

  public List<String> pinToVariantCpu(List<String> command) {
    return cpu.isEmpty() ? command : taskset(Integer.toString(cpu.getAsInt()), command);
  }

  /** Allows a command to use both the variant CPU and this JVM's CPU. */
  public List<String> pinToBothCpus(List<String> command) {
    return cpu.isEmpty() ? command : taskset("0," + cpu.getAsInt(), command);
  }

  private static List<String> taskset(String cpus, List<String> command) {
    var pinned = new ArrayList<>(List.of("taskset", "-c", cpus));
    pinned.addAll(command);
    return pinned;
  }

  private List<String> relayCommand(VariantConfigs configs, int port) {
    String upstream = configs.upstream();
    var command =
        new ArrayList<>(JavaCommand.of(RelayMain.class, jvmOptions.toArray(String[]::new)));
    command.add(Integer.toString(port));
    command.add(upstream.substring(upstream.lastIndexOf(':') + 1));
    return command;
  }

  private List<String> sluiceCommand(
      Path launcher, VariantConfigs configs, int port, boolean filtered) throws IOException {
    var command = new ArrayList<String>();
    if (!jvmOptions.isEmpty()) {
      var options = new ArrayList<>(jvmOptions);
      Optional.ofNullable(System.getenv(JAVA_OPTS)).ifPresent(options::addFirst);
      command.addAll(List.of("env", JAVA_OPTS + "=" + String.join(" ", options)));
    }
    command.addAll(
        List.of(
            launcher.toString(),
            "proxy",
            "-c",
            configs.writeSluiceConfig(port, filtered).toString()));
    return command;
  }

  private List<String> kroxyliciousCommand(VariantConfigs configs, int port) throws IOException {
    var command = new ArrayList<>(List.of(JavaCommand.JAVA));
    command.addAll(jvmOptions);
    command.addAll(
        List.of(
            "-cp",
            binaries.kroxyliciousClassPath(),
            binaries
                .kroxylicious()
                .orElseThrow()
                .toAbsolutePath()
                .resolve("RunKroxylicious.java")
                .toString(),
            configs.writeKroxyliciousConfig(port).toString()));
    return command;
  }
}
