// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.status;

import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.RollProgress;
import dev.sluice.roller.runtime.RollJournal;
import dev.sluice.roller.runtime.RollListener;
import dev.sluice.roller.runtime.model.Observation;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes the progress of a run to its journal, where {@code roll status} reads it from another
 * process.
 *
 * <p>Use only on the roll thread.
 */
public final class ForecastRecorder implements RollListener {

  /** An estimate needs a whole plan, which is too costly to compute at every observation. */
  private static final Duration ESTIMATE_INTERVAL = Duration.ofMinutes(1);

  private final RollJournal journal;
  private final RollStatusTracker tracker = new RollStatusTracker();
  private JournalEntry.@Nullable Forecast recorded;
  private Instant nextEstimateAt = Instant.MIN;

  public ForecastRecorder(RollJournal journal) {
    this.journal = journal;
  }

  @Override
  public void onPlan(Supplier<RollPlan> planSupplier) {
    tracker.onPlan(planSupplier);
  }

  @Override
  public void onBatchStarted(RollDecision.Execute batch) {
    tracker.onBatchStarted(batch);
  }

  @Override
  public void onDecision(Observation observation, RollDecision decision) {
    tracker.onDecision(observation, decision);
    Instant now = decision.time();
    RollProgress nodes = RollProgress.of(decision.nodes());
    boolean sameNodes = recorded != null && recorded.nodes().equals(nodes);
    if (sameNodes && now.isBefore(nextEstimateAt)) {
      return;
    }
    nextEstimateAt = now.plus(ESTIMATE_INTERVAL);
    Optional<RollForecast> forecast = tracker.status().orElseThrow().forecast();
    Optional<Long> secondsLeft = forecast.flatMap(RollForecast::timeLeft).map(Duration::toSeconds);
    // Write an entry only if something has changed. The estimate of the time left does not change
    // while a roll waits, so a long wait does not fill the journal.
    boolean sameEstimate = recorded != null && recorded.secondsLeft().equals(secondsLeft);
    if (!sameNodes || !sameEstimate) {
      recorded = new JournalEntry.Forecast(now, nodes, secondsLeft);
      journal.append(recorded);
    }
  }
}
