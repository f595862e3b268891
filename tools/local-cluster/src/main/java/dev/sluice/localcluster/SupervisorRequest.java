// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import java.util.Locale;

/**
 * A request to a supervisor, sent as one line.
 *
 * @param nodeId the target node; ignored by cluster-wide commands
 * @param timeoutMs how long a node may take to stop
 */
record SupervisorRequest(SupervisorCommand command, int nodeId, long timeoutMs) {

  private static final int FIELD_COUNT = 3;

  String serialize() {
    return command.name().toLowerCase(Locale.ROOT) + " " + nodeId + " " + timeoutMs;
  }

  static SupervisorRequest parse(String line) {
    String[] parts = line.split(" ", -1);
    if (parts.length != FIELD_COUNT) {
      throw new IllegalArgumentException("Malformed supervisor request: " + line);
    }
    return new SupervisorRequest(
        SupervisorCommand.valueOf(parts[0].toUpperCase(Locale.ROOT)),
        Integer.parseInt(parts[1]),
        Long.parseLong(parts[2]));
  }
}
