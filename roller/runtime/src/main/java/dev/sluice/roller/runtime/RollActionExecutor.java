// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime;

import dev.sluice.roller.planner.config.ConfigOperation;
import java.util.List;

/** Applies the planner's decisions to a cluster. Use only on the roll thread. */
public interface RollActionExecutor {

  /** Returns the executor of the steps that restart a node. */
  StepExecutor stepExecutor();

  /** The result of a dynamic config update. */
  sealed interface UpdateResult {
    /** The node reports the new values. */
    record Applied() implements UpdateResult {}

    /** The request failed, or the new values did not take effect in time. */
    record Failed(String reason) implements UpdateResult {}
  }

  /** Updates a node's dynamic configs, and waits a bounded time until they are in effect. */
  UpdateResult update(int nodeId, List<ConfigOperation> operations) throws InterruptedException;

  /** Returns the ACLs whose absence has made an action fail since the last call. */
  default List<String> pollMissingAcls() {
    return List.of();
  }

  /** Runs as many of the elections as fit before the next observation, on a best-effort basis. */
  void electPreferredLeaders(Elections elections) throws InterruptedException;

  /** Returns the last lines of a node's log, for diagnosing a failed restart. */
  List<String> logTail(int nodeId);
}
