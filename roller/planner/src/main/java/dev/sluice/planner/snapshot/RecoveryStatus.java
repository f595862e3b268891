package dev.sluice.planner.snapshot;

/**
 * What a server's recovery probe says.
 *
 * @param recovering whether the server is replaying its logs after an unclean stop
 * @param logs left to recover, at least 0
 * @param segments left to recover, at least 0
 */
public record RecoveryStatus(boolean recovering, int logs, int segments) {

  /** Positively not recovering. */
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
