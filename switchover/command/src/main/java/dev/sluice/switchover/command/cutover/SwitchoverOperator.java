package dev.sluice.switchover.command.cutover;

import dev.sluice.switchover.command.check.Verdict;
import dev.sluice.switchover.protocol.CutoverState;
import java.io.IOException;
import java.util.List;
import java.util.Set;

/**
 * The person who runs a command. If nobody can be asked, a question is answered with no, unless an
 * option has confirmed it. {@link #confirmMove} is the exception, and proceeds.
 */
public interface SwitchoverOperator {

  /** Asks whether the target's fenced topics from an earlier move may be deleted. */
  boolean confirmDeletion(Set<String> leftovers) throws IOException;

  /** Shows the refusals that do not prevent the copy, but would prevent the move. */
  void warnOfRefusals(List<String> refusals);

  /**
   * Shows the refusals, and asks whether their causes have been fixed. Unlike a new command, a
   * retry does not compare the logs from their start.
   */
  boolean confirmRetry(List<String> refusals) throws IOException;

  /**
   * Shows the verdict, and asks for confirmation if possible. Returns whether it has waited for an
   * answer, in which case the checks must be repeated.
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

  /**
   * Returns whether the operator has interrupted the command, which then gives up after the current
   * step unless that step commits. Called on any thread.
   */
  boolean isInterrupted();
}
