package dev.sluice.lifecycle.reload;

import java.util.OptionalLong;

/**
 * Serializes reloads. At most one reload waits, and a newer one supersedes it.
 *
 * @param running the ID of the running reload
 * @param waiting the ID of the waiting reload; present only while another is running
 */
public record ReloadQueue(OptionalLong running, OptionalLong waiting) {

  /** The idle queue. */
  public static final ReloadQueue EMPTY =
      new ReloadQueue(OptionalLong.empty(), OptionalLong.empty());

  /**
   * The result of a queue operation.
   *
   * @param starts the reload to start now
   * @param superseded the reload that will never run
   */
  public record Turn(ReloadQueue line, OptionalLong starts, OptionalLong superseded) {}

  /** Starts or enqueues a reload. */
  public Turn asked(long number) {
    var one = OptionalLong.of(number);
    return running.isEmpty()
        ? new Turn(new ReloadQueue(one, OptionalLong.empty()), one, OptionalLong.empty())
        : new Turn(new ReloadQueue(running, one), OptionalLong.empty(), waiting);
  }

  /** Completes the running reload and starts the waiting one, if any. */
  public Turn ended() {
    return new Turn(new ReloadQueue(waiting, OptionalLong.empty()), waiting, OptionalLong.empty());
  }
}
