package dev.sluice.roller.platform;

import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.ProcessState;
import dev.sluice.planner.snapshot.Role;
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
  private static final Set<Integer> ASKED_TO_END = Set.of(0, 130, 143);

  private final Path folder;
  private final Supervisor supervisor;
  private final Duration shutdownLimit;
  private final Predicate<String> changesWhileRunning;

  /**
   * Creates the platform.
   *
   * @param folder the cluster's directory
   * @param shutdownLimit the time allowed for a controlled shutdown before the process is killed
   * @param changesWhileRunning matches keys that are updated dynamically and need no restart
   */
  public ProcessPlatform(
      Path folder, Duration shutdownLimit, Predicate<String> changesWhileRunning) {
    this.folder = folder;
    this.supervisor = new Supervisor(folder);
    this.shutdownLimit = shutdownLimit;
    this.changesWhileRunning = changesWhileRunning;
  }

  /** Lists the supervisor's nodes, reading their roles and addresses from their properties. */
  public List<NodeConfig> servers() throws IOException {
    List<NodeConfig> servers = new ArrayList<>();
    for (SupervisorAnswer answer : supervisor.facts()) {
      servers.add(server(answer.server()));
    }
    return servers;
  }

  /** Returns the properties file used for a node's next start. */
  public static Path properties(Path folder, int server) {
    return folder(folder, server).properties();
  }

  @Override
  public String name() {
    return "local processes in " + folder;
  }

  @Override
  public PlatformStatus look(NodeConfig server) throws IOException {
    SupervisorAnswer answer = answer(server.id());
    ProcessDirectory files = folder(folder, server.id());
    boolean started = answer.starts() > 0;
    // Only a running node can be updated dynamically, so all keys count for a stopped one.
    Predicate<String> ignored = answer.alive() ? changesWhileRunning : _ -> false;
    return new PlatformStatus(
        phase(answer),
        answer.since(),
        answer.alive(), // Readiness is determined by the listener probe.
        why(answer, files),
        started ? files.revisionRunning(ignored) : "",
        files.revisionDesired(ignored),
        List.of());
  }

  @Override
  public void restart(NodeConfig server, Optional<Instant> process) throws IOException {
    SupervisorAnswer answer = answer(server.id());
    if (process.isEmpty() || process.get().equals(answer.since())) {
      supervisor.restart(server.id(), shutdownLimit, answer.starts());
    }
  }

  @Override
  public List<String> lastWords(NodeConfig server, int most) {
    return folder(folder, server.id()).lastWords(most);
  }

  private SupervisorAnswer answer(int server) throws IOException {
    return supervisor.facts().stream()
        .filter(each -> each.server() == server)
        .findFirst()
        .orElseThrow(() -> new IOException("the supervisor has no server " + server));
  }

  /**
   * Maps a crash to {@code CANNOT_START}, because the supervisor does not restart failed processes.
   */
  private static ProcessState phase(SupervisorAnswer answer) {
    if (answer.alive()) {
      return ProcessState.RUNNING;
    }
    boolean failed =
        answer.exitStatus().isPresent() && !ASKED_TO_END.contains(answer.exitStatus().getAsInt());
    return failed ? ProcessState.CANNOT_START : ProcessState.ABSENT;
  }

  private static String why(SupervisorAnswer answer, ProcessDirectory files) {
    if (answer.alive() || answer.exitStatus().isEmpty()) {
      return "";
    }
    return "it ended with status " + answer.exitStatus().getAsInt() + ": " + files.lastError();
  }

  private NodeConfig server(int id) throws IOException {
    Map<String, String> properties = ProcessDirectory.read(properties(folder, id));
    Set<Role> roles = EnumSet.noneOf(Role.class);
    for (String role : properties.getOrDefault("process.roles", "").split(",", -1)) {
      roles.add(Role.valueOf(role.strip().toUpperCase(Locale.ROOT)));
    }
    Set<String> controllers =
        Set.of(properties.getOrDefault("controller.listener.names", "").split(",", -1));
    boolean broker = roles.contains(Role.BROKER);
    Optional<String> address =
        Arrays.stream(
                properties
                    .getOrDefault("advertised.listeners", properties.getOrDefault("listeners", ""))
                    .split(",", -1))
            .filter(each -> each.contains("://"))
            .filter(each -> controllers.contains(each.split("://", 2)[0]) != broker)
            .map(each -> each.split("://", 2)[1])
            .findFirst();
    return new NodeConfig(id, roles, address);
  }

  private static ProcessDirectory folder(Path cluster, int server) {
    return new ProcessDirectory(cluster.resolve("server-" + server));
  }
}
