package dev.sluice.proxy.cluster;

import dev.sluice.lifecycle.switchover.InstancePhase;
import dev.sluice.lifecycle.switchover.InstanceState.Serve;
import dev.sluice.proxy.config.SwitchoverTarget;
import dev.sluice.proxy.metrics.ApiUsage;
import java.util.List;
import java.util.Optional;

/**
 * A snapshot of a virtual cluster's switchover on this instance.
 *
 * @param serving {@code SOURCE}, {@code TARGET} or {@code NOTHING}
 * @param attempt the first attempt that has not been seen aborted
 * @param unansweredRequests the Produce requests that the current pause has left unanswered
 * @param mirrorLag the records that the target lacks, if that is known and the source is served
 * @param apisInUse what clients have used on the source since the switchover was configured
 * @param error why the instance cannot follow the switchover; contains no secret
 */
public record SwitchoverProgress(
    SwitchoverTarget config,
    InstancePhase phase,
    Serve serving,
    int attempt,
    int unansweredRequests,
    Optional<Long> mirrorLag,
    List<ApiUsage.Entry> apisInUse,
    Optional<String> error) {}
