// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Settings of the roll loop.
 *
 * @param pollInterval the usual pause between observations, which {@link PollScheduler} adjusts
 * @param deadline the time after which no batch starts
 */
public record RollLoopConfig(
    Duration pollInterval, Optional<Instant> deadline, RemedyFormat remedies) {
  public static final RollLoopConfig DEFAULT =
      new RollLoopConfig(Duration.ofSeconds(1), Optional.empty());

  /** Creates the settings of a roll that is run from the command line. */
  public RollLoopConfig(Duration pollInterval, Optional<Instant> deadline) {
    this(pollInterval, deadline, RemedyFormat.COMMAND_LINE);
  }

  public RollLoopConfig withRemedies(RemedyFormat format) {
    return new RollLoopConfig(pollInterval, deadline, format);
  }

  public RollLoopConfig withDeadline(Optional<Instant> instant) {
    return new RollLoopConfig(pollInterval, instant, remedies);
  }
}
