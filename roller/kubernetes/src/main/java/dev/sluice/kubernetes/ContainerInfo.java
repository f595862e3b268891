package dev.sluice.kubernetes;

import java.time.Instant;
import java.util.Optional;

/**
 * The status of a container as reported by the kubelet.
 *
 * @param last the termination of the previous container instance
 * @param restarts the number of restarts within the same pod
 */
record ContainerInfo(String name, State state, Optional<Termination> last, int restarts) {

  /** The current state of a container. */
  sealed interface State {

    /** The container is waiting to be started or restarted. */
    record Waiting(String reason, String message) implements State {}

    record Running(Instant since) implements State {}

    record Ended(Termination how) implements State {}

    /** The kubelet has not reported a state. */
    record Untold() implements State {}
  }

  /**
   * Details of a container's termination.
   *
   * @param message the tail of the termination log; may be empty
   * @param at the epoch if the kubelet does not know the time
   */
  record Termination(int exitCode, String reason, String message, Instant at) {
    String sentence() {
      return "it ended at %s with status %d%s%s"
          .formatted(
              at, exitCode, MessageFormats.inBrackets(reason), MessageFormats.afterColon(message));
    }
  }
}
