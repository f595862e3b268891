// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import dev.sluice.roller.planner.change.HookCommands;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.runtime.RemedyFormat;
import dev.sluice.roller.runtime.StepExecutor;
import dev.sluice.roller.runtime.model.RollNode;
import java.io.IOException;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Manages the processes of Kafka nodes.
 *
 * <p>Implementations must be thread-safe. Calls may block, must respond to interruption, and must
 * throw instead of assuming that a node is healthy.
 */
public interface Platform {

  /** Returns a human-readable name, such as {@code using systemd unit kafka}. */
  String name();

  /**
   * Checks that the platform can manage the nodes, without changing them.
   *
   * @param skippedIds the nodes that will not be restarted, and so may be unreachable
   * @throws IOException with a user-facing message if a roll must not start
   */
  default void verify(List<RollNode> nodes, Set<Integer> skippedIds)
      throws IOException, InterruptedException {}

  /**
   * Returns the name by which this platform reaches a node's host, if it is known. Does not block.
   */
  default Optional<String> hostOf(RollNode node) {
    return node.host();
  }

  /**
   * Returns the current status of a node's process.
   *
   * @throws IOException if the status cannot be determined; the message is shown after a colon
   */
  PlatformStatus status(RollNode node) throws IOException, InterruptedException;

  /** Makes the next {@link #status} use nothing that was read earlier. */
  default void discardCachedStatus() throws InterruptedException {}

  /**
   * Identifies the storage behind a running node's log directories, for example by the {@code
   * directory.id} in {@code meta.properties} (KIP-858). An ID is only compared with an earlier one.
   * It must survive a restart and a resize, and change if the storage is replaced.
   *
   * @param logDirs absolute paths, as Kafka reports them
   * @return the IDs by path, without the directories that this platform can never identify
   * @throws IOException if an ID cannot be read now, but may be later
   */
  default Map<String, String> storageIds(RollNode node, List<String> logDirs)
      throws IOException, InterruptedException {
    return Map.of();
  }

  /**
   * Returns those of a node's directories that a reboot can erase. Many systems empty {@code /tmp}
   * when they boot, and Kafka's sample configuration keeps its logs there.
   *
   * @param logDirs absolute paths, as Kafka reports them
   */
  default List<String> findTemporaryDirs(RollNode node, List<String> logDirs)
      throws IOException, InterruptedException {
    return logDirs.stream().filter(dir -> (dir + "/").startsWith("/tmp/")).toList();
  }

  /** Returns why {@link #storageIds} has omitted a directory, if the operator can change that. */
  default Optional<String> explainMissingStorageId(String logDir) {
    return Optional.empty();
  }

  /** Returns whether {@link #storageIds} identifies only volumes, and not what they hold. */
  default boolean identifiesOnlyVolumes() {
    return false;
  }

  /**
   * Returns how a process has ended, if the platform has seen that. The answer stays available
   * after the next process has started. Does not block.
   *
   * @param processStartedAt the {@link PlatformStatus#since} of the process while it ran
   */
  default Optional<ProcessExit> exitOf(RollNode node, Instant processStartedAt) {
    return Optional.empty();
  }

  /**
   * How a process ended.
   *
   * @param killed whether it had no chance to shut down, as after SIGKILL. If not, a controlled
   *     shutdown may still have timed out.
   * @param description a clause such as "it was killed by signal 9"
   */
  record ProcessExit(boolean killed, String description) {}

  /** Returns whether this platform has {@link #inspect}. */
  default boolean inspectsHosts() {
    return false;
  }

  /**
   * Reads the unit and the properties file that a node will start with.
   *
   * @param lastFile the file of the node's last process, for a node that has none now
   * @param services the services whose state to report
   * @throws IOException if the host cannot be read now, but may be later
   */
  default HostInspection inspect(RollNode node, Optional<String> lastFile, Set<String> services)
      throws IOException, InterruptedException {
    throw new UnsupportedOperationException();
  }

  /** Returns the last lines of a node's log, or an empty list if the platform has none. */
  List<String> logTail(RollNode node, int maxLines);

  /** Returns the executor of the steps that restart the nodes. */
  StepExecutor stepExecutor(List<RollNode> nodes);

  /** Returns which nodes have the same command for a hook. */
  default HookCommands hookCommands(List<RollNode> nodes) {
    return HookCommands.ALL_DIFFERENT;
  }

  /**
   * Returns the {@link HookCommands#digests} of the nodes, which are equal for equal hooks and
   * salts.
   */
  default Map<Integer, Map<MaintenanceStep, String>> hookDigests(
      List<RollNode> nodes, String salt) {
    return Map.of();
  }

  /**
   * Runs the command of {@code --only-if} for each host, and returns the nodes that it selects.
   *
   * @param hosts the nodes to ask about, grouped by host
   * @throws IOException if any host gives no clear answer
   */
  default Set<Integer> selectNodes(StepCommand condition, Collection<List<RollNode>> hosts)
      throws IOException, InterruptedException {
    throw new IOException("--only-if requires --ssh or platform.command.");
  }

  /** Returns the wording of the advice that follows a halt on this platform. */
  default RemedyFormat remedies() {
    return RemedyFormat.COMMAND_LINE;
  }
}
