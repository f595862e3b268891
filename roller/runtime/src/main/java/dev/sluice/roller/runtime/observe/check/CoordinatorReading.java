// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import java.util.Map;
import java.util.Set;

/**
 * What one broker says about the partitions of the coordinators' topics.
 *
 * @param leaders the leader of every partition, in this broker's metadata
 * @param states the partitions that this broker led throughout the reading, except for those that
 *     it may still be loading
 * @param loading whether this broker is loading any partition
 * @param hiddenTopics the topics that Sluice may not describe
 */
record CoordinatorReading(
    Map<Partition, Leader> leaders,
    Map<Partition, State> states,
    boolean loading,
    Set<String> hiddenTopics) {

  record Partition(Coordinator coordinator, int index) {
    String name() {
      return coordinator.topic() + "-" + index;
    }
  }

  /** The ID is negative if the partition is offline. */
  record Leader(int id, int epoch) {}

  /** The producer that holds a transactional ID. */
  record Producer(long id, int epoch) {
    /** The value for a group, of which only the existence is compared. */
    static final Producer NONE = new Producer(-1, -1);
  }

  sealed interface State {}

  /** A coordinator serves the partition, and would not do so after a failed load. */
  record Loaded() implements State {}

  /**
   * A coordinator serves the partition, but would also do so after a failed load.
   *
   * @param sample those of the requested group IDs or transactional IDs that it knows
   */
  record Serving(Map<String, Producer> sample) implements State {}

  record NotCoordinator() implements State {}

  /** Sluice lacks the ACL to ask, or the broker lacks the request. */
  record Denied() implements State {}
}
