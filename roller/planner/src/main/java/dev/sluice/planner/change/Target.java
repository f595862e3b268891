package dev.sluice.planner.change;

import dev.sluice.planner.observe.NodeStatus;
import dev.sluice.planner.observe.PlatformStatus;
import java.time.Instant;
import java.util.Optional;

/**
 * The desired state that a change has applied. A part is empty until it has been observed after the
 * node's start, because a hook or a restart command may itself deploy the change.
 *
 * @param configDigest see {@link StartupConfig#digest}
 * @param superseded whether the desired state differed from this one at the latest observation
 * @param correction identifies the desired state that superseded this one when the platform was
 *     last read
 */
public record Target(
    String revision, String configDigest, boolean superseded, Optional<String> correction) {

  static final Target UNKNOWN = new Target("", "", false, Optional.empty());

  /** Returns the target after an observation of the node. */
  Target after(NodeStatus node, Change change) {
    Optional<PlatformStatus> platform = node.platform().toOptional();
    String desiredRevision = platform.map(PlatformStatus::desiredRevision).orElse("");
    String desiredDigest = node.startupConfig().digest();
    boolean outdated =
        knownToDiffer(revision, desiredRevision) || knownToDiffer(configDigest, desiredDigest);
    if (platform.isPresent()) {
      outdated |= podRunsWithdrawnRevision(platform.get(), change);
      outdated |= hasNewRestartRequest(platform.get(), change);
    }
    String appliedRevision = revision.isEmpty() ? desiredRevision : revision;
    String appliedDigest = configDigest.isEmpty() ? desiredDigest : configDigest;
    // Keep the last known desired state while the platform cannot be read. Otherwise, the
    // operator's edit would count as a second edit, and cause a second retry, at the next read.
    Optional<String> latestCorrection = correction;
    if (platform.isPresent()) {
      String desired =
          desiredRevision + " " + desiredDigest + " " + lastRequestTime(platform.get());
      latestCorrection = outdated ? Optional.of(desired) : Optional.empty();
    }
    return new Target(appliedRevision, appliedDigest, outdated, latestCorrection);
  }

  /** Returns whether the operator has made another correction since the earlier observation. */
  public boolean isCorrectedSince(Target earlier) {
    return correction.isPresent() && !correction.equals(earlier.correction);
  }

  private static Instant lastRequestTime(PlatformStatus platform) {
    return platform.restartRequests().stream()
        .map(PlatformStatus.RestartRequest::requestedAt)
        .max(Instant::compareTo)
        .orElse(Instant.EPOCH);
  }

  /**
   * Returns whether the new pod was created from a revision that is no longer desired. If the
   * operator undid that revision before the first observation, only the pod itself shows it.
   */
  private static boolean podRunsWithdrawnRevision(PlatformStatus platform, Change change) {
    String running = platform.runningRevision();
    String desired = platform.desiredRevision();
    return change.steps().contains(MaintenanceStep.REPLACE_POD)
        && knownToDiffer(running, desired)
        && !wasRestartedFor(change, new RestartReason.RevisionChanged(running, desired));
  }

  private static boolean hasNewRestartRequest(PlatformStatus platform, Change change) {
    for (PlatformStatus.RestartRequest request : platform.restartRequests()) {
      var reason =
          new RestartReason.Requested(request.trigger(), request.detail(), request.requestedAt());
      if (request.requestedAt().isAfter(change.startedAt()) && !wasRestartedFor(change, reason)) {
        return true;
      }
    }
    return false;
  }

  private static boolean wasRestartedFor(Change change, RestartReason reason) {
    return change.restart().isPresent() && change.restart().get().reasons().contains(reason);
  }

  /** An empty string stands for a value that is not known. */
  private static boolean knownToDiffer(String applied, String desired) {
    return !applied.isEmpty() && !desired.isEmpty() && !applied.equals(desired);
  }
}
