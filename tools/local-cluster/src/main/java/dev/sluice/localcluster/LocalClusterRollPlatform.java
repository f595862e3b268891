package dev.sluice.localcluster;

import static java.util.Objects.requireNonNull;

import dev.sluice.planner.snapshot.NodeRole;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.ProcessState;
import dev.sluice.roller.Platform;
import dev.sluice.roller.RollNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Lets the roller observe and restart the nodes of a local cluster through its supervisor.
 *
 * <p>This is the only class that needs the module's optional dependencies on the roller.
 */
public final class LocalClusterRollPlatform implements Platform {

  /** The JVM's exit codes after a normal exit, SIGINT and SIGTERM. */
  private static final Set<Integer> CLEAN_EXIT_CODES = Set.of(0, 130, 143);

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(5);
  private static final Pattern ERROR_PATTERN = Pattern.compile(" ERROR |Exception");

  private final Path clusterDir;
  private final Duration shutdownTimeout;
  private final Predicate<String> dynamicKeys;

  /**
   * Creates the platform.
   *
   * @param clusterDir the cluster's directory
   * @param shutdownTimeout the time allowed for a controlled shutdown before the process is killed
   * @param dynamicKeys matches keys that are updated dynamically and need no restart
   */
  public LocalClusterRollPlatform(
      Path clusterDir, Duration shutdownTimeout, Predicate<String> dynamicKeys) {
    this.clusterDir = clusterDir;
    this.shutdownTimeout = shutdownTimeout;
    this.dynamicKeys = dynamicKeys;
  }

  /** Lists the supervisor's nodes, reading their roles and addresses from their properties. */
  public List<RollNode> listNodes() throws IOException {
    List<RollNode> nodes = new ArrayList<>();
    for (ProcessStatus status : callSupervisor(SupervisorClient::statuses)) {
      nodes.add(readNodeConfig(status.id()));
    }
    return nodes;
  }

  /** Returns the properties file used for a node's next start. */
  public static Path propertiesFile(Path clusterDir, int nodeId) {
    return nodeDir(clusterDir, nodeId).propertiesFile();
  }

  /** Returns the copy of the properties file that a node last started with. */
  public static Path startedPropertiesFile(Path clusterDir, int nodeId) {
    return nodeDir(clusterDir, nodeId).startedPropertiesFile();
  }

  @Override
  public String name() {
    return "local processes in " + clusterDir;
  }

  @Override
  public PlatformStatus status(RollNode node) throws IOException {
    ProcessStatus status = fetchStatus(node.id());
    NodeDirectory directory = nodeDir(clusterDir, node.id());
    boolean started = status.startCount() > 0;
    // Only a running node can be updated dynamically, so all keys count for a stopped one.
    Predicate<String> ignoredKeys = status.alive() ? dynamicKeys : _ -> false;
    return new PlatformStatus(
        processState(status),
        since(status),
        status.alive(), // Readiness is determined by the listener probe.
        exitReason(status, directory),
        started
            ? revision(
                directory.startedArgumentsFile(), directory.startedPropertiesFile(), ignoredKeys)
            : "",
        revision(directory.argumentsFile(), directory.propertiesFile(), ignoredKeys),
        List.of());
  }

  @Override
  public void restart(RollNode node, Optional<Instant> expectedSince) throws IOException {
    ProcessStatus status = fetchStatus(node.id());
    if (expectedSince.isEmpty() || expectedSince.get().equals(since(status))) {
      callSupervisor(client -> client.restart(node.id(), shutdownTimeout, status.startCount()));
    }
  }

  @Override
  public List<String> logTail(RollNode node, int maxLines) {
    return nodeDir(clusterDir, node.id()).lastLines(maxLines);
  }

  /** Reads the address for every call, because the supervisor may have been replaced. */
  private <T> T callSupervisor(Function<SupervisorClient, T> call) throws IOException {
    SupervisorAddress address;
    try {
      address = SupervisorAddress.read(new ClusterDirectory(clusterDir).supervisorAddressFile());
    } catch (UncheckedIOException | IllegalStateException e) {
      throw new IOException(
          "No supervisor found in " + clusterDir + ". Check that the local cluster is running.", e);
    }
    try {
      return call.apply(new SupervisorClient(address, CONNECT_TIMEOUT, RESPONSE_TIMEOUT));
    } catch (UncheckedIOException e) {
      throw requireNonNull(e.getCause());
    } catch (IllegalStateException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private ProcessStatus fetchStatus(int nodeId) throws IOException {
    return callSupervisor(SupervisorClient::statuses).stream()
        .filter(status -> status.id() == nodeId)
        .findFirst()
        .orElseThrow(() -> new IOException("The supervisor does not manage node " + nodeId));
  }

  /**
   * Maps a crash to {@code CANNOT_START}, because the supervisor does not restart failed processes.
   */
  private static ProcessState processState(ProcessStatus status) {
    if (status.alive()) {
      return ProcessState.RUNNING;
    }
    boolean failed =
        status.exitStatus().isPresent()
            && !CLEAN_EXIT_CODES.contains(status.exitStatus().getAsInt());
    return failed ? ProcessState.CANNOT_START : ProcessState.ABSENT;
  }

  private static String exitReason(ProcessStatus status, NodeDirectory directory) {
    if (status.alive() || status.exitStatus().isEmpty()) {
      return "";
    }
    return "the process exited with status "
        + status.exitStatus().getAsInt()
        + ": "
        + lastError(directory);
  }

  /** Returns the last line that mentions an error, or the last line if none does. */
  private static String lastError(NodeDirectory directory) {
    List<String> lines = directory.lastLines(Integer.MAX_VALUE);
    return lines.reversed().stream()
        .filter(ERROR_PATTERN.asPredicate())
        .findFirst()
        .orElse(lines.isEmpty() ? "no log output" : lines.getLast())
        .strip();
  }

  /** Returns when the process last started or exited. */
  private static Instant since(ProcessStatus status) {
    return status.alive() || status.exitedAt().equals(Instant.EPOCH)
        ? status.startedAt()
        : status.exitedAt();
  }

  private static String revision(Path arguments, Path properties, Predicate<String> ignoredKeys)
      throws IOException {
    String included =
        readProperties(properties).entrySet().stream()
            .filter(entry -> !ignoredKeys.test(entry.getKey()))
            .map(entry -> entry.getKey() + "=" + entry.getValue() + "\n")
            .collect(Collectors.joining());
    return NodeDirectory.hash(
        Files.readAllBytes(arguments), included.getBytes(StandardCharsets.UTF_8));
  }

  private static Map<String, String> readProperties(Path file) throws IOException {
    Map<String, String> values = new TreeMap<>();
    try {
      PropertiesFile.read(file)
          .forEach((key, value) -> values.put(key.toString(), value.toString()));
    } catch (UncheckedIOException e) {
      throw requireNonNull(e.getCause());
    }
    return values;
  }

  private RollNode readNodeConfig(int id) throws IOException {
    Map<String, String> properties = readProperties(propertiesFile(clusterDir, id));
    Set<NodeRole> roles = EnumSet.noneOf(NodeRole.class);
    for (String role : properties.getOrDefault("process.roles", "").split(",", -1)) {
      roles.add(NodeRole.valueOf(role.strip().toUpperCase(Locale.ROOT)));
    }
    Set<String> controllerListeners =
        Set.of(properties.getOrDefault("controller.listener.names", "").split(",", -1));
    boolean broker = roles.contains(NodeRole.BROKER);
    Optional<String> address =
        Arrays.stream(
                properties
                    .getOrDefault("advertised.listeners", properties.getOrDefault("listeners", ""))
                    .split(",", -1))
            .filter(listener -> listener.contains("://"))
            .filter(listener -> controllerListeners.contains(listener.split("://", 2)[0]) != broker)
            .map(listener -> listener.split("://", 2)[1])
            .findFirst();
    return new RollNode(id, roles, address);
  }

  private static NodeDirectory nodeDir(Path clusterDir, int nodeId) {
    return new ClusterDirectory(clusterDir).node(nodeId);
  }
}
