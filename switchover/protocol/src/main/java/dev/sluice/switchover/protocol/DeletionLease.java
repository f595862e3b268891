package dev.sluice.switchover.protocol;

import java.util.Optional;

/**
 * The right to delete copies on the target, which lasts for a few seconds ({@link
 * CutoverState#LEASE}).
 *
 * <p>After a commit, clients write to the copies, so a deletion must never take effect then. A
 * command first appends {@link #RECORD} to the control log, and then checks that no attempt is
 * running or committed. A command that last read the control log before that record can no longer
 * start its attempt. A later attempt first waits for {@link CutoverState#QUIET_PERIOD}, which is
 * longer than the lease.
 */
public final class DeletionLease {

  /** The record that takes the lease. It only advances the position of the control log. */
  public static final ControlRecord RECORD =
      new ControlRecord(ControlRecord.Type.DELETING, "-", 0, "");

  private DeletionLease() {}

  /**
   * Returns why no copy may be deleted, or empty if both logs show that the clients are still on
   * the source and that no attempt is unfinished.
   *
   * @param source the fence log of the source
   */
  public static Optional<String> findObstacle(ControlLog control, FenceLog source) {
    if (control.isCommitted()) {
      return Optional.of("The virtual cluster has already moved. Run 'sluice switchover finish'.");
    }
    if (control.isUnfinished() || source.isUnfinished()) {
      return Optional.of(
          "An attempt is unfinished. Wait for it, or run 'sluice switchover abort'.");
    }
    if (control.state() == ControlLog.State.EMPTY || source.state() != FenceLog.State.OPEN) {
      return Optional.of(
          "Not deleting the copies: the control log on the target or the fence log on the source is missing, so Sluice cannot rule out that the clients have already moved to them. Run 'sluice switchover prepare', which checks the source and creates both logs, and then try again.");
    }
    return Optional.empty();
  }
}
