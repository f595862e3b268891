// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import static java.util.Objects.requireNonNull;

import dev.sluice.roller.planner.snapshot.RemoteRead;
import dev.sluice.roller.planner.snapshot.RemoteRead.Outcome;
import dev.sluice.roller.runtime.client.EndOffsets;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/**
 * Asks one leader whether it can read the remote store of tiered storage (KIP-405). No record is
 * transferred to Sluice. All methods block.
 */
record RemoteStorageProbe(Brokers brokers, int leaderId) {

  /**
   * To find the first record with this or a later timestamp, the leader opens the oldest remote
   * segment (RemoteLogManager.findOffsetByTimestamp).
   */
  private static final long OLDEST_TIMESTAMP = 1;

  /** Returns the partitions that have records only in the remote store, with the most first. */
  List<TopicPartition> findRemoteRecords(List<TopicPartition> partitions) throws IOException {
    var starts = list(partitions, ListOffsetsRequest.EARLIEST_TIMESTAMP);
    var localStarts = list(partitions, ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP);
    Map<TopicPartition, Long> counts = new HashMap<>();
    for (TopicPartition partition : partitions) {
      var start = requireNonNull(starts.get(partition));
      var localStart = requireNonNull(localStarts.get(partition));
      Errors error = firstError(start, localStart);
      if (error.exception() instanceof RetriableException) {
        throw new IOException("cannot list the offsets of " + partition + ": " + error);
      }
      if (error == Errors.NONE && start.offset() < localStart.offset()) {
        counts.put(partition, localStart.offset() - start.offset());
      }
    }
    List<TopicPartition> found = new ArrayList<>(counts.keySet());
    found.sort(Comparator.comparingLong(partition -> -counts.getOrDefault(partition, 0L)));
    return found;
  }

  List<RemoteRead> read(List<TopicPartition> partitions) throws IOException {
    // Read the local start first. It only grows, so an offset below it was in the remote store.
    var localStarts = list(partitions, ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP);
    var oldestRecords = list(partitions, OLDEST_TIMESTAMP);
    List<RemoteRead> reads = new ArrayList<>();
    for (TopicPartition partition : partitions) {
      var localStart = requireNonNull(localStarts.get(partition));
      var oldest = requireNonNull(oldestRecords.get(partition));
      Errors error = firstError(localStart, oldest);
      Outcome outcome;
      if (error == Errors.NONE) {
        boolean isRemote = oldest.offset() >= 0 && oldest.offset() < localStart.offset();
        outcome = isRemote ? Outcome.SUCCEEDED : Outcome.NO_REMOTE_RECORDS;
      } else {
        outcome =
            error.exception() instanceof RetriableException ? Outcome.NOT_YET : Outcome.FAILED;
      }
      reads.add(new RemoteRead(partition.toString(), outcome, error.name()));
    }
    return reads;
  }

  private static Errors firstError(
      ListOffsetsPartitionResponse first, ListOffsetsPartitionResponse second) {
    return Errors.forCode(
        first.errorCode() != Errors.NONE.code() ? first.errorCode() : second.errorCode());
  }

  private Map<TopicPartition, ListOffsetsPartitionResponse> list(
      List<TopicPartition> partitions, long timestamp) throws IOException {
    var request = ListOffsetsRequest.Builder.forConsumer(true, IsolationLevel.READ_UNCOMMITTED);
    return brokers.ask(
        leaderId, connection -> EndOffsets.list(connection, request, partitions, timestamp));
  }
}
