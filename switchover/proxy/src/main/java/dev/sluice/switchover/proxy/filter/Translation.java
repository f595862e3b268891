package dev.sluice.switchover.proxy.filter;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Replaces the offsets and leader epochs in Kafka messages. {@link #applyTo} finds the fields, and
 * an implementation supplies the new values.
 */
interface Translation {

  /**
   * Returns the replacement of an offset, which may be a sentinel.
   *
   * @param topicId zero if the message has the name instead
   */
  long offset(Uuid topicId, String name, int partition, long offset);

  /** Returns the replacement of a leader epoch, which may be -1. */
  default int epoch(int epoch) {
    return epoch;
  }

  /**
   * Modifies a message in place, except for a Fetch response, which is patched while it streams.
   */
  default void applyTo(ApiMessage message) {
    switch (message) {
      case ProduceResponseData m -> {
        for (var t : m.responses()) {
          for (var p : t.partitionResponses()) {
            p.setBaseOffset(offset(t.topicId(), t.name(), p.index(), p.baseOffset()));
            p.setLogStartOffset(offset(t.topicId(), t.name(), p.index(), p.logStartOffset()));
            p.currentLeader().setLeaderEpoch(epoch(p.currentLeader().leaderEpoch()));
          }
        }
      }
      case FetchRequestData m -> {
        for (var t : m.topics()) {
          for (var p : t.partitions()) {
            p.setFetchOffset(offset(t.topicId(), t.topic(), p.partition(), p.fetchOffset()));
            p.setLogStartOffset(offset(t.topicId(), t.topic(), p.partition(), p.logStartOffset()));
            p.setHighWatermark(offset(t.topicId(), t.topic(), p.partition(), p.highWatermark()));
            p.setCurrentLeaderEpoch(epoch(p.currentLeaderEpoch()));
            p.setLastFetchedEpoch(epoch(p.lastFetchedEpoch()));
          }
        }
      }
      case ListOffsetsRequestData m -> {
        for (var t : m.topics()) {
          t.partitions().forEach(p -> p.setCurrentLeaderEpoch(epoch(p.currentLeaderEpoch())));
        }
      }
      case ListOffsetsResponseData m -> {
        for (var t : m.topics()) {
          for (var p : t.partitions()) {
            p.setOffset(offsetByName(t.name(), p.partitionIndex(), p.offset()));
            p.setLeaderEpoch(epoch(p.leaderEpoch()));
          }
        }
      }
      case OffsetForLeaderEpochRequestData m -> {
        for (var t : m.topics()) {
          for (var p : t.partitions()) {
            p.setCurrentLeaderEpoch(epoch(p.currentLeaderEpoch()));
            p.setLeaderEpoch(epoch(p.leaderEpoch()));
          }
        }
      }
      case OffsetForLeaderEpochResponseData m -> {
        for (var t : m.topics()) {
          for (var p : t.partitions()) {
            p.setEndOffset(offsetByName(t.topic(), p.partition(), p.endOffset()));
            p.setLeaderEpoch(epoch(p.leaderEpoch()));
          }
        }
      }
      case OffsetCommitRequestData m -> {
        for (var t : m.topics()) {
          for (var p : t.partitions()) {
            p.setCommittedOffset(
                offset(t.topicId(), t.name(), p.partitionIndex(), p.committedOffset()));
            p.setCommittedLeaderEpoch(epoch(p.committedLeaderEpoch()));
          }
        }
      }
      case TxnOffsetCommitRequestData m -> {
        for (var t : m.topics()) {
          for (var p : t.partitions()) {
            p.setCommittedOffset(
                offset(t.topicId(), t.name(), p.partitionIndex(), p.committedOffset()));
            p.setCommittedLeaderEpoch(epoch(p.committedLeaderEpoch()));
          }
        }
      }
      case OffsetFetchResponseData m -> applyToCommits(m);
      case MetadataResponseData m -> {
        for (var t : m.topics()) {
          t.partitions().forEach(p -> p.setLeaderEpoch(epoch(p.leaderEpoch())));
        }
      }
      case DescribeTopicPartitionsResponseData m -> {
        for (var t : m.topics()) {
          t.partitions().forEach(p -> p.setLeaderEpoch(epoch(p.leaderEpoch())));
        }
      }
      case DeleteRecordsRequestData m -> {
        for (var t : m.topics()) {
          for (var p : t.partitions()) {
            p.setOffset(offsetByName(t.name(), p.partitionIndex(), p.offset()));
          }
        }
      }
      case DeleteRecordsResponseData m -> {
        for (var t : m.topics()) {
          for (var p : t.partitions()) {
            p.setLowWatermark(offsetByName(t.name(), p.partitionIndex(), p.lowWatermark()));
          }
        }
      }
      case DescribeProducersResponseData m -> {
        for (var t : m.topics()) {
          for (var p : t.partitions()) {
            for (var producer : p.activeProducers()) {
              producer.setCurrentTxnStartOffset(
                  offsetByName(t.name(), p.partitionIndex(), producer.currentTxnStartOffset()));
            }
          }
        }
      }
      default -> {}
    }
  }

  private void applyToCommits(OffsetFetchResponseData response) {
    for (var t : response.topics()) {
      for (var p : t.partitions()) {
        p.setCommittedOffset(offsetByName(t.name(), p.partitionIndex(), p.committedOffset()));
        p.setCommittedLeaderEpoch(epoch(p.committedLeaderEpoch()));
      }
    }
    for (var group : response.groups()) {
      for (var t : group.topics()) {
        for (var p : t.partitions()) {
          p.setCommittedOffset(
              offset(t.topicId(), t.name(), p.partitionIndex(), p.committedOffset()));
          p.setCommittedLeaderEpoch(epoch(p.committedLeaderEpoch()));
        }
      }
    }
  }

  private long offsetByName(String name, int partition, long offset) {
    return offset(Uuid.ZERO_UUID, name, partition, offset);
  }
}
