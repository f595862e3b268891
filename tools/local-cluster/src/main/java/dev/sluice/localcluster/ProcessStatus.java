// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import java.time.Instant;
import java.util.OptionalInt;

/**
 * The status of a node's process as reported by the supervisor.
 *
 * @param id the node ID
 * @param pid the process ID of the latest JVM, or 0 if never started
 * @param alive whether the JVM exists, even if paused
 * @param paused whether the JVM is paused
 * @param exitStatus the exit code of the last JVM that ended, which is 128 + n for signal n
 * @param startedAt when the latest JVM started, or the epoch if never started
 * @param exitedAt when the latest JVM exited, or the epoch if alive or never started
 * @param startCount the number of times that the node was started
 * @param runningRevision the hash of the properties and arguments at the last start; empty if never
 *     started
 * @param desiredRevision the hash of the properties and arguments on disk
 */
public record ProcessStatus(
    int id,
    long pid,
    boolean alive,
    boolean paused,
    OptionalInt exitStatus,
    Instant startedAt,
    Instant exitedAt,
    int startCount,
    String runningRevision,
    String desiredRevision) {

  private static final String NO_VALUE = "-";

  /** Returns whether a restart would change the node's properties or arguments. */
  public boolean isOutdated() {
    return !runningRevision.equals(desiredRevision);
  }

  String serialize() {
    return String.join(
        " ",
        Integer.toString(id),
        Long.toString(pid),
        Boolean.toString(alive),
        Boolean.toString(paused),
        exitStatus.isPresent() ? Integer.toString(exitStatus.getAsInt()) : NO_VALUE,
        startedAt.toString(),
        exitedAt.toString(),
        Integer.toString(startCount),
        runningRevision.isEmpty() ? NO_VALUE : runningRevision,
        desiredRevision);
  }

  static ProcessStatus parse(String line) {
    String[] parts = line.split(" ", -1);
    if (parts.length != ProcessStatus.class.getRecordComponents().length) {
      throw new IllegalStateException("Malformed process status: " + line);
    }
    return new ProcessStatus(
        Integer.parseInt(parts[0]),
        Long.parseLong(parts[1]),
        Boolean.parseBoolean(parts[2]),
        Boolean.parseBoolean(parts[3]),
        parts[4].equals(NO_VALUE)
            ? OptionalInt.empty()
            : OptionalInt.of(Integer.parseInt(parts[4])),
        Instant.parse(parts[5]),
        Instant.parse(parts[6]),
        Integer.parseInt(parts[7]),
        parts[8].equals(NO_VALUE) ? "" : parts[8],
        parts[9]);
  }
}
