// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import dev.sluice.roller.planner.model.PlannerMessageFormat;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * One run of the command of {@code --only-if}, which says whether some nodes of one host need the
 * roll.
 */
record OnlyIfCheck(List<Integer> nodeIds, List<String> command, Duration timeout) {

  /**
   * Not 1, which is also what a refused sudo returns: a mistake must not look like a patched host.
   */
  private static final int NOT_NEEDED = 99;

  /** Returns the nodes that need the roll. Lets every command end, even if another has failed. */
  static Set<Integer> runAll(List<OnlyIfCheck> checks) throws IOException, InterruptedException {
    Set<Integer> selectedIds = new TreeSet<>();
    List<String> failures = new ArrayList<>();
    try (var executor =
        Executors.newFixedThreadPool(
            CommandPreflightCheck.PARALLELISM, Thread.ofVirtual().factory())) {
      List<Future<Boolean>> answers =
          checks.stream().map(check -> executor.submit(check::run)).toList();
      for (int i = 0; i < checks.size(); i++) {
        List<Integer> nodeIds = checks.get(i).nodeIds();
        try {
          if (answers.get(i).get()) {
            selectedIds.addAll(nodeIds);
          }
        } catch (ExecutionException e) {
          Throwable error = Objects.requireNonNullElse(e.getCause(), e);
          failures.add(PlannerMessageFormat.nodes(nodeIds) + ": " + error.getMessage());
        }
      }
    }
    if (!failures.isEmpty()) {
      throw new IOException(
          "No node was stopped, because the --only-if command must exit with 0 (roll this host) or %d (leave it alone), and failed for:%n  %s"
              .formatted(NOT_NEEDED, String.join("\n  ", failures)));
    }
    return selectedIds;
  }

  private boolean run() throws IOException, InterruptedException {
    CommandResult result = CommandResult.run(command, timeout);
    if (result.exitCode() != 0 && result.exitCode() != NOT_NEEDED) {
      throw new IOException(result.describeExit(command));
    }
    return result.exitCode() == 0;
  }
}
