// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;

/** Reads offsets from one broker. A partition for which it returns an error is left out. */
public final class EndOffsets {

  /** A new leader withholds its high watermark until that has reached its own epoch (KIP-207). */
  public static final long WITHHELD = -1;

  private EndOffsets() {}

  /**
   * Returns the log end offsets of the broker's own replicas, whether it leads or follows
   * (ReplicaManager.fetchOffset).
   */
  public static Map<TopicPartition, Long> logEnds(
      NodeConnection connection, Collection<TopicPartition> partitions) throws IOException {
    var anyReplica =
        ListOffsetsRequest.Builder.forReplica(
            ApiKeys.LIST_OFFSETS.latestVersion(false), ListOffsetsRequest.DEBUGGING_REPLICA_ID);
    return fetch(connection, anyReplica, partitions);
  }

  /**
   * Returns the high watermarks of partitions that the broker leads, or {@link #WITHHELD}
   * (Partition.fetchOffsetForTimestamp).
   */
  public static Map<TopicPartition, Long> highWatermarks(
      NodeConnection connection, Collection<TopicPartition> partitions) throws IOException {
    return fetch(
        connection,
        ListOffsetsRequest.Builder.forConsumer(false, IsolationLevel.READ_UNCOMMITTED),
        partitions);
  }

  private static Map<TopicPartition, Long> fetch(
      NodeConnection connection,
      ListOffsetsRequest.Builder request,
      Collection<TopicPartition> partitions)
      throws IOException {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    for (var answer :
        list(connection, request, partitions, ListOffsetsRequest.LATEST_TIMESTAMP).entrySet()) {
      Errors error = Errors.forCode(answer.getValue().errorCode());
      if (error == Errors.NONE) {
        offsets.put(answer.getKey(), answer.getValue().offset());
      } else if (error == Errors.OFFSET_NOT_AVAILABLE) {
        offsets.put(answer.getKey(), WITHHELD);
      }
    }
    return offsets;
  }

  /** Sends ListOffsets for one timestamp, and returns every answer, including the errors. */
  public static Map<TopicPartition, ListOffsetsPartitionResponse> list(
      NodeConnection connection,
      ListOffsetsRequest.Builder request,
      Collection<TopicPartition> partitions,
      long timestamp)
      throws IOException {
    Map<TopicPartition, ListOffsetsPartition> targets = new HashMap<>();
    for (TopicPartition partition : partitions) {
      var target = new ListOffsetsPartition().setPartitionIndex(partition.partition());
      targets.put(partition, target.setTimestamp(timestamp));
    }
    request.setTargetTimes(ListOffsetsRequest.toListOffsetsTopics(targets));

    Map<TopicPartition, ListOffsetsPartitionResponse> answers = new HashMap<>();
    for (var topic : connection.send(request, ListOffsetsResponse.class).topics()) {
      for (var partition : topic.partitions()) {
        answers.put(new TopicPartition(topic.name(), partition.partitionIndex()), partition);
      }
    }
    return answers;
  }
}
