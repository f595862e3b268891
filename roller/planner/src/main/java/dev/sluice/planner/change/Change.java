package dev.sluice.planner.change;

import dev.sluice.planner.observe.ShutdownReport;
import dev.sluice.planner.observe.StorageReport;
import java.time.Instant;
import java.util.Optional;

/**
 * A restart or dynamic config update of one node, toward the desired or the original state.
 *
 * @param restart empty for an update
 * @param since results from before this time describe the node without the change
 * @param causesOutage whether the roll announced an outage for it
 * @param shutdown how the old process ended, once that is known
 * @param reported the failure with which it halted an earlier run
 */
public record Change(
    Optional<Restart> restart,
    Instant since,
    Baseline baseline,
    boolean causesOutage,
    Optional<ShutdownReport> shutdown,
    Optional<Failure> reported) {

  public static Change of(
      Optional<Restart> restart, Instant since, Baseline baseline, boolean causesOutage) {
    return new Change(restart, since, baseline, causesOutage, Optional.empty(), Optional.empty());
  }

  public boolean isUpdate() {
    return restart.isEmpty();
  }

  public Change withSince(Instant time) {
    return new Change(restart, time, baseline, causesOutage, shutdown, reported);
  }

  /** Keeps the first report, which the journal has. */
  public Change withShutdown(Optional<ShutdownReport> report) {
    return new Change(restart, since, baseline, causesOutage, shutdown.or(() -> report), reported);
  }

  /** Keeps a reported loss of storage for as long as the same process runs. */
  public Change withReported(Failure failure) {
    return hasLostStorage() && reported.orElseThrow().process().equals(failure.process())
        ? this
        : new Change(restart, since, baseline, causesOutage, shutdown, Optional.of(failure));
  }

  public Change withLossAccepted() {
    var rest =
        new Baseline(
            baseline.listeners(),
            baseline.replicationEndpoint(),
            StorageReport.EMPTY,
            baseline.canaries(),
            baseline.hasHook());
    return new Change(restart, since, rest, causesOutage, shutdown, Optional.empty());
  }

  /** Returns whether a halt has reported that the node lost its storage. */
  public boolean hasLostStorage() {
    return reported.isPresent() && reported.get().type() == Failure.Type.STORAGE_LOST;
  }

  /** Returns when the restart began, or when the update took effect. */
  public Instant startedAt() {
    return restart.map(Restart::startedAt).orElse(since);
  }
}
