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
 * @param podUids the pods. An annotation on a pod is gone once the pod is replaced, and without the
 *     new UID, the state would look as before the request while the new pod is still unchecked.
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
