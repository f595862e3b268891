// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.policy;

import java.time.Duration;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The operator's settings for verifying a changed node.
 *
 * @param soak how long to keep watching the first changed node of each combination of roles
 * @param ignoredListeners the names, in upper case, of the listeners that need not keep working
 * @param ephemeralStorage whether a node may come back with other storage, as long as no record is
 *     lost
 */
public record VerifyPolicy(Duration soak, Set<String> ignoredListeners, boolean ephemeralStorage) {

  public static final VerifyPolicy DEFAULT = new VerifyPolicy(Duration.ZERO, Set.of(), false);

  public VerifyPolicy {
    ignoredListeners =
        ignoredListeners.stream()
            .map(name -> name.toUpperCase(Locale.ROOT))
            .collect(Collectors.toUnmodifiableSet());
  }
}
