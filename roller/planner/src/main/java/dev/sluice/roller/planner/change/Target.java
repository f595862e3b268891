// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.change;

import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import java.time.Instant;
import java.util.Optional;

/**
 * The desired state that a change has applied. A part is empty until it has been observed after the
 * node's start, because a hook or a restart command may itself deploy the change.
 *
 * @param configDigest see {@link StartupConfig#digest}
 * @param superseded whether the desired state differed from this one at the latest observation
 * @param correction the desired state that superseded this one when the platform was last read
 */
public record Target(
    Optional<String> revision,
    Optional<String> configDigest,
    boolean superseded,
    Optional<Correction> correction) {

  static final Target UNKNOWN =
      new Target(Optional.empty(), Optional.empty(), false, Optional.empty());

  /**
   * The last known value of each part of the desired state.
   *
   * @param requestedAt the time of the latest restart request
   */
  public record Correction(
      Optional<String> revision, Optional<String> configDigest, Instant requestedAt) {

    private boolean differsFrom(Optional<String> otherRevision, Optional<String> otherDigest) {
      return knownToDiffer(revision, otherRevision) || knownToDiffer(configDigest, otherDigest);
    }
  }

  /** Returns the target after an observation of the node. */
  Target after(NodeStatus node, Change change) {
    Optional<PlatformStatus> platform = node.platform().toOptional();
    Optional<String> newRevision = platform.flatMap(status -> known(status.desiredRevision()));
    Optional<String> newDigest = node.startupConfig().digest();
    boolean outdated =
        knownToDiffer(revision, newRevision) || knownToDiffer(configDigest, newDigest);

    Optional<Correction> latestCorrection = correction;
    if (platform.isPresent()) {
      outdated |= podRunsWithdrawnRevision(platform.get(), change);
      outdated |= hasNewRestartRequest(platform.get(), change);

      // Keep the last known value of whatever cannot be read. Otherwise, a failed read or the next
      // successful read would count as another edit, and cause another retry.
      Correction last = correction.orElse(new Correction(revision, configDigest, Instant.EPOCH));
      var desired =
          new Correction(
              newRevision.or(last::revision),
              newDigest.or(last::configDigest),
              lastRequestTime(platform.get()));
      boolean corrected = outdated || desired.differsFrom(revision, configDigest);
      latestCorrection = corrected ? Optional.of(desired) : Optional.empty();
    }
    return new Target(
        revision.or(() -> newRevision),
        configDigest.or(() -> newDigest),
        outdated,
        latestCorrection);
  }

  /** Returns whether the operator has made another correction since the earlier observation. */
  public boolean isCorrectedSince(Target earlier) {
    if (correction.isEmpty() || earlier.correction.isEmpty()) {
      return correction.isPresent();
    }
    Correction before = earlier.correction.get();
    return correction.get().differsFrom(before.revision(), before.configDigest())
        || correction.get().requestedAt().isAfter(before.requestedAt());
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
        && knownToDiffer(known(running), known(desired))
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

  /** A platform that has no revisions reports them as empty. */
  private static Optional<String> known(String revision) {
    return revision.isEmpty() ? Optional.empty() : Optional.of(revision);
  }

  private static boolean knownToDiffer(Optional<String> applied, Optional<String> desired) {
    return applied.isPresent() && desired.isPresent() && !applied.equals(desired);
  }
}
