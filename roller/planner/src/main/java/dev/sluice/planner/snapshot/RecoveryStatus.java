package dev.sluice.planner.snapshot;

/**
 * The result of a log recovery probe.
 *
 * @param recovering whether the node is in log recovery after an unclean shutdown
 * @param logs the number of logs left to recover
 * @param segments the number of segments left to recover
 */
public record RecoveryStatus(boolean recovering, int logs, int segments) {

  /** The node is known not to be in log recovery. */
  public static final RecoveryStatus NOT_RECOVERING = new RecoveryStatus(false, 0, 0);

  public RecoveryStatus {
    if (logs < 0 || segments < 0) {
      throw new IllegalArgumentException(
          "expected counts of at least 0, found "
              + logs
              + " logs, "
              + segments
              + " segments; report a probe that does not know as missing");
    }
  }
}
