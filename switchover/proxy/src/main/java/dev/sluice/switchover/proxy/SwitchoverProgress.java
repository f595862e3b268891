package dev.sluice.switchover.proxy;

import dev.sluice.proxy.cluster.UpstreamSelector;
import dev.sluice.proxy.cluster.VirtualClusterStatus;
import dev.sluice.proxy.metrics.ApiUsage;
import dev.sluice.switchover.protocol.CopyProgress;
import dev.sluice.switchover.protocol.InstancePhase;
import dev.sluice.switchover.protocol.InstanceState.Serve;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A snapshot of a virtual cluster's switchover on this instance.
 *
 * @param serving {@code SOURCE}, {@code TARGET} or {@code NOTHING}
 * @param attempt the ID of the latest attempt that has started
 * @param unansweredRequests the Produce requests that the current pause has left unanswered
 * @param apisInUse the Kafka APIs that clients have used on the source since the switchover was
 *     configured
 * @param mapsLogins whether the source or the target has {@code logins}
 * @param error why the instance cannot follow the switchover; contains no secret
 * @param copy the copy progress that a command has last reported; empty after the move
 */
public record SwitchoverProgress(
    InstancePhase phase,
    Serve serving,
    Optional<String> targetClusterId,
    Optional<String> attempt,
    int unansweredRequests,
    List<ApiUsage.Entry> apisInUse,
    boolean mapsLogins,
    Optional<String> error,
    Optional<CopyReport> copy)
    implements UpstreamSelector.Status {

  /** Returns the progress in a virtual cluster's status, or empty if it has no switchover. */
  public static Optional<SwitchoverProgress> of(VirtualClusterStatus status) {
    return status.selector().map(SwitchoverProgress.class::cast);
  }

  /** The progress of the copy, and when it was reported. */
  public record CopyReport(CopyProgress progress, Instant time) {}
}
