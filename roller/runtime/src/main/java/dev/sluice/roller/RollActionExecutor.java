package dev.sluice.roller;

import dev.sluice.planner.model.RollDecision;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;

/** Applies the planner's decisions to a cluster. */
public interface RollActionExecutor {

  /**
   * Executes the actions of a batch concurrently. Returns when all have completed or after a
   * timeout; unfinished actions continue in the background.
   */
  List<ActionResult> execute(RollDecision.Execute batch) throws InterruptedException;

  /** Returns, once each, the results of actions that ended after {@link #execute} returned. */
  default List<ActionResult> pollLateResults() throws InterruptedException {
    return List.of();
  }

  /** Returns the executor for restarts if they take several steps. */
  default Optional<StepExecutor> stepExecutor() {
    return Optional.empty();
  }

  /** Returns the ACLs whose absence has made an action fail since the last call. */
  default List<String> pollMissingAcls() {
    return List.of();
  }

  /** Runs a preferred leader election for the partitions on a best-effort basis. */
  void electPreferredLeaders(List<TopicPartition> partitions) throws InterruptedException;

  /** Returns the last lines of a node's log, for diagnosing a failed restart. */
  List<String> logTail(int nodeId);

  /**
   * The result of an action on one node.
   *
   * @param failure the error message; empty if the action succeeded or is still running
   */
  record ActionResult(int nodeId, Optional<String> failure) {}
}
