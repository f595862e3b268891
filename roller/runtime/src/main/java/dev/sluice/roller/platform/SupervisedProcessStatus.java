package dev.sluice.roller.platform;

import java.io.IOException;
import java.time.Instant;
import java.util.OptionalInt;

/**
 * A node's process status, sent by the supervisor as ten space-separated fields with {@code -} for
 * absent values.
 *
 * @param startedAt the epoch if the node was never started
 * @param exitedAt the epoch while the process is alive
 */
record SupervisedProcessStatus(
    int nodeId,
    boolean alive,
    OptionalInt exitCode,
    Instant startedAt,
    Instant exitedAt,
    int startCount) {

  private static final int FIELD_COUNT = 10;
  private static final int ALIVE_INDEX = 2;
  private static final int EXIT_CODE_INDEX = 4;
  private static final int STARTED_AT_INDEX = 5;
  private static final int EXITED_AT_INDEX = 6;
  private static final int START_COUNT_INDEX = 7;
  private static final String ABSENT = "-";

  static SupervisedProcessStatus parse(String line) throws IOException {
    String[] fields = line.split(" ", -1);
    if (fields.length != FIELD_COUNT) {
      throw new IOException("expected ten words about a server, found '" + line + "'");
    }
    return new SupervisedProcessStatus(
        Integer.parseInt(fields[0]),
        Boolean.parseBoolean(fields[ALIVE_INDEX]),
        fields[EXIT_CODE_INDEX].equals(ABSENT)
            ? OptionalInt.empty()
            : OptionalInt.of(Integer.parseInt(fields[EXIT_CODE_INDEX])),
        Instant.parse(fields[STARTED_AT_INDEX]),
        Instant.parse(fields[EXITED_AT_INDEX]),
        Integer.parseInt(fields[START_COUNT_INDEX]));
  }

  /** Returns when the process last started or exited. */
  Instant since() {
    return alive || exitedAt.equals(Instant.EPOCH) ? startedAt : exitedAt;
  }
}
