package dev.sluice.roller;

import dev.sluice.planner.history.ManagedConfigs;
import dev.sluice.planner.history.NodeMaintenance;
import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.RollDecision;
import java.io.Closeable;
import java.time.Instant;
import java.util.Optional;

/**
 * A write-ahead log that allows a roll to resume after the roller exits.
 *
 * <p>Writes are durable on return. A failed write throws {@link java.io.UncheckedIOException}, and
 * the caller must then not act.
 */
public interface RollJournal extends Closeable {

  /** Returns the latest roll unless it finished. */
  Optional<UnfinishedRoll> unfinishedRoll();

  /** Returns the dynamic configs that Sluice set in any roll of this cluster. */
  ManagedConfigs managedConfigs();

  /** Atomically replaces the result of {@link #managedConfigs}. */
  void saveManagedConfigs(ManagedConfigs configs);

  /** Records the start of a roll. */
  void appendRequest(RollRequest request);

  /** Records a batch before it is executed. */
  void appendBatch(RollDecision.Execute batch, RollHistory before, RollHistory after);

  /** Records a maintenance step before its command starts or after it has ended. */
  void appendStep(NodeMaintenance transition);

  /** Records why a restart or config update failed. */
  void appendFailure(int nodeId, String message, Instant at);

  /** Records that a roll finished, halted or stopped. */
  void appendOutcome(RollOutcome outcome, Instant at);

  /**
   * A roll that can be resumed.
   *
   * @param history the history so far; see {@link RollHistory#afterHalt}
   */
  record UnfinishedRoll(RollRequest request, RollHistory history) {}
}
