// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.model;

import java.util.SortedMap;
import java.util.SortedSet;

/**
 * Identifies what Kubernetes asks of the Kafka pods at one moment. If two readers get equal values,
 * then nothing that needs a roll has changed between their reads.
 *
 * @param generations the UID and generation of each StatefulSet or pod set, by {@code kind/name}
 * @param requests the annotations that ask for a restart, or that locate a configuration
 * @param configs the resource version of each configuration, by {@code kind/name}
 * @param podUids needed because a request on a pod vanishes before its replacement is checked
 * @param unknownTemplate says why some pod cannot be compared with its template; otherwise empty
 */
public record DesiredState(
    SortedMap<String, String> generations,
    SortedSet<String> requests,
    SortedMap<String, String> configs,
    SortedSet<String> podUids,
    String unknownTemplate) {
  /** Returns whether this state asks for nothing that the earlier state did not ask for. */
  public boolean asksNothingBeyond(DesiredState earlier) {
    return generations.equals(earlier.generations)
        && earlier.requests.containsAll(requests)
        && configs.equals(earlier.configs)
        && unknownTemplate.equals(earlier.unknownTemplate);
  }
}
