package dev.sluice.localcluster;

import java.util.Locale;

/**
 * A request to a supervisor, sent as one line.
 *
 * @param serverId the target node; ignored by cluster-wide commands
 * @param limitMillis how long a node may take to stop
 * @param ifStarts the start count that the node must have for a restart to run, which makes retries
 *     idempotent, or {@link #ALWAYS}
 */
record SupervisorRequest(SupervisorCommand verb, int serverId, long limitMillis, int ifStarts) {

  static final int ALWAYS = -1;

  private static final int PARTS = 4;

  SupervisorRequest(SupervisorCommand verb, int serverId, long limitMillis) {
    this(verb, serverId, limitMillis, ALWAYS);
  }

  String line() {
    return verb.name().toLowerCase(Locale.ROOT)
        + " "
        + serverId
        + " "
        + limitMillis
        + " "
        + ifStarts;
  }

  static SupervisorRequest parse(String line) {
    String[] parts = line.split(" ", -1);
    if (parts.length != PARTS) {
      throw new IllegalArgumentException(
          "Expected verb, server id, limit and starts, found: " + line);
    }
    return new SupervisorRequest(
        SupervisorCommand.valueOf(parts[0].toUpperCase(Locale.ROOT)),
        Integer.parseInt(parts[1]),
        Long.parseLong(parts[2]),
        Integer.parseInt(parts[3]));
  }
}
