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
   * @param toStart the reload to start now
   * @param superseded the reload that will never run
   */
  public record Update(ReloadQueue queue, OptionalLong toStart, OptionalLong superseded) {}

  /** Starts or enqueues a reload. */
  public Update submit(long reloadId) {
    var submitted = OptionalLong.of(reloadId);
    return running.isEmpty()
        ? new Update(
            new ReloadQueue(submitted, OptionalLong.empty()), submitted, OptionalLong.empty())
        : new Update(new ReloadQueue(running, submitted), OptionalLong.empty(), waiting);
  }

  /** Completes the running reload and starts the waiting one, if any. */
  public Update complete() {
    return new Update(
        new ReloadQueue(waiting, OptionalLong.empty()), waiting, OptionalLong.empty());
  }
}
