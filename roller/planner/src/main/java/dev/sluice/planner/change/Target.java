package dev.sluice.planner.change;

import dev.sluice.planner.observe.NodeStatus;
import dev.sluice.planner.observe.PlatformStatus;
import java.util.List;
import java.util.Optional;

/**
 * The desired state that a change has applied. A part is empty until it has been observed after the
 * node's start, because a hook or a restart command may itself deploy the change.
 *
 * @param configDigest see {@link StartupConfig#digest}
 * @param superseded whether the desired state differed from this one at the latest observation
 */
public record Target(String revision, String configDigest, boolean superseded) {

  static final Target UNKNOWN = new Target("", "", false);

  /** Returns the target after an observation of the node. */
  Target after(NodeStatus node, Change change) {
    Optional<PlatformStatus> platform = node.platform().toOptional();
    String desiredRevision = platform.map(PlatformStatus::desiredRevision).orElse("");
    String desiredDigest = node.startupConfig().digest();
    return new Target(
        revision.isEmpty() ? desiredRevision : revision,
        configDigest.isEmpty() ? desiredDigest : configDigest,
        differ(revision, desiredRevision)
            || differ(configDigest, desiredDigest)
            || platform.filter(status -> hasNewReason(status, change)).isPresent());
  }

  private static boolean hasNewReason(PlatformStatus platform, Change change) {
    List<RestartReason> known = change.restart().map(Restart::reasons).orElse(List.of());
    // A pod may have been created from a revision that was undone before it was first observed.
    if (change.steps().contains(MaintenanceStep.REPLACE_POD)
        && differ(platform.runningRevision(), platform.desiredRevision())
        && !known.contains(
            new RestartReason.RevisionChanged(
                platform.runningRevision(), platform.desiredRevision()))) {
      return true;
    }
    return platform.restartRequests().stream()
        .filter(request -> request.requestedAt().isAfter(change.startedAt()))
        .map(
            request ->
                new RestartReason.Requested(
                    request.trigger(), request.detail(), request.requestedAt()))
        .anyMatch(reason -> !known.contains(reason));
  }

  private static boolean differ(String applied, String desired) {
    return !applied.isEmpty() && !desired.isEmpty() && !applied.equals(desired);
  }
}
