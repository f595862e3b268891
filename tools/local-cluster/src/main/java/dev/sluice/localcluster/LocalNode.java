// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import dev.sluice.localcluster.config.KafkaClasspath;
import dev.sluice.localcluster.config.ProcessRole;
import java.io.IOException;
import java.nio.file.Files;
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
 * wait for readiness; use {@link LocalCluster#awaitReady}. They throw {@link
 * java.io.UncheckedIOException} if the supervisor has exited or rejects the command.
 */
public final class LocalNode {

  /** The default time that a node may take to stop before it is killed. */
  public static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

  private final NodeDirectory dir;
  private final SupervisorClient supervisor;

  LocalNode(NodeDirectory dir, SupervisorClient supervisor) {
    this.dir = dir;
    this.supervisor = supervisor;
  }

  /** Returns the {@code node.id}. */
  public int id() {
    return dir.id();
  }

  public Set<ProcessRole> roles() {
    return Arrays.stream(property("process.roles").split(","))
        .map(name -> ProcessRole.valueOf(name.toUpperCase(Locale.ROOT)))
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Returns the client listener's {@code host:port}, or empty if the node is not a broker. */
  public Optional<String> brokerAddress() {
    return address(NodePropertiesFactory.CLIENT_LISTENER);
  }

  /** Returns the address of the given listener, or empty if the node has no such listener. */
  public Optional<String> brokerAddress(String listener) {
    return address(listener);
  }

  /** Returns the controller listener's address, or empty if the node is not a controller. */
  public Optional<String> controllerAddress() {
    return address(NodePropertiesFactory.CONTROLLER_LISTENER);
  }

  /** Returns Kafka's application log, which is kept across restarts and limited to 30 MB. */
  public Path logFile() {
    return dir.logFile();
  }

  /** Returns the file that captures the JVM's standard output and error. */
  public Path outputFile() {
    return dir.outputFile();
  }

  /** Returns up to {@code maxLines} lines from the end of both the output file and the log. */
  public List<String> lastLogLines(int maxLines) {
    return dir.lastLines(maxLines);
  }

  /** Returns the last {@code maxLines} error lines of the output file and the log. */
  public List<String> lastErrorLines(int maxLines) {
    return dir.lastErrors(maxLines);
  }

  public ProcessStatus status() {
    return supervisor.statuses().stream()
        .filter(status -> status.id() == id())
        .findFirst()
        .orElseThrow(
            () -> new IllegalStateException("The supervisor has no status for node " + id()));
  }

  public boolean isAlive() {
    return status().alive();
  }

  /** Returns the process ID of the most recently started JVM. */
  public long pid() {
    return status().pid();
  }

  /** Starts the node unless it is running. */
  public ProcessStatus start() {
    return send(SupervisorCommand.START, Duration.ZERO);
  }

  /** Stops the node with a timeout of {@link #STOP_TIMEOUT}. */
  public ProcessStatus stop() {
    return stop(STOP_TIMEOUT);
  }

  /** Sends SIGTERM and waits for the node to exit. Kills it if the timeout expires. */
  public ProcessStatus stop(Duration timeout) {
    return send(SupervisorCommand.STOP, timeout);
  }

  /** Restarts the node with a stop timeout of {@link #STOP_TIMEOUT}. */
  public ProcessStatus restart() {
    return restart(STOP_TIMEOUT);
  }

  /**
   * Restarts the node. The restart completes even if the calling process exits.
   *
   * @param timeout how long the node may take to stop before it is killed
   */
  public ProcessStatus restart(Duration timeout) {
    return send(SupervisorCommand.RESTART, timeout);
  }

  /** Sends SIGKILL and waits for the node to exit. */
  public ProcessStatus kill() {
    return send(SupervisorCommand.KILL, Duration.ZERO);
  }

  /** Sends SIGSTOP. The node's connections stay open, but it stops responding. */
  public ProcessStatus pause() {
    return send(SupervisorCommand.PAUSE, Duration.ZERO);
  }

  /** Sends SIGCONT. */
  public ProcessStatus resume() {
    return send(SupervisorCommand.RESUME, Duration.ZERO);
  }

  /** Returns the file that configures the node at its next start. */
  public Path propertiesFile() {
    return dir.propertiesFile();
  }

  /** Returns the properties on disk, which apply at the next start. */
  public Properties properties() {
    return PropertiesFile.read(dir.propertiesFile());
  }

  /** Sets the given properties for the next start and keeps all others. */
  public void updateProperties(Map<String, String> changes) {
    dir.updateProperties(changes);
  }

  /** Sets the Kafka JARs for the next start, like installing a new version. */
  public void updateClasspath(KafkaClasspath classpath) throws IOException {
    Path file = dir.argumentsFile();
    Files.write(file, JavaArguments.withClasspath(Files.readAllLines(file), classpath.validate()));
  }

  /**
   * Makes every later start wait before it runs Kafka, in place of the time that a broker needs to
   * load its logs. The process runs meanwhile, but does not listen. The node's revision stays the
   * same.
   */
  public void delayStarts(Duration delay) throws IOException {
    Files.writeString(dir.startDelayFile(), delay.toString());
  }

  private ProcessStatus send(SupervisorCommand command, Duration timeout) {
    return supervisor.send(command, id(), timeout);
  }

  private String property(String name) {
    return PropertiesFile.readRequired(dir.propertiesFile(), name);
  }

  private Optional<String> address(String listener) {
    String prefix = listener + "://";
    return Arrays.stream(property("listeners").split(","))
        .filter(endpoint -> endpoint.startsWith(prefix))
        .map(endpoint -> endpoint.substring(prefix.length()))
        .findFirst();
  }

  @Override
  public String toString() {
    return "node " + id();
  }
}
