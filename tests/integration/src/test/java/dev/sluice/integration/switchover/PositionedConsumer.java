package dev.sluice.integration.switchover;

import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.ConsumerLedger;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * A Java consumer with a particular way of keeping its position, which enters its records in an
 * audit's ledger. All but {@link Kind#KIP_848_GROUP} stop reading after a few records, until they
 * are released.
 */
final class PositionedConsumer implements AutoCloseable {

  enum Kind {
    /** Uses {@code assign()} and keeps polling with its partitions paused. */
    LAGGING,
    /**
     * Uses {@code assign()}, closes, and later seeks to the offsets and leader epochs it stored.
     */
    STORED_OFFSETS,
    /** Commits, and leaves its classic group empty. */
    STOPPED_GROUP,
    KIP_848_GROUP;

    String clientName() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    boolean hasGroup() {
      return this == STOPPED_GROUP || this == KIP_848_GROUP;
    }
  }

  private interface Task {
    void run() throws InterruptedException;
  }

  private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

  private final Kind kind;
  private final ConsumerLedger ledger;
  private final Map<String, Object> config;
  private final List<TopicPartition> partitions;
  private final Map<TopicPartition, OffsetAndMetadata> positions = new ConcurrentHashMap<>();
  private final CountDownLatch released = new CountDownLatch(1);
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private volatile boolean positioned;
  private volatile boolean secondMemberAssigned;

  PositionedConsumer(Kind kind, ConsumerLedger ledger, AuditConfig audit, String name) {
    this.kind = kind;
    this.ledger = ledger;
    partitions =
        IntStream.range(0, audit.partitions())
            .mapToObj(i -> new TopicPartition(ledger.source().topic(), i))
            .toList();
    config = new HashMap<>(audit.clientConfigs());
    config.put("bootstrap.servers", audit.bootstrapServers());
    config.put("client.id", name);
    config.put("auto.offset.reset", "earliest");
    if (kind.hasGroup()) {
      config.put("group.id", name);
      config.put("group.protocol", kind == Kind.KIP_848_GROUP ? "consumer" : "classic");
      config.put("auto.commit.interval.ms", 500);
    }
    start(this::run);
  }

  private void start(Task task) {
    threads.execute(
        () -> {
          try {
            task.run();
          } catch (InterruptedException | RuntimeException e) {
            ledger.incidents().record(AuditMetric.EXCEPTIONS, "exited unexpectedly: " + e);
          }
        });
  }

  private void run() throws InterruptedException {
    try (var consumer = open()) {
      pollUntil(consumer, () -> positions.size() == partitions.size());
      if (kind == Kind.LAGGING || kind == Kind.KIP_848_GROUP) {
        consumer.pause(kind == Kind.LAGGING ? partitions : List.of());
        positioned = true;
        pollUntil(consumer, () -> released.getCount() == 0);
        consumer.resume(consumer.paused());
        pollUntil(consumer, () -> false);
        return;
      }
    }
    positioned = true;
    released.await();
    try (var consumer = open()) {
      if (kind == Kind.STORED_OFFSETS) {
        positions.forEach(consumer::seek);
      }
      pollUntil(consumer, () -> false);
    }
  }

  private KafkaConsumer<byte[], byte[]> open() {
    var consumer =
        new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    if (kind.hasGroup()) {
      consumer.subscribe(List.of(ledger.source().topic()));
    } else {
      consumer.assign(partitions);
    }
    return consumer;
  }

  private void pollUntil(KafkaConsumer<byte[], byte[]> consumer, BooleanSupplier done) {
    while (!threads.isShutdown() && !done.getAsBoolean()) {
      try {
        var records = consumer.poll(POLL_TIMEOUT);
        records.forEach(
            record -> ledger.recordConsumed(record.partition(), record.offset(), record.value()));
        positions.putAll(records.nextOffsets());
      } catch (KafkaException | IllegalStateException e) {
        ledger.incidents().recordException(e);
      }
    }
  }

  /** Returns whether it has read from every partition, and stopped if it is going to. */
  boolean isPositioned() {
    return positioned;
  }

  void release() {
    released.countDown();
  }

  /** Makes its group, if it has one, rebalance. */
  void addMember() {
    if (kind.hasGroup()) {
      start(
          () -> {
            try (var consumer = open()) {
              pollUntil(consumer, () -> !consumer.assignment().isEmpty());
              secondMemberAssigned = true;
              pollUntil(consumer, () -> false);
            }
          });
    }
  }

  boolean hasRebalanced() {
    return !kind.hasGroup() || secondMemberAssigned;
  }

  @Override
  public void close() {
    threads.shutdown();
    release();
    threads.close();
  }
}
