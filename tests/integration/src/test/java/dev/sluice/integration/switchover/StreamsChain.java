package dev.sluice.integration.switchover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;

/**
 * Two exactly-once Kafka Streams applications. The first copies its input, and the second gives the
 * copies other keys and counts them. Each runs until it has caught up, and keeps its local state.
 */
final class StreamsChain {

  static final String MIDDLE = "chain-middle";

  private static final String INPUT = "input";
  private static final String COUNTS = "chain-counts";
  private static final int KEYS = 7;
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  private final String servers;
  private final JavaClients clients;
  private final Path stateDir;
  private int written;

  StreamsChain(String servers, Path stateDir) throws Exception {
    this.servers = servers;
    this.clients = new JavaClients(servers);
    this.stateDir = stateDir;
    for (var topic : List.of(INPUT, MIDDLE, COUNTS)) {
      clients.createTopic(topic, 2, 2);
    }
  }

  void write(int count) {
    try (var producer = clients.producer(Map.of())) {
      for (int i = 0; i < count; i++, written++) {
        var _ =
            producer.send(new ProducerRecord<>(INPUT, "k" + written, Integer.toString(written)));
      }
    }
  }

  void runFirst() {
    var topology = new StreamsBuilder();
    topology.stream(INPUT).to(MIDDLE);
    run("chain-first", topology, MIDDLE);
  }

  void runSecond() {
    var topology = new StreamsBuilder();
    topology.<String, String>stream(MIDDLE)
        .groupBy((_, value) -> "key" + Integer.parseInt(value) % KEYS)
        .count()
        .toStream()
        .mapValues((key, count) -> key + "=" + count)
        .to(COUNTS);
    run("chain-second", topology, COUNTS);
  }

  private void run(String id, StreamsBuilder topology, String output) {
    var properties = new Properties();
    properties.put("application.id", id);
    properties.put("bootstrap.servers", servers);
    properties.put("state.dir", stateDir.toString());
    properties.put("processing.guarantee", "exactly_once_v2");
    properties.put("group.protocol", "classic");
    properties.put("group.instance.id", id);
    properties.put("default.key.serde", Serdes.StringSerde.class);
    properties.put("default.value.serde", Serdes.StringSerde.class);
    // Every update is an output, and there are many transactions.
    properties.put("statestore.cache.max.bytes", 0);
    properties.put("max.poll.records", 10);
    properties.put("commit.interval.ms", 1);
    try (var streams = new KafkaStreams(topology.build(), properties);
        var consumer = reader(output)) {
      streams.start();
      var values = new ArrayList<String>();
      await("the output of " + id)
          .atMost(TIMEOUT)
          .pollInSameThread()
          .failFast("Kafka Streams failed", () -> streams.state() == KafkaStreams.State.ERROR)
          .until(() -> poll(consumer, values) && Set.copyOf(values).containsAll(expected(output)));
    }
  }

  /** Both applications are deterministic, except for the order of records with different keys. */
  private List<String> expected(String output) {
    return IntStream.range(0, written)
        .mapToObj(
            i ->
                output.equals(MIDDLE)
                    ? Integer.toString(i)
                    : "key" + i % KEYS + "=" + (i / KEYS + 1))
        .toList();
  }

  void assertOutputAsWithoutMove() {
    for (var output : List.of(MIDDLE, COUNTS)) {
      try (var consumer = reader(output)) {
        var ends = consumer.endOffsets(consumer.assignment());
        var values = new ArrayList<String>();
        await()
            .atMost(TIMEOUT)
            .pollInSameThread()
            .until(
                () ->
                    poll(consumer, values)
                        && ends.entrySet().stream()
                            .allMatch(end -> consumer.position(end.getKey()) >= end.getValue()));
        assertThat(values).as(output).containsExactlyInAnyOrderElementsOf(expected(output));
      }
    }
  }

  private KafkaConsumer<String, String> reader(String topic) {
    var consumer =
        clients.consumer(
            "unused", Map.of("isolation.level", "read_committed", "enable.auto.commit", false));
    consumer.assign(List.of(new TopicPartition(topic, 0), new TopicPartition(topic, 1)));
    return consumer;
  }

  private static boolean poll(KafkaConsumer<String, String> consumer, List<String> values) {
    consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
    return true;
  }
}
