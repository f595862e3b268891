package dev.sluice.localcluster;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A node of a local cluster. Thread-safe.
 *
 * <p>The supervisor executes commands in order and returns the resulting status. Commands do not
 * wait for readiness; use {@link EmbeddedCluster#awaitReady}. They throw {@link
 * java.io.UncheckedIOException} if the supervisor has exited or rejects the command.
 */
public final class EmbeddedServer {

  /** The default time that a node may take to stop before it is killed. */
  public static final Duration STOP_LIMIT = Duration.ofSeconds(30);

  private final ServerDirectory folder;
  private final SupervisorClient supervisor;

  EmbeddedServer(ServerDirectory folder, SupervisorClient supervisor) {
    this.folder = folder;
    this.supervisor = supervisor;
  }

  /** Returns the {@code node.id}. */
  public int id() {
    return folder.id();
  }

  public Set<ProcessRole> roles() {
    return Arrays.stream(property("process.roles").split(","))
        .map(name -> ProcessRole.valueOf(name.toUpperCase(Locale.ROOT)))
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Returns the client listener's {@code host:port}, or empty if the node is not a broker. */
  public Optional<String> brokerAddress() {
    return address(ServerProperties.CLIENT_LISTENER);
  }

  /** Returns the address of the given listener, or empty if the node has no such listener. */
  public Optional<String> brokerAddress(String listener) {
    return address(listener);
  }

  /** Returns the controller listener's address, or empty if the node is not a controller. */
  public Optional<String> controllerAddress() {
    return address(ServerProperties.CONTROLLER_LISTENER);
  }

  /** Returns Kafka's application log, which is kept across restarts and limited to 30 MB. */
  public Path logFile() {
    return folder.log();
  }

  /** Returns the file that captures the JVM's standard output and error. */
  public Path outputFile() {
    return folder.output();
  }

  /** Returns up to {@code maxLines} lines from the end of both the output file and the log. */
  public List<String> lastLogLines(int most) {
    return folder.lastLines(most);
  }

  /** Returns the last {@code maxLines} error lines of the output file and the log. */
  public List<String> lastErrorLines(int most) {
    return folder.lastErrors(most);
  }

  public ProcessStatus facts() {
    return supervisor.facts().stream()
        .filter(facts -> facts.id() == id())
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("Expected facts of server " + id()));
  }

  public boolean alive() {
    return facts().alive();
  }

  /** Returns the process ID of the most recently started JVM. */
  public long pid() {
    return facts().pid();
  }

  /** Starts the node unless it is running. */
  public ProcessStatus start() {
    return ask(SupervisorCommand.START, Duration.ZERO);
  }

  /** Stops the node with a timeout of {@link #STOP_LIMIT}. */
  public ProcessStatus stop() {
    return stop(STOP_LIMIT);
  }

  /** Sends SIGTERM and waits for the node to exit. Kills it if the timeout expires. */
  public ProcessStatus stop(Duration limit) {
    return ask(SupervisorCommand.STOP, limit);
  }

  /** Restarts the node with a stop timeout of {@link #STOP_LIMIT}. */
  public ProcessStatus restart() {
    return restart(STOP_LIMIT);
  }

  /**
   * Restarts the node. The restart completes even if the calling process exits.
   *
   * @param limit how long the node may take to stop before it is killed
   */
  public ProcessStatus restart(Duration limit) {
    return ask(SupervisorCommand.RESTART, limit);
  }

  /** Sends SIGKILL and waits for the node to exit. */
  public ProcessStatus kill() {
    return ask(SupervisorCommand.KILL, Duration.ZERO);
  }

  /** Sends SIGSTOP. The node's connections stay open, but it stops responding. */
  public ProcessStatus pause() {
    return ask(SupervisorCommand.PAUSE, Duration.ZERO);
  }

  /** Sends SIGCONT. */
  public ProcessStatus resume() {
    return ask(SupervisorCommand.RESUME, Duration.ZERO);
  }

  /** Returns the properties on disk, which apply at the next start. */
  public Properties properties() {
    return PropertiesFile.read(folder.properties());
  }

  /** Sets the given properties for the next start and keeps all others. */
  public void changeProperties(Map<String, String> changes) {
    folder.changeProperties(changes);
  }

  private ProcessStatus ask(SupervisorCommand verb, Duration limit) {
    return supervisor.ask(verb, id(), limit);
  }

  private String property(String name) {
    return PropertiesFile.required(folder.properties(), name);
  }

  private Optional<String> address(String listener) {
    String prefix = listener + "://";
    return Arrays.stream(property("listeners").split(","))
        .filter(one -> one.startsWith(prefix))
        .map(one -> one.substring(prefix.length()))
        .findFirst();
  }

  @Override
  public String toString() {
    return "server " + id();
  }
}
