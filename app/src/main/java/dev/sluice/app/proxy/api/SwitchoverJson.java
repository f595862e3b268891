package dev.sluice.app.proxy.api;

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
 * @param error why the markers or the lag cannot be read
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
}
