// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

/** The commands that a supervisor accepts. */
enum SupervisorCommand {
  /** Returns the status of all nodes. */
  FACTS,
  /** Starts a node unless it is running. */
  START,
  /** Sends SIGTERM, then SIGKILL after the timeout. */
  STOP,
  /** Stops and starts a node, even if the client disconnects. */
  RESTART,
  /** Sends SIGKILL. */
  KILL,
  /** Sends SIGSTOP. */
  PAUSE,
  /** Sends SIGCONT. */
  RESUME,
  /** Kills all nodes and stops the supervisor. */
  END
}
