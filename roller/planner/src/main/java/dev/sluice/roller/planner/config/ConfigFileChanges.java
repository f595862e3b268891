// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * What is known about edits to a node's desired file since its process started. This decides for
 * the values that DescribeConfigs cannot confirm, such as passwords and {@code super.users}.
 */
public sealed interface ConfigFileChanges {

  /** There is no evidence either way. */
  record Undetermined() implements ConfigFileChanges {}

  /** The file is newer than the process, so any value may have changed. */
  record Modified() implements ConfigFileChanges {}

  /**
   * No other keys were added, edited or removed. Keys that share a hash are all listed if one of
   * them changed.
   *
   * @param fingerprint the values of the running process, to be saved for later rolls
   */
  record Exact(Set<String> keys, Optional<NodeConfigFingerprint> fingerprint)
      implements ConfigFileChanges {
    public Exact {
      keys = Set.copyOf(keys);
    }
  }

  /** Compares the values that the process is known to have loaded with the desired ones. */
  static ConfigFileChanges between(Map<String, String> loaded, Map<String, String> desired) {
    return new Exact(differingKeys(loaded, desired), Optional.empty());
  }

  /**
   * Uses the saved fingerprint if it belongs to the running process, and otherwise the order of the
   * last edit and the process start.
   *
   * @param desired the start time of the running process, with the digests of the desired values
   * @param modifiedAt when the desired file last changed, if known
   * @param restartedAt when this roll restarted the node, if it did. Unlike the process start time,
   *     this does not depend on the node's clock.
   */
  static ConfigFileChanges detect(
      NodeConfigFingerprint desired,
      Optional<NodeConfigFingerprint> saved,
      Optional<Instant> modifiedAt,
      Optional<Instant> restartedAt) {
    Instant startedAt = desired.processStartedAt();
    if (saved.isPresent() && saved.get().processStartedAt().equals(startedAt)) {
      return new Exact(differingKeys(saved.get().digests(), desired.digests()), saved);
    }
    var unchanged = new Exact(Set.of(), Optional.of(desired));
    if (modifiedAt.isEmpty()) {
      return restartedAt.isPresent() ? unchanged : new Undetermined();
    }
    // systemd and Kubernetes round the start time down to a second.
    Instant latestStart =
        startedAt.equals(startedAt.truncatedTo(ChronoUnit.SECONDS))
            ? startedAt.plusSeconds(1)
            : startedAt;
    Instant loadedAt = latestStart;
    if (restartedAt.isPresent() && restartedAt.get().isAfter(latestStart)) {
      loadedAt = restartedAt.get(); // The node's clock is behind the roller's clock.
    }
    return modifiedAt.get().isBefore(loadedAt) ? unchanged : new Modified();
  }

  private static Set<String> differingKeys(Map<String, String> left, Map<String, String> right) {
    Set<String> keys = new TreeSet<>(left.keySet());
    keys.addAll(right.keySet());
    keys.removeIf(key -> Objects.equals(left.get(key), right.get(key)));
    return keys;
  }
}
