package dev.sluice.bench.load;

import dev.sluice.bench.model.BenchSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** Executes load requests and measures their duration and CPU cost. */
final class LoadGenerator {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration POLL_TIMEOUT = Duration.ofMillis(500);

  /** The first fifth of the records is not measured. */
  private static final int WARM_UP_DIVISOR = 5;

  private static final short REPLICATION_FACTOR = 1;

  /** A key or header value with the size of a UUID. */
  private static final byte[] IDENTIFIER = new byte[16];

  private final IdleConnectionLoad idle = new IdleConnectionLoad();
  private final MetadataLoad metadata = new MetadataLoad();
  private @Nullable Admin admin;

  LoadResult execute(LoadRequest request) throws Exception {
    return switch (request.operation()) {
      case CREATE -> createTopic(request);
      case PRODUCE -> produce(request, null, List.of());
      case PRODUCE_WITH_KEY_AND_HEADER ->
          produce(
              request,
              IDENTIFIER,
              List.of(new RecordHeader(BenchSettings.REQUIRED_HEADER, IDENTIFIER)));
      case METADATA -> metadata.run(request);
      case VERIFY_METADATA -> metadata.verify(request);
      case HANDSHAKES -> HandshakeLoad.run(request);
      case CONSUME -> consume(request);
      case PRODUCE_FIXED_RATE -> FixedRateLoad.run(request);
      case PRODUCE_RAW -> RawProduceLoad.run(request);
      case OPEN -> openConnections(request);
      case AWAIT_DRAIN -> idle.awaitDrain(request.amount());
      case CLOSE -> idle.close();
      case DELETE -> deleteTopic(request);
    };
  }

  private LoadResult openConnections(LoadRequest request) throws IOException {
    var stopwatch = CpuStopwatch.start(request.pid());
    idle.open(request.bootstrapServers(), request.amount());
    return stopwatch.stop();
  }

  private LoadResult createTopic(LoadRequest request)
      throws InterruptedException, ExecutionException, TimeoutException {
    var stopwatch = CpuStopwatch.start(request.pid());
    var topic = new NewTopic(request.topic(), request.records().partitions(), REPLICATION_FACTOR);
    admin(request).createTopics(List.of(topic)).all().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    return stopwatch.stop();
  }

  private LoadResult deleteTopic(LoadRequest request)
      throws InterruptedException, ExecutionException, TimeoutException {
    var stopwatch = CpuStopwatch.start(request.pid());
    admin(request)
        .deleteTopics(List.of(request.topic()))
        .all()
        .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    return stopwatch.stop();
  }

  /** Topics are always managed directly on the one broker, so one client serves all requests. */
  private Admin admin(LoadRequest request) {
    if (admin == null) {
      admin = Admin.create(LoadClientConfigs.admin(request));
    }
    return admin;
  }

  private static LoadResult produce(
      LoadRequest request, byte @Nullable [] key, List<Header> headers) {
    byte[] value = new byte[request.records().bytes()];
    new Random(value.length).nextBytes(value);
    int warmUpRecords = request.amount() / WARM_UP_DIVISOR;
    int partitions = request.records().partitions();
    AtomicReference<@Nullable Exception> failure = new AtomicReference<>();
    try (var producer =
        new KafkaProducer<>(
            LoadClientConfigs.producer(request),
            new ByteArraySerializer(),
            new ByteArraySerializer())) {
      producer.partitionsFor(request.topic());
      var stopwatch = CpuStopwatch.start(request.pid());
      for (int i = 0; i < request.amount(); i++) {
        if (i == warmUpRecords) {
          producer.flush(); // Buffered records would otherwise be sent during the measurement.
          stopwatch = CpuStopwatch.start(request.pid());
        }
        producer.send(
            new ProducerRecord<>(request.topic(), i % partitions, key, value, headers),
            (_, exception) -> {
              if (exception != null) {
                failure.compareAndSet(null, exception);
              }
            });
      }
      producer.flush();
      var result = stopwatch.stop();
      if (failure.get() != null) {
        throw new IllegalStateException("a record was not acknowledged: " + failure.get());
      }
      return result
          .withExtraValues((double) (request.amount() - warmUpRecords) * value.length)
          .withNegotiatedTls(negotiatedTls(producer));
    }
  }

  private static String negotiatedTls(KafkaProducer<?, ?> producer) {
    return producer.metrics().keySet().stream()
        .map(MetricName::tags)
        .filter(tags -> tags.containsKey("cipher"))
        .map(tags -> tags.get("protocol") + " " + tags.get("cipher"))
        .distinct()
        .collect(Collectors.joining(", "));
  }

  private static LoadResult consume(LoadRequest request) {
    var partitions =
        IntStream.range(0, request.records().partitions())
            .mapToObj(partition -> new TopicPartition(request.topic(), partition))
            .toList();
    try (var consumer =
        new KafkaConsumer<>(
            LoadClientConfigs.consumer(request),
            new ByteArrayDeserializer(),
            new ByteArrayDeserializer())) {
      consumer.assign(partitions);
      partitions.forEach(partition -> consumer.seek(partition, 0));
      consumer.partitionsFor(request.topic());
      var result = consume(request, consumer);
      // Do not wait for the last fetch, which the broker holds for fetch.max.wait.ms.
      consumer.close(CloseOptions.timeout(Duration.ZERO));
      return result;
    }
  }

  private static LoadResult consume(LoadRequest request, KafkaConsumer<byte[], byte[]> consumer) {
    int warmUpRecords = request.amount() / WARM_UP_DIVISOR;
    var stopwatch = CpuStopwatch.start(request.pid());
    long lastProgressNanos = System.nanoTime();
    long records = 0;
    long bytes = 0;
    long warmUpBytes = 0;
    while (records < request.amount()) {
      var batch = consumer.poll(POLL_TIMEOUT);
      for (var record : batch) {
        bytes += record.value().length;
      }
      boolean warmUpEnded = records < warmUpRecords && records + batch.count() >= warmUpRecords;
      records += batch.count();
      if (warmUpEnded) {
        warmUpBytes = bytes;
        stopwatch = CpuStopwatch.start(request.pid());
      }
      if (batch.count() > 0) {
        lastProgressNanos = System.nanoTime();
      } else if (System.nanoTime() - lastProgressNanos > TIMEOUT.toNanos()) {
        break;
      }
    }
    var result = stopwatch.stop();
    verifyConsumed(request, records, bytes);
    return result.withExtraValues((double) (bytes - warmUpBytes));
  }

  private static void verifyConsumed(LoadRequest request, long records, long bytes) {
    long expected = (long) request.amount() * request.records().bytes();
    if (records != request.amount() || bytes != expected) {
      throw new IllegalStateException(
          "Produced %d records (%d bytes) but consumed %d (%d bytes)"
              .formatted(request.amount(), expected, records, bytes));
    }
  }
}
