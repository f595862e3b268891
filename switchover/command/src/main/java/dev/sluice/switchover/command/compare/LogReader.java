package dev.sluice.switchover.command.compare;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.toMap;

import java.io.IOException;
import java.util.Collection;
import java.util.Map;
import java.util.SequencedMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** Reads the partitions of one cluster. */
interface LogReader {

  /** A record's offset and timestamp. */
  record Position(long offset, long timestamp) {}

  /**
   * Finds each partition's first record at or after a timestamp. The result omits the partitions
   * without such a record.
   */
  Map<TopicPartition, Position> lookUp(Map<TopicPartition, Long> timestamps)
      throws IOException, InterruptedException;

  /**
   * Fetches about 1 MiB of committed records from each partition, without waiting for new ones. A
   * larger batch is returned only for a broker's first partition. The result omits the partitions
   * whose offset is out of range.
   */
  Map<TopicPartition, FetchedRecords> fetch(SequencedMap<TopicPartition, Long> offsets)
      throws IOException, InterruptedException;

  default Map<TopicPartition, Position> lookUp(
      Collection<TopicPartition> partitions, long timestamp)
      throws IOException, InterruptedException {
    return lookUp(partitions.stream().collect(toMap(partition -> partition, _ -> timestamp)));
  }

  /** Returns the log start offset and the log end offset of each partition's leader. */
  default Map<TopicPartition, LogRange> ranges(Collection<TopicPartition> partitions)
      throws IOException, InterruptedException {
    var starts = lookUp(partitions, ListOffsetsRequest.EARLIEST_TIMESTAMP);
    var ends = lookUp(partitions, ListOffsetsRequest.LATEST_TIMESTAMP);
    return partitions.stream()
        .collect(
            toMap(
                partition -> partition,
                partition ->
                    new LogRange(
                        requireNonNull(starts.get(partition)).offset(),
                        requireNonNull(ends.get(partition)).offset())));
  }
}
