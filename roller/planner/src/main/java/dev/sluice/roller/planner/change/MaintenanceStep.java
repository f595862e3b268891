// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.change;

/** The steps of a restart, in order. The names are journaled. */
public enum MaintenanceStep {
  /** Undoes a failed change. Only a rollback has this step. */
  ROLLBACK("rollback hook"),
  BEFORE_STOP("beforeStop hook"),

  /** Evicts or deletes the node's pod, which Kubernetes then creates again. */
  REPLACE_POD("pod replacement"),

  /** Replaces {@link #STOP} and {@link #START} if one command does both. */
  RESTART("restart command"),
  STOP("stop command"),
  /** Ends once the hook has succeeded for every node of the host. */
  WHILE_STOPPED("whileStopped hook"),
  /**
   * Ends when the host reports a new boot ID. One node of the host runs the command, and the other
   * nodes wait at this step.
   */
  REBOOT("reboot command"),
  START("start command"),

  /** Runs after the node has passed its checks. */
  AFTER_READY("afterReady hook");

  private final String description;

  MaintenanceStep(String description) {
    this.description = description;
  }

  public String description() {
    return description;
  }

  public boolean isHook() {
    return this == ROLLBACK || this == BEFORE_STOP || this == WHILE_STOPPED || this == AFTER_READY;
  }

  /** Returns whether the step needs all nodes on the host to be stopped. */
  public boolean affectsHost() {
    return this == WHILE_STOPPED || this == REBOOT;
  }

  public boolean stopsNode() {
    return this == STOP || this == RESTART || this == REPLACE_POD;
  }

  /** Returns whether this is an operator's command that starts Kafka. */
  public boolean isStartCommand() {
    return this == START || this == RESTART;
  }
}
