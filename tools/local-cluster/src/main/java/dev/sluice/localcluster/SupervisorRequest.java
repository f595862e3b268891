package dev.sluice.localcluster;

import java.util.Locale;

/**
 * A request to a supervisor, sent as one line.
 *
 * @param nodeId the target node; ignored by cluster-wide commands
 * @param timeoutMs how long a node may take to stop
 * @param expectedStartCount the start count that the node must have for a restart to run, which
 *     makes retries idempotent, or {@link #ANY_START_COUNT}
 */
record SupervisorRequest(
    SupervisorCommand command, int nodeId, long timeoutMs, int expectedStartCount) {

  static final int ANY_START_COUNT = -1;

  private static final int FIELD_COUNT = 4;

  SupervisorRequest(SupervisorCommand command, int nodeId, long timeoutMs) {
    this(command, nodeId, timeoutMs, ANY_START_COUNT);
  }

  String serialize() {
    return command.name().toLowerCase(Locale.ROOT)
        + " "
        + nodeId
        + " "
        + timeoutMs
        + " "
        + expectedStartCount;
  }

  static SupervisorRequest parse(String line) {
    String[] parts = line.split(" ", -1);
    if (parts.length != FIELD_COUNT) {
      throw new IllegalArgumentException("Malformed supervisor request: " + line);
    }
    return new SupervisorRequest(
        SupervisorCommand.valueOf(parts[0].toUpperCase(Locale.ROOT)),
        Integer.parseInt(parts[1]),
        Long.parseLong(parts[2]),
        Integer.parseInt(parts[3]));
  }
}
