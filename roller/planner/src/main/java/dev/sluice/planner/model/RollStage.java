package dev.sluice.planner.model;

/**
 * The stages of a roll in order of priority. Unhealthy nodes come first, so that a bad
 * configuration is detected before it affects a healthy node.
 */
public enum RollStage {
  NOT_RUNNING("start stopped nodes"),
  NOT_READY("restart an unready node"),
  RECONFIGURE("update dynamic configs"),
  CONTROLLER("restart a controller"),
  COMBINED("restart a combined node"),
  ACTIVE_CONTROLLER("restart the active controller"),
  BROKER("restart brokers");

  private final String description;

  RollStage(String description) {
    this.description = description;
  }

  public String description() {
    return description;
  }
}
