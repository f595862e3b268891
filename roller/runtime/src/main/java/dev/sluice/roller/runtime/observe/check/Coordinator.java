// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.utils.Utils;

/** A kind of coordinator, which keeps its state in the partitions of an internal topic. */
enum Coordinator {
  GROUP(Topic.GROUP_METADATA_TOPIC_NAME),
  TRANSACTION(Topic.TRANSACTION_STATE_TOPIC_NAME),
  SHARE(Topic.SHARE_GROUP_STATE_TOPIC_NAME);

  /** Spreads the candidates for an ID, whose hash codes would otherwise be nearly consecutive. */
  private static final long SCRAMBLER = 0x9E3779B97F4A7C15L;

  private final String topic;

  Coordinator(String topic) {
    this.topic = topic;
  }

  String topic() {
    return topic;
  }

  /**
   * Maps a key to its partition, as all coordinators do (GroupCoordinatorService.partitionFor,
   * TransactionStateManager.partitionFor and ShareCoordinatorService.partitionFor).
   */
  static int partitionFor(String key, int partitionCount) {
    return Utils.abs(key.hashCode()) % partitionCount;
  }

  /** Returns an ID that no client uses, and that maps to the partition if the suffix follows it. */
  static String unusedId(int partition, int partitionCount, String keySuffix) {
    for (long candidate = 0; ; candidate++) {
      String id = "sluice-probe-" + Long.toHexString(candidate * SCRAMBLER);
      if (partitionFor(id + keySuffix, partitionCount) == partition) {
        return id;
      }
    }
  }
}
