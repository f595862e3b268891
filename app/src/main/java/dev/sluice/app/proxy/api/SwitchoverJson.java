package dev.sluice.app.proxy.api;

import dev.sluice.app.http.Json;
import dev.sluice.switchover.protocol.InstanceState.Serve;
import dev.sluice.switchover.proxy.SwitchoverProgress;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One instance's view of a virtual cluster's switchover.
 *
 * @param phase {@code ready} (serving the source), {@code pausing}, {@code paused} or {@code moved}
 * @param serving {@code source} or {@code target}; absent while neither is served
 * @param targetClusterId absent until the control log has been read
 * @param attempt the latest that has started, if any
 * @param unansweredRequests the Produce requests that the pause of this attempt has left unanswered
 * @param apisInUse the API versions that clients have used on the source, with one client for each
 * @param mapsLogins whether the source or the target has {@code logins}
 * @param error why the instance cannot follow the switchover: a log cannot be read, or the target
 *     cannot be served
 * @param copy what {@code sluice switchover run} has last reported, until the move
 */
public record SwitchoverJson(
    String phase,
    @Nullable String serving,
    @Nullable String targetClusterId,
    @Nullable String attempt,
    int unansweredRequests,
    List<ApiUse> apisInUse,
    boolean mapsLogins,
    @Nullable String error,
    @Nullable Copy copy) {

  /** A {@link CopyProgress}, its description, and when it was reported. */
  public record Copy(
      long copiedBytes,
      long totalBytes,
      long bytesPerSecond,
      long secondsLeft,
      String message,
      Instant time) {
    static Copy of(SwitchoverProgress.CopyReport report) {
      var progress = report.progress();
      return new Copy(
          progress.copiedBytes(),
          progress.totalBytes(),
          progress.bytesPerSecond(),
          progress.secondsLeft(),
          progress.describe(),
          report.time());
    }
  }

  /** A version of an API that a client has used. */
  public record ApiUse(short apiKey, short version, String clientId) {}

  static SwitchoverJson of(SwitchoverProgress progress) {
    return new SwitchoverJson(
        progress.phase().label(),
        progress.serving() == Serve.NOTHING ? null : Json.label(progress.serving()),
        progress.targetClusterId().orElse(null),
        progress.attempt().orElse(null),
        progress.unansweredRequests(),
        progress.apisInUse().stream()
            .map(use -> new ApiUse(use.apiKey(), use.version(), use.clientId()))
            .toList(),
        progress.mapsLogins(),
        progress.error().orElse(null),
        progress.copy().map(Copy::of).orElse(null));
  }
}
