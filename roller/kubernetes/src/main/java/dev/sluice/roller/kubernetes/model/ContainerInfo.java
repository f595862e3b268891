// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.model;

import java.time.Instant;
import java.util.Optional;

/**
 * The status of a container as reported by the kubelet.
 *
 * @param lastTermination the termination of the previous container instance
 * @param restartCount the number of restarts within the same pod
 */
public record ContainerInfo(
    String name, State state, Optional<Termination> lastTermination, int restartCount) {

  /** The current state of a container. */
  public sealed interface State {

    /** The container is waiting to be started or restarted. */
    record Waiting(String reason, String message) implements State {}

    record Running(Instant startedAt) implements State {}

    record Terminated(Termination termination) implements State {}

    /** The kubelet has not reported a state. */
    record Unknown() implements State {}
  }

  /**
   * Details of a container's termination.
   *
   * @param message the tail of the termination log; may be empty
   * @param startedAt the epoch if the kubelet has lost the container, and made up the exit code
   * @param finishedAt the epoch if the kubelet does not know the time
   */
  public record Termination(
      int exitCode, String reason, String message, Instant startedAt, Instant finishedAt) {
    public String describe() {
      return "terminated at %s with exit code %d%s%s"
          .formatted(
              finishedAt,
              exitCode,
              TextExcerpts.inParentheses(reason),
              TextExcerpts.afterColon(message));
    }
  }

  /** Returns when the container last exited, or the epoch if that is unknown. */
  public Instant lastExitTime() {
    if (state instanceof State.Terminated(var termination)) {
      return termination.finishedAt();
    }
    return lastTermination.map(Termination::finishedAt).orElse(Instant.EPOCH);
  }
}
