package dev.sluice.roller;

import dev.sluice.planner.ManagedConfigs;
import dev.sluice.planner.RollDecision;
import dev.sluice.planner.RollHistory;
import java.io.Closeable;
import java.time.Instant;
import java.util.Optional;

/**
 * A write-ahead log that allows a roll to resume after the roller exits.
 *
 * <p>Writes are durable on return. A failed write throws {@link java.io.UncheckedIOException}, and
 * the caller must then not act.
 */
public interface Journal extends Closeable {

  /** Returns the latest roll unless it finished. */
  Optional<Unfinished> unfinished();

  /** Returns the dynamic configs that Sluice set in any roll of this cluster. */
  ManagedConfigs managedConfigs();

  /** Atomically replaces the result of {@link #managedConfigs}. */
  void saveManagedConfigs(ManagedConfigs configs);

  /** Records the start of a roll. */
  void asked(RollRequest request);

  /** Records a batch before it is executed. */
  void intends(RollDecision.Act act, RollHistory before, RollHistory after);

  /** Records that a roll finished, halted or stopped. */
  void ended(RollOutcome outcome, Instant at);

  /**
   * A roll that can be resumed.
   *
   * @param memory the history so far; empty after a halt, because the operator is expected to have
   *     intervened
   */
  record Unfinished(RollRequest request, RollHistory memory) {}
}
