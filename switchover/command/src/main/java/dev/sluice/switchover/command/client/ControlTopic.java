package dev.sluice.switchover.command.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.connections.NodeConnections.Call;
import dev.sluice.switchover.protocol.ControlLog;
import dev.sluice.switchover.protocol.ControlRecord;
import dev.sluice.switchover.protocol.FenceLog;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.LeaderNotAvailableException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ProduceResponse;
import org.apache.kafka.common.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and appends to the control log or a fence log, in partition 0 of its topic. An append fails
 * if the topic has been recreated since the last {@link #read}. Not thread-safe.
 *
 * @param <T> the state that the records result in
 */
public final class ControlTopic<T> {

  private static final Logger LOG = LoggerFactory.getLogger(ControlTopic.class);
  private static final String ACL =
      "Create, Read, Write, DescribeConfigs and AlterConfigs on the topics with the prefix "
          + ControlRecord.TOPIC_PREFIX;
  private static final int REPLICAS = 3;
  private static final int TIMEOUT_MS = 5_000;

  /** The last version of Fetch that identifies topics by name instead of by ID. */
  private static final short FETCH_VERSION = 12;

  /** A version of Produce that every supported broker has. */
  private static final short PRODUCE_VERSION = 7;

  private final KafkaCluster cluster;
  private final TopicPartition partition;
  private final Optional<String> key;
  private final Function<String, T> empty;
  private final BiFunction<T, String, T> fold;

  private final String remedy;
  private final Map<String, T> states = new HashMap<>();
  private String topicId = "";
  private long nextOffset;
  private boolean truncated;

  private ControlTopic(
      KafkaCluster cluster,
      String topic,
      Optional<String> key,
      Function<String, T> empty,
      BiFunction<T, String, T> fold,
      String remedy) {
    this.cluster = cluster;
    this.partition = new TopicPartition(topic, 0);
    this.key = key;
    this.empty = empty;
    this.fold = fold;

    this.remedy = remedy;
  }

  public static ControlTopic<ControlLog> controlLog(KafkaCluster target, MoveScope scope) {
    return new ControlTopic<>(
        target,
        scope.controlTopic(),
        Optional.empty(),
        ControlLog::empty,
        ControlLog::apply,
        "Run 'sluice switchover abort', and delete that topic only if the command says that the source accepts writes.");
  }

  public static ControlTopic<FenceLog> fenceLog(KafkaCluster cluster, String prefix) {
    return new ControlTopic<>(
        cluster,
        FenceLog.TOPIC,
        Optional.of(prefix),
        FenceLog::empty,
        FenceLog::apply,
        "While both clusters are available, delete that topic, and run 'sluice switchover abort'.");
  }

  /** Reads the log from its start. A topic that does not exist has no records. */
  public T read() throws IOException, InterruptedException {
    cluster.call(
        "read topic " + partition.topic(),
        ACL,
        _ -> {
          var topic = cluster.describe(partition.topic());
          topicId = topic.map(found -> found.id().toString()).orElse("");
          nextOffset = 0;
          truncated = false;
          states.clear();
          return topic.isEmpty() || fetch(topic.get(), 0);
        });
    return state();
  }

  /** Returns what the last read has found for every tenant, by prefix. */
  public Map<String, T> tenants() {
    return Map.copyOf(states);
  }

  private T state() throws IOException {
    var state = states.getOrDefault(key.orElse(""), empty.apply(topicId));
    if (truncated) {
      throw new IOException(
          "Topic %s on the %s has lost records. %s"
              .formatted(partition.topic(), cluster.role(), remedy));
    }
    LOG.debug("Read {}", state);
    return state;
  }

  /**
   * Appends a record, and returns the log's state, which includes that record and possibly later
   * records. After an exception, the record may have been appended, even more than once.
   */
  public T append(ControlRecord record) throws IOException, InterruptedException {
    var batch =
        new SimpleRecord(
            System.currentTimeMillis(),
            key.map(text -> text.getBytes(UTF_8)).orElse(null),
            record.format().getBytes(UTF_8));
    cluster.call(
        "append to topic " + partition.topic(),
        ACL,
        _ -> {
          var topic = describeSame();
          var data = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(TIMEOUT_MS);
          data.topicData()
              .add(
                  new ProduceRequestData.TopicProduceData()
                      .setName(partition.topic())
                      .setPartitionData(
                          List.of(
                              new ProduceRequestData.PartitionProduceData()
                                  .setRecords(
                                      MemoryRecords.withRecords(Compression.NONE, batch)))));
          var call =
              new Call(
                  leaderOf(topic),
                  new ProduceRequest.Builder(PRODUCE_VERSION, PRODUCE_VERSION, data));
          var response =
              cluster.connections().send(List.of(call), ProduceResponse.class).getFirst();
          var result =
              response.data().responses().iterator().next().partitionResponses().getFirst();
          Errors.forCode(result.errorCode()).maybeThrow();
          var _ = fetch(topic, result.baseOffset() + 1);
          return describeSame();
        });
    return state();
  }

  private Topology.Topic describeSame() throws ExecutionException, InterruptedException {
    var topic =
        cluster
            .describe(partition.topic())
            .orElseThrow(() -> new UnknownTopicOrPartitionException("it does not exist"));
    if (!topic.id().toString().equals(topicId)) {
      throw new KafkaException("it has been deleted and created again");
    }
    return topic;
  }

  private static Node leaderOf(Topology.Topic topic) {
    return topic.partitions().stream()
        .findFirst()
        .flatMap(Topology.Partition::leader)
        .orElseThrow(() -> new LeaderNotAvailableException("it has no leader"));
  }

  /** Reads up to the high watermark, and at least up to {@code minEnd}. */
  private boolean fetch(Topology.Topic topic, long minEnd) throws InterruptedException {
    while (!truncated) {
      var position =
          new FetchRequest.PartitionData(
              Uuid.ZERO_UUID,
              nextOffset,
              FetchRequest.INVALID_LOG_START_OFFSET,
              1 << 20,
              Optional.empty());
      var call =
          new Call(
              leaderOf(topic),
              FetchRequest.Builder.forConsumer(FETCH_VERSION, 0, 0, Map.of(partition, position)));
      var response = cluster.connections().send(List.of(call), FetchResponse.class).getFirst();
      response.error().maybeThrow();
      var data = response.data().responses().getFirst().partitions().getFirst();
      if (data.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code()) {
        truncated = true;
        break;
      }
      Errors.forCode(data.errorCode()).maybeThrow();
      long before = nextOffset;
      for (var batch : FetchResponse.recordsOrFail(data).batches()) {
        truncated |= batch.baseOffset() != nextOffset;
        nextOffset = batch.nextOffset();
        // The instances skip compressed batches, and all readers must reach the same state.
        if (!batch.isCompressed()) {
          batch.forEach(this::apply);
        }
      }
      if (nextOffset >= Math.max(minEnd, data.highWatermark())) {
        break;
      }
      truncated |= nextOffset == before && nextOffset < data.highWatermark();
    }
    return true;
  }

  private void apply(Record record) {
    var value = record.hasValue() ? Utils.utf8(record.value()) : "";
    if ((key.isEmpty() || record.hasKey()) && ControlRecord.parse(value).isPresent()) {
      var tenant = key.isEmpty() ? "" : Utils.utf8(record.key());
      states.put(tenant, fold.apply(states.getOrDefault(tenant, empty.apply(topicId)), value));
    }
  }

  /**
   * Creates the topic and reads it. If the topic exists, such as after a broker has created it
   * automatically, corrects its settings.
   */
  public T create() throws IOException, InterruptedException {
    int replicas = Math.min(REPLICAS, cluster.topology().brokers().size());
    var settings =
        Map.of(
            TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_DELETE,
            TopicConfig.RETENTION_MS_CONFIG, "-1",
            TopicConfig.RETENTION_BYTES_CONFIG, "-1",
            TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG, "false",
            TopicConfig.COMPRESSION_TYPE_CONFIG, "producer",
            TopicConfig.MAX_MESSAGE_BYTES_CONFIG, Integer.toString(ControlRecord.MAX_BYTES));
    var topic = new NewTopic(partition.topic(), 1, (short) replicas).configs(settings);
    var action = "create topic " + partition.topic();
    cluster.call(
        action,
        ACL,
        admin ->
            KafkaCluster.succeeds(
                admin.createTopics(List.of(topic)).all(), TopicExistsException.class));
    var created =
        cluster.call(
            action,
            ACL,
            _ ->
                cluster
                    .describe(topic.name())
                    .orElseThrow(() -> new UnknownTopicOrPartitionException("it does not appear")));
    var changes = new HashMap<String, Optional<String>>();
    settings.forEach((name, value) -> changes.put(name, Optional.of(value)));
    int inSync = created.partitions().getFirst().replicas() >= REPLICAS ? 2 : 1;
    changes.put(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, Optional.of(Integer.toString(inSync)));
    cluster.alter(Map.of(topic.name(), changes), new AlterConfigsOptions());
    return read();
  }
}
