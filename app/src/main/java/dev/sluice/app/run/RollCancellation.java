package dev.sluice.app.run;

import dev.sluice.roller.RollLoop;
import java.util.Optional;

/**
 * Stops a roll loop when the lease is lost, even if that happens before the loop exists.
 * Thread-safe.
 */
final class RollCancellation {

  private Optional<RollLoop> loop = Optional.empty();
  private Optional<String> why = Optional.empty();

  /** Registers the current loop and stops it if the roll is already cancelled. */
  synchronized void begins(RollLoop now) {
    loop = Optional.of(now);
    why.ifPresent(now::stopAfterBatch);
  }

  /** Stops the current loop after its batch, as well as any loop registered later. */
  synchronized void stop(String because) {
    why = Optional.of(because);
    loop.ifPresent(each -> each.stopAfterBatch(because));
  }
}
