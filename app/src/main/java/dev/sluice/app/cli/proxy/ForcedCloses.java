package dev.sluice.app.cli.proxy;

import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Plurals;
import org.jspecify.annotations.Nullable;

/** Fails any command whose operation has force-closed a connection. */
final class ForcedCloses {

  private ForcedCloses() {}

  /**
   * Returns the status of success, or throws if connections were force-closed.
   *
   * @param operation what has timed out in that case, such as "Drain of orders"
   */
  static int exitStatus(String operation, @Nullable Integer forced) {
    if (forced != null && forced > 0) {
      throw new CommandFailedException(
          "%s timed out; force-closed %s. The operation has completed. Increase drainTimeout if clients need more time."
              .formatted(operation, Plurals.count(forced, "connection")));
    }
    return ExitStatus.SUCCESS;
  }
}
