package dev.sluice.switchover.command.cutover;

import dev.sluice.switchover.command.check.Verdict;
import dev.sluice.switchover.protocol.CutoverState;
import java.io.IOException;
import java.util.List;
import java.util.Set;

/** The user of a command. A question gets the answer no if nobody can be asked. */
public interface SwitchoverOperator {

  /** Asks whether the target's fenced topics from an earlier move may be deleted. */
  boolean confirmDeletion(Set<String> leftovers) throws IOException;

  /** Shows what does not prevent the copy, but would prevent the move. */
  void warnOfRefusals(List<String> refusals);

  /** Shows the refusals, and asks whether they have been fixed. That keeps the comparison. */
  boolean confirmRetry(List<String> refusals) throws IOException;

  /**
   * Shows the checked plan, and returns whether it has waited for an answer.
   *
   * @throws IOException if the answer is no
   */
  boolean confirmMove(Verdict verdict) throws IOException;

  /**
   * Asks whether the move may be cancelled.
   *
   * @param copies the topics that would be deleted on the target
   */
  boolean confirmCancellation(Set<String> copies) throws IOException;

  /** Shows a line at once. Called on any thread. */
  void inform(String line);

  /** Announces a step. */
  void onStep(CutoverState.Step step, String attempt);

  /** Returns whether to give up after the current step, unless it commits. Called on any thread. */
  boolean isInterrupted();
}
