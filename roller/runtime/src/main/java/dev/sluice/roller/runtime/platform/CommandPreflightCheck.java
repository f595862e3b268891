// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import dev.sluice.roller.runtime.model.RollNode;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;

/** Runs the status command of every node once, to find mistakes before any node is stopped. */
final class CommandPreflightCheck {

  /** By default, sshd on a jump host drops connections beyond ten concurrent logins. */
  static final int PARALLELISM = 8;

  /** What OpenSSH prints if a host's key is unknown or has changed. */
  private static final String UNTRUSTED_HOST_KEY = "Host key verification failed";

  private CommandPreflightCheck() {}

  /** Runs the status command of a node. */
  @FunctionalInterface
  interface StatusReader {
    StatusCommandOutput read(RollNode node) throws IOException, InterruptedException;
  }

  static void run(List<RollNode> nodes, Set<Integer> skippedIds, StatusReader reader)
      throws IOException, InterruptedException {
    var executor = Executors.newFixedThreadPool(PARALLELISM, Thread.ofVirtual().factory());
    try {
      var statuses = nodes.stream().map(node -> executor.submit(() -> reader.read(node))).toList();
      var nodeIdByProcess = new HashMap<String, Integer>();
      for (int i = 0; i < nodes.size(); i++) {
        int id = nodes.get(i).id();
        try {
          Optional<String> process = statuses.get(i).get().fingerprint();
          if (process.isEmpty()) {
            continue;
          }
          // Commands that differ can still reach one host under two names.
          Integer otherId = nodeIdByProcess.putIfAbsent(process.get(), id);
          if (otherId != null) {
            throw new IOException(
                "Nodes %d and %d map to the same systemd unit on the same host. Name the unit of dedicated controllers with --controller-systemd-unit, or use {id} in the unit name."
                    .formatted(otherId, id));
          }
        } catch (ExecutionException e) {
          if (!skippedIds.contains(id)) {
            Throwable error = Objects.requireNonNullElse(e.getCause(), e);
            throw new IOException(
                "Cannot read the process status of node %d: %s%n%s"
                    .formatted(id, error.getMessage(), remedy(nodes.get(i), error)),
                e);
          }
        }
      }
    } finally {
      executor.shutdownNow();
      executor.close();
    }
  }

  private static String remedy(RollNode node, Throwable error) {
    if (error instanceof UnusableUnitException unusable) {
      return unusable.remedy();
    }
    if (String.valueOf(error.getMessage()).contains(UNTRUSTED_HOST_KEY)) {
      return "SSH does not trust this host's key. Run 'ssh %s true' as the user who runs Sluice, and check the fingerprint before you accept the key."
          .formatted(node.host().orElse("HOST"));
    }
    return ("Check that the status command works without a prompt; for SSH, try 'ssh %2$s true'."
            + " If a roll has rebooted the host, wait until it is back."
            + " To roll without node %1$d, add { id: %1$d, skip: true } under 'nodes'."
            + " A new roll can instead select the other nodes with --node."
            + " If it has left the cluster for good, see 'sluice roll forget --help'.")
        .formatted(node.id(), node.host().orElse("HOST"));
  }
}
