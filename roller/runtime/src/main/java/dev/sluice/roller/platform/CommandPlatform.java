package dev.sluice.roller.platform;

import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.roller.NodeConfig;
import dev.sluice.roller.Platform;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;

/** Observes and restarts nodes by running commands such as {@code ssh} and {@code systemctl}. */
public final class CommandPlatform implements Platform {

  private static final String UNTOLD = "";

  private final Commands commands;
  private final SortedMap<Integer, Map<String, String>> values;
  private final Map<Integer, UnderWay> underWay = new ConcurrentHashMap<>();

  /**
   * A restart whose command is still running.
   *
   * @param process the start time of the process being replaced; the epoch if unspecified
   */
  private record UnderWay(Instant asked, Instant process) {}

  /**
   * Creates the platform.
   *
   * @param values the placeholder values, by node ID
   */
  public CommandPlatform(Commands commands, SortedMap<Integer, Map<String, String>> values) {
    this.commands = commands;
    this.values = values;
  }

  /**
   * The commands that manage a node.
   *
   * @param restart must return once the node has stopped and is starting again
   * @param status prints the format described in {@link CommandStatus}
   * @param revision prints {@code running=...} and {@code desired=...}; if absent, revisions are
   *     not compared
   * @param log prints the tail of the node's log
   * @param lookLimit the timeout of the status, revision and log commands
   * @param restartLimit the timeout of the restart command; must allow for a controlled shutdown
   */
  public record Commands(
      CommandTemplate restart,
      CommandTemplate status,
      Optional<CommandTemplate> revision,
      Optional<CommandTemplate> log,
      Duration lookLimit,
      Duration restartLimit) {}

  /**
   * Finds two nodes whose restart or status commands are identical, which indicates a missing
   * placeholder.
   *
   * @return a message naming the nodes and the command, or empty if all commands are distinct
   */
  public static Optional<String> shared(
      Commands commands, List<NodeConfig> servers, Map<Integer, Map<String, String>> values) {
    for (CommandTemplate template : List.of(commands.restart(), commands.status())) {
      Map<List<String>, Integer> seen = new HashMap<>();
      for (NodeConfig server : servers) {
        try {
          List<String> command = template.of(server, values.getOrDefault(server.id(), Map.of()));
          Integer other = seen.putIfAbsent(command, server.id());
          if (other != null) {
            return Optional.of(
                "servers %d and %d share the command '%s'"
                    .formatted(other, server.id(), String.join(" ", command)));
          }
        } catch (IllegalArgumentException _) {
          // An undefined placeholder is reported when the command is run.
        }
      }
    }
    return Optional.empty();
  }

  @Override
  public String name() {
    return "commands ("
        + commands.status().words().getFirst()
        + (commands.revision().isPresent() ? ")" : "; revisions are not compared)");
  }

  @Override
  public PlatformStatus look(NodeConfig server) throws IOException, InterruptedException {
    CommandStatus status = status(server);
    UnderWay restart = underWay.get(server.id());
    if (restart != null && restart.process().equals(status.since())) {
      // The status still shows the old process, which is about to stop.
      throw new IOException("the command that restarts it runs since " + restart.asked());
    }
    Map<String, String> revision = Map.of();
    if (commands.revision().isPresent()) {
      revision = CommandStatus.pairs(run(commands.revision().get(), server));
      if (!revision.containsKey("desired") || !revision.containsKey("running")) {
        throw new IOException(
            "expected running=... and desired=... of the revision command, found " + revision);
      }
    }
    return new PlatformStatus(
        status.phase(),
        status.since(),
        status.ready(),
        status.why(),
        revision.getOrDefault("running", UNTOLD),
        revision.getOrDefault("desired", UNTOLD),
        List.of());
  }

  @Override
  public void restart(NodeConfig server, Optional<Instant> process)
      throws IOException, InterruptedException {
    var begins = new UnderWay(Instant.now(), process.orElse(Instant.EPOCH));
    UnderWay before = underWay.putIfAbsent(server.id(), begins);
    if (before != null) {
      throw new IOException("the command that restarts it runs since " + before.asked());
    }
    try {
      if (process.isPresent() && !process.get().equals(status(server).since())) {
        return; // Already restarted.
      }
      List<String> command = filled(commands.restart(), server);
      CommandResult.of(command, commands.restartLimit()).checked(command);
    } finally {
      underWay.remove(server.id(), begins);
    }
  }

  @Override
  public List<String> lastWords(NodeConfig server, int most) {
    if (commands.log().isEmpty()) {
      return List.of();
    }
    try {
      List<String> lines = run(commands.log().get(), server).lines().toList();
      return lines.subList(Math.max(0, lines.size() - most), lines.size());
    } catch (IOException e) {
      return List.of("(its log could not be read: " + e.getMessage() + ")");
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return List.of();
    }
  }

  /**
   * Ignores the exit code if the output is valid, because systemctl can exit with a nonzero code
   * for a stopped unit.
   */
  private CommandStatus status(NodeConfig server) throws IOException, InterruptedException {
    List<String> command = filled(commands.status(), server);
    CommandResult run = CommandResult.of(command, commands.lookLimit());
    try {
      return CommandStatus.parse(run.output());
    } catch (IOException e) {
      run.checked(command);
      throw e;
    }
  }

  private String run(CommandTemplate template, NodeConfig server)
      throws IOException, InterruptedException {
    List<String> command = filled(template, server);
    return CommandResult.of(command, commands.lookLimit()).checked(command);
  }

  private List<String> filled(CommandTemplate template, NodeConfig server) throws IOException {
    try {
      return template.of(server, values.getOrDefault(server.id(), Map.of()));
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
  }
}
