package dev.sluice.roller.platform;

import java.io.IOException;
import java.time.Instant;
import java.util.OptionalInt;

/**
 * A node's process status, sent by the supervisor as ten space-separated fields with {@code -} for
 * absent values.
 *
 * @param startedAt the epoch if the node was never started
 * @param endedAt the epoch while the process is alive
 */
record SupervisorAnswer(
    int server,
    boolean alive,
    OptionalInt exitStatus,
    Instant startedAt,
    Instant endedAt,
    int starts) {

  private static final int WORDS = 10;
  private static final int ALIVE = 2;
  private static final int EXIT_STATUS = 4;
  private static final int STARTED_AT = 5;
  private static final int ENDED_AT = 6;
  private static final int STARTS = 7;
  private static final String NOTHING = "-";

  static SupervisorAnswer parse(String line) throws IOException {
    String[] words = line.split(" ", -1);
    if (words.length != WORDS) {
      throw new IOException("expected ten words about a server, found '" + line + "'");
    }
    return new SupervisorAnswer(
        Integer.parseInt(words[0]),
        Boolean.parseBoolean(words[ALIVE]),
        words[EXIT_STATUS].equals(NOTHING)
            ? OptionalInt.empty()
            : OptionalInt.of(Integer.parseInt(words[EXIT_STATUS])),
        Instant.parse(words[STARTED_AT]),
        Instant.parse(words[ENDED_AT]),
        Integer.parseInt(words[STARTS]));
  }

  /** Returns when the process last started or exited. */
  Instant since() {
    return alive || endedAt.equals(Instant.EPOCH) ? startedAt : endedAt;
  }
}
