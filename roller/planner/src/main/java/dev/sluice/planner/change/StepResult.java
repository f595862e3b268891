package dev.sluice.planner.change;

/** How the command of a maintenance step ended. */
public sealed interface StepResult {
  record Succeeded() implements StepResult {}

  /**
   * The command failed or timed out.
   *
   * @param reason a clause that follows the name of the step, such as "exited with status 1"
   */
  record Failed(String reason) implements StepResult {}

  /** The command never started, or it died together with an earlier roller. */
  record Lost() implements StepResult {}
}
