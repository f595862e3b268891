// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.status;

import dev.sluice.roller.kubernetes.coordination.ConfigMapJournal;
import dev.sluice.roller.kubernetes.coordination.ServeStatus;
import dev.sluice.roller.kubernetes.coordination.ServeStatus.State;
import dev.sluice.roller.kubernetes.model.DesiredState;
import dev.sluice.roller.kubernetes.model.PodNodeMapping;
import dev.sluice.roller.kubernetes.model.TextExcerpts;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollProgress;
import dev.sluice.roller.runtime.RollListener;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollOutcome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the {@link ServeStatus} during one reconciliation.
 *
 * <p>An outcome may cover only a desired state that was read <em>before</em> the observation that
 * led to the outcome. So a recorder is created first, and the end of a roll records no success: the
 * next reconciliation does, if it finds nothing to change. Use only on the roll thread.
 */
public final class StatusRecorder implements RollListener {
  /** Each write sends the whole journal. */
  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(5);

  private static final int MAX_MESSAGE_BYTES = 8_000;
  private static final Logger LOG = LoggerFactory.getLogger(StatusRecorder.class);

  private final ConfigMapJournal journal;
  private final Source source;
  private final DesiredState before;
  private Instant nextProgressAt = Instant.MIN;

  /** Who writes the status, and about which pods. */
  public record Source(
      String clusterId, String roller, List<PodNodeMapping> pods, StateReader desiredState) {}

  /** Reads the desired state from Kubernetes. */
  @FunctionalInterface
  public interface StateReader {
    DesiredState read() throws IOException;
  }

  /** Reads the desired state that this reconciliation's outcome will cover. */
  public StatusRecorder(ConfigMapJournal journal, Source source) throws IOException {
    this.journal = journal;
    this.source = source;
    this.before = source.desiredState().read();
  }

  /** Returns what Kubernetes asked for when this reconciliation began. */
  public DesiredState desiredState() {
    return before;
  }

  /**
   * Withdraws the last outcome.
   *
   * @throws UncheckedIOException if that fails, because a retry would then seem to have halted
   */
  public void recordStart() {
    journal.saveStatus(newStatus(State.PENDING, "a roll is starting", before));
  }

  /** Records that there is no outcome yet, and why. */
  public void recordPending(String message) {
    save(State.PENDING, message, before);
  }

  /**
   * Records a preview that starts no roll.
   *
   * @param problems describes the nodes that are not serving or not up to date
   */
  public void recordIdle(RollDecision preview, Optional<String> problems) {
    boolean allApplied =
        preview.nodes().stream().allMatch(node -> node.isUpToDate() && !node.needsConfigUpdate());
    if (preview instanceof RollDecision.Done && allApplied) {
      saveOutcome(State.DONE, preview.message() + problems.map(it -> "; " + it).orElse(""), before);
    } else if (preview instanceof RollDecision.Wait) {
      recordPending(preview.message());
    } else {
      recordPending("waiting: " + problems.orElse(preview.message()));
    }
  }

  /** Records that the preview would only repeat the last halt. */
  public void recordKnownHalt(String message) {
    saveOutcome(State.HALTED, message, before);
  }

  /**
   * Records the end of a roll.
   *
   * @return whether the outcome is left to the next reconciliation
   */
  public boolean recordEnd(RollOutcome outcome) throws IOException {
    if (outcome instanceof RollOutcome.Halted) {
      // Record the halt only if nothing new was requested during the roll. Otherwise, a pipeline
      // that has just undone the bad change would take this halt for the result of its undo.
      DesiredState after = source.desiredState().read();
      if (after.asksNothingBeyond(before)) {
        saveOutcome(State.HALTED, outcome.message(), after);
        return false;
      }
    }
    if (outcome instanceof RollOutcome.Stopped) {
      recordPending(outcome.message());
      return false;
    }
    recordPending("the roll has ended; checking for later changes");
    return true;
  }

  @Override
  public void onDecision(Observation observation, RollDecision decision) {
    boolean isDue =
        decision instanceof RollDecision.Wait && decision.time().isAfter(nextProgressAt);
    if (isDue) {
      nextProgressAt = decision.time().plus(PROGRESS_INTERVAL);
      recordProgress(decision);
    }
  }

  /** Writes nothing itself, because no request may delay a batch after its last safety check. */
  @Override
  public void onBatchStarted(RollDecision.Execute batch) {
    nextProgressAt = Instant.MIN;
  }

  private void recordProgress(RollDecision decision) {
    RollProgress progress = RollProgress.of(decision.nodes());
    int done = progress.done().size();
    int total =
        done
            + progress.inProgress().size()
            + progress.failed().size()
            + progress.remaining().size();
    recordPending("[%d/%d done] %s".formatted(done, total, decision.message()));
  }

  private void saveOutcome(State state, String message, DesiredState covers) {
    if (covers.unknownTemplate().isEmpty()) {
      save(state, message, covers);
    } else {
      save(State.PENDING, "waiting: " + covers.unknownTemplate(), covers);
    }
  }

  /** A failure only delays a pipeline, because an older outcome covers an older state. */
  private void save(State state, String message, DesiredState covers) {
    try {
      journal.saveStatus(newStatus(state, message, covers));
    } catch (UncheckedIOException e) {
      LOG.atWarn().addKeyValue("reason", e.getMessage()).log("Failed to record the roll's status");
    }
  }

  private ServeStatus newStatus(State state, String message, DesiredState covers) {
    return new ServeStatus(
        ServeStatus.VERSION,
        source.clusterId(),
        source.roller(),
        state,
        TextExcerpts.truncateUtf8(message, MAX_MESSAGE_BYTES),
        source.pods().stream().map(ServeStatus.PodSelector::of).toList(),
        covers);
  }
}
