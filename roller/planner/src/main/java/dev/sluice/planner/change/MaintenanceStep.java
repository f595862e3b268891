package dev.sluice.planner.change;

/** The steps of a restart that takes several commands, in order. The names are journaled. */
public enum MaintenanceStep {
  /** Undoes a failed change. Only a rollback has this step. */
  ROLLBACK("rollback hook"),
  BEFORE_STOP("beforeStop hook"),
  /** Replaces {@link #STOP} and {@link #START} if one command does both. */
  RESTART("restart command"),
  STOP("stop command"),
  WHILE_STOPPED("whileStopped hook"),
  START("start command"),
  /** Waits until the node is back in sync. Runs no command. */
  AWAIT_READY("readiness check"),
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

  public boolean stopsNode() {
    return this == STOP || this == RESTART;
  }
}
