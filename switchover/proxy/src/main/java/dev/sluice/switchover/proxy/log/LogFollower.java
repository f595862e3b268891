package dev.sluice.switchover.proxy.log;

import static dev.sluice.switchover.proxy.config.SwitchoverConfig.controlTopic;
import static dev.sluice.switchover.proxy.config.SwitchoverConfig.onTarget;

import dev.sluice.protocol.MetadataProbeCodec;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.switchover.protocol.ControlLog;
import dev.sluice.switchover.protocol.ControlRecord;
import dev.sluice.switchover.protocol.FenceLog;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows one of the two logs of a switchover with the discovery credentials. Thread-safe; reads
 * block, and run one at a time.
 *
 * @param <T> the state that the records of one key result in
 */
public final class LogFollower<T> implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(LogFollower.class);

  /** Limits the record keys, so that a writer to the topic cannot fill the heap. */
  private static final int MAX_KEYS = 10_000;

  private final UpstreamPoller poller;
  private final String topic;
  private final boolean keyed;
  private final Function<String, T> empty;
  private final BiFunction<T, String, T> fold;
  private final Map<String, T> states = new HashMap<>();
  private String topicId = "";
  private long nextOffset;

  /** The offset after the last record that was skipped. */
  private long skippedUntil;

  /**
   * The result of a read. A topic that does not exist has no records.
   *
   * @param skippedUntil the offset after the last record that Sluice did not write, or 0
   */
  public record Reading<T>(
      String clusterId, Set<Integer> brokerIds, Map<String, T> states, T empty, long skippedUntil) {

    /**
     * Logs a warning if a record has been skipped since an earlier read.
     *
     * @param earlier the {@link #skippedUntil} of the earlier read
     * @return the value to pass as {@code earlier} in the next call
     */
    public long warnOfSkipped(long earlier, String virtualCluster, String topic) {
      if (skippedUntil > earlier) {
        LOG.atWarn()
            .addKeyValue("virtualCluster", virtualCluster)
            .log(
                "Skipping records in topic {} that Sluice did not write, the last one at offset {}. Allow only the principal of 'sluice switchover' to write to that topic.",
                topic,
                skippedUntil - 1);
      }
      return skippedUntil;
    }

    /** Returns the state for a tenant's prefix. The control log has only the empty key. */
    public T get(String key) {
      return states.getOrDefault(key, empty);
    }
  }

  private LogFollower(
      UpstreamPoller poller,
      String topic,
      boolean keyed,
      Function<String, T> empty,
      BiFunction<T, String, T> fold) {
    this.poller = poller;
    this.topic = topic;
    this.keyed = keyed;
    this.empty = empty;
    this.fold = fold;
  }

  /**
   * Follows the control log on the target. Does no I/O yet.
   *
   * @param timeout the limit for one request to one server
   */
  public static LogFollower<ControlLog> ofControlLog(
      VirtualClusterConfig config, Duration timeout) {
    return new LogFollower<>(
        new UpstreamPoller(onTarget(config, Optional.empty()), timeout),
        controlTopic(config),
        false,
        ControlLog::empty,
        ControlLog::apply);
  }

  /** Like {@link #ofControlLog}, for the fence log on the virtual cluster's own Kafka cluster. */
  public static LogFollower<FenceLog> ofFenceLog(VirtualClusterConfig config, Duration timeout) {
    return new LogFollower<>(
        new UpstreamPoller(config, timeout),
        FenceLog.TOPIC,
        true,
        FenceLog::empty,
        FenceLog::apply);
  }

  /**
   * Reads up to the high watermark.
   *
   * @throws IOException with a message that contains no secret
   */
  public synchronized Reading<T> read() throws IOException {
    var metadata = poller.metadata(topic);
    var found = metadata.topics().find(topic);
    short error = found == null ? Errors.UNKNOWN_SERVER_ERROR.code() : found.errorCode();
    var id = "";
    if (found != null && error == Errors.NONE.code()) {
      id = found.topicId().toString();
    } else if (error != Errors.UNKNOWN_TOPIC_OR_PARTITION.code()) {
      throw failure(error);
    }
    if (!id.equals(topicId)) {
      topicId = id;
      nextOffset = 0;
      states.clear();
      skippedUntil = 0;
    }
    if (found != null && !id.isEmpty()) {
      var first = found.partitions().stream().filter(it -> it.partitionIndex() == 0).findAny();
      fetch(first.map(it -> it.leaderId()).orElse(-1));
    }
    return new Reading<>(
        metadata.clusterId(),
        MetadataProbeCodec.brokers(metadata).keySet(),
        Map.copyOf(states),
        empty.apply(topicId),
        skippedUntil);
  }

  private void fetch(int leader) throws IOException {
    while (true) {
      var data = poller.fetch(leader, topic, nextOffset);
      if (data.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code()) {
        topicId = "";
        throw lostRecords();
      }
      if (data.errorCode() != Errors.NONE.code()) {
        throw failure(data.errorCode());
      }
      long before = nextOffset;
      if (data.records() instanceof MemoryRecords records) {
        for (var batch : records.batches()) {
          if (batch.baseOffset() != nextOffset) {
            throw lostRecords();
          }
          if (batch.isCompressed()) {
            // Sluice never compresses, and decompressing a stranger's batch could fill the memory.
            nextOffset = batch.nextOffset();
            skippedUntil = nextOffset;
            continue;
          }
          for (var record : batch) {
            nextOffset++;
            var value = record.hasValue() ? Utils.utf8(record.value()) : "";
            if ((keyed && !record.hasKey()) || ControlRecord.parse(value).isEmpty()) {
              skippedUntil = nextOffset;
            } else {
              apply(keyed ? Utils.utf8(record.key()) : "", value);
            }
          }
        }
      }
      if (nextOffset >= data.highWatermark()) {
        return;
      }
      if (nextOffset == before) {
        throw lostRecords();
      }
    }
  }

  private void apply(String key, String value) throws IOException {
    if (states.size() >= MAX_KEYS && !states.containsKey(key)) {
      throw new IOException(
          "topic " + topic + " has more distinct record keys than Sluice supports");
    }
    states.put(key, fold.apply(states.getOrDefault(key, empty.apply(topicId)), value));
  }

  private IOException lostRecords() {
    return new IOException("records of topic " + topic + " have been deleted");
  }

  private IOException failure(short error) {
    return new IOException(
        error == Errors.TOPIC_AUTHORIZATION_FAILED.code()
            ? "the discovery user is not allowed to read the topics with the prefix "
                + ControlRecord.TOPIC_PREFIX
            : "topic " + topic + " has the error " + Errors.forCode(error).name());
  }

  /** Ends a read in progress. Does not block. */
  @Override
  public void close() {
    poller.close();
  }
}
