package dev.sluice.app.proxy.api;

import dev.sluice.app.http.Json;
import dev.sluice.lifecycle.switchover.InstanceState.Serve;
import dev.sluice.proxy.cluster.SwitchoverProgress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One instance's view of a virtual cluster's switchover.
 *
 * @param phase {@code ready} (serving the source), {@code pausing}, {@code paused} or {@code moved}
 * @param serving {@code source} or {@code target}; absent while neither is served
 * @param attempt the first attempt that this instance has not seen aborted
 * @param unansweredRequests the Produce requests that the pause of this attempt has left unanswered
 * @param mirrorLag the records that the target lacks; absent if unknown, and after the move
 * @param apisInUse the API versions that clients have used on the source, with one client for each
 * @param error why the instance cannot follow the switchover: the markers cannot be read, or the
 *     target cannot be served
 */
public record SwitchoverJson(
    String phase,
    @Nullable String serving,
    String mapHash,
    String sourceClusterId,
    String targetClusterId,
    int attempt,
    int unansweredRequests,
    @Nullable Long mirrorLag,
    List<ApiUse> apisInUse,
    @Nullable String error) {

  /** A version of an API that a client has used. */
  public record ApiUse(short apiKey, short version, String clientId) {}

  static SwitchoverJson of(SwitchoverProgress progress) {
    var config = progress.config();
    return new SwitchoverJson(
        progress.phase().label(),
        progress.serving() == Serve.NOTHING ? null : Json.label(progress.serving()),
        config.mapHash(),
        config.sourceClusterId(),
        config.targetClusterId(),
        progress.attempt(),
        progress.unansweredRequests(),
        progress.mirrorLag().orElse(null),
        progress.apisInUse().stream()
            .map(use -> new ApiUse(use.apiKey(), use.version(), use.clientId()))
            .toList(),
        progress.error().orElse(null));
  }
}
