package dev.sluice.roller.platform;

import dev.sluice.planner.snapshot.NodeRole;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.ProcessState;
import dev.sluice.roller.NodeConfig;
import dev.sluice.roller.Platform;
import java.io.IOException;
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
import java.util.function.Predicate;

/** Manages nodes that run as local processes under a separate supervisor process. */
public final class ProcessPlatform implements Platform {

  /** The JVM's exit codes after a normal exit, SIGINT and SIGTERM. */
  private static final Set<Integer> CLEAN_EXIT_CODES = Set.of(0, 130, 143);

  private final Path clusterDir;
  private final ProcessSupervisorClient supervisor;
  private final Duration shutdownTimeout;
  private final Predicate<String> dynamicKeys;

  /**
   * Creates the platform.
   *
   * @param clusterDir the cluster's directory
   * @param shutdownTimeout the time allowed for a controlled shutdown before the process is killed
   * @param dynamicKeys matches keys that are updated dynamically and need no restart
   */
  public ProcessPlatform(Path clusterDir, Duration shutdownTimeout, Predicate<String> dynamicKeys) {
    this.clusterDir = clusterDir;
    this.supervisor = new ProcessSupervisorClient(clusterDir);
    this.shutdownTimeout = shutdownTimeout;
    this.dynamicKeys = dynamicKeys;
  }

  /** Lists the supervisor's nodes, reading their roles and addresses from their properties. */
  public List<NodeConfig> listNodes() throws IOException {
    List<NodeConfig> nodes = new ArrayList<>();
    for (SupervisedProcessStatus status : supervisor.fetchStatuses()) {
      nodes.add(readNodeConfig(status.nodeId()));
    }
    return nodes;
  }

  /** Returns the properties file used for a node's next start. */
  public static Path propertiesFile(Path clusterDir, int nodeId) {
    return nodeDir(clusterDir, nodeId).propertiesFile();
  }

  @Override
  public String name() {
    return "local processes in " + clusterDir;
  }

  @Override
  public PlatformStatus status(NodeConfig node) throws IOException {
    SupervisedProcessStatus status = fetchStatus(node.id());
    ProcessDirectory directory = nodeDir(clusterDir, node.id());
    boolean started = status.startCount() > 0;
    // Only a running node can be updated dynamically, so all keys count for a stopped one.
    Predicate<String> ignoredKeys = status.alive() ? dynamicKeys : _ -> false;
    return new PlatformStatus(
        processState(status),
        status.since(),
        status.alive(), // Readiness is determined by the listener probe.
        exitReason(status, directory),
        started ? directory.runningRevision(ignoredKeys) : "",
        directory.desiredRevision(ignoredKeys),
        List.of());
  }

  @Override
  public void restart(NodeConfig node, Optional<Instant> expectedSince) throws IOException {
    SupervisedProcessStatus status = fetchStatus(node.id());
    if (expectedSince.isEmpty() || expectedSince.get().equals(status.since())) {
      supervisor.restart(node.id(), shutdownTimeout, status.startCount());
    }
  }

  @Override
  public List<String> logTail(NodeConfig node, int maxLines) {
    return nodeDir(clusterDir, node.id()).logTail(maxLines);
  }

  private SupervisedProcessStatus fetchStatus(int nodeId) throws IOException {
    return supervisor.fetchStatuses().stream()
        .filter(status -> status.nodeId() == nodeId)
        .findFirst()
        .orElseThrow(() -> new IOException("the supervisor has no server " + nodeId));
  }

  /**
   * Maps a crash to {@code CANNOT_START}, because the supervisor does not restart failed processes.
   */
  private static ProcessState processState(SupervisedProcessStatus status) {
    if (status.alive()) {
      return ProcessState.RUNNING;
    }
    boolean failed =
        status.exitCode().isPresent() && !CLEAN_EXIT_CODES.contains(status.exitCode().getAsInt());
    return failed ? ProcessState.CANNOT_START : ProcessState.ABSENT;
  }

  private static String exitReason(SupervisedProcessStatus status, ProcessDirectory directory) {
    if (status.alive() || status.exitCode().isEmpty()) {
      return "";
    }
    return "it ended with status " + status.exitCode().getAsInt() + ": " + directory.lastError();
  }

  private NodeConfig readNodeConfig(int id) throws IOException {
    Map<String, String> properties =
        ProcessDirectory.readProperties(propertiesFile(clusterDir, id));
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
    return new NodeConfig(id, roles, address);
  }

  private static ProcessDirectory nodeDir(Path clusterDir, int nodeId) {
    return new ProcessDirectory(clusterDir.resolve("server-" + nodeId));
  }
}
