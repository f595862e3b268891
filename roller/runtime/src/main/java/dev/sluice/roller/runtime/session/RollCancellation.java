// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import dev.sluice.roller.runtime.RollLoop;
import java.util.Optional;

/**
 * Stops a roll loop when the lease is lost, even if that happens before the loop exists.
 * Thread-safe.
 */
public final class RollCancellation {

  private Optional<RollLoop> loop = Optional.empty();
  private Optional<String> cancelReason = Optional.empty();

  /** Registers the current loop and stops it if the roll is already cancelled. */
  public synchronized void register(RollLoop newLoop) {
    loop = Optional.of(newLoop);
    cancelReason.ifPresent(newLoop::cancel);
  }

  /** Stops the current loop after its batch, as well as any loop registered later. */
  public synchronized void cancel(String reason) {
    cancelReason = Optional.of(reason);
    loop.ifPresent(current -> current.cancel(reason));
  }
}
