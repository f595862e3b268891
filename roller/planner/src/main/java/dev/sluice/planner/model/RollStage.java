package dev.sluice.planner.model;

/**
 * The stages of a roll in order of priority. Unhealthy nodes come first, so that a bad
 * configuration is detected before it affects a healthy node.
 */
public enum RollStage {
  NOT_RUNNING("start what does not run"),
  NOT_READY("restart what does not serve"),
  RECONFIGURE("reconfigure while running"),
  CONTROLLER("restart a controller"),
  COMBINED("restart a combined server"),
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
