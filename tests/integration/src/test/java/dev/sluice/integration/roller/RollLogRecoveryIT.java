package dev.sluice.integration.roller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.LocalClusterConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts a roll while a broker is in log recovery after an unclean shutdown. */
@Tag("acceptance")
class RollLogRecoveryIT {

  private static final Duration ROLL_TIMEOUT = Duration.ofMinutes(8);
  private static final Duration MIN_RECOVERY_TIME = Duration.ofSeconds(10);
  private static final String TOPIC = "much";
  private static final int KILLED_NODE_ID = 1;
  private static final int BROKERS = 3;
  private static final int PARTITIONS = 24;

  /**
   * Many small segments are quick to write and slow to recover, because each needs new indexes and
   * a flushed producer snapshot.
   */
  private static final int SEGMENTS_PER_PARTITION = 300;

  private static final int RECORD_BYTES = 1_000;

  /** Exceeds {@code segment.ms}, so that every record starts a new segment. */
  private static final int TIMESTAMP_STEP_MS = 10;

  private static final Pattern RECOVERY_PROGRESS =
      Pattern.compile(
          "(?m)^(\\S+) \\[.*node 1 is recovering: (\\d+) logs? and (\\d+) segments? left");
  private static final Pattern LOGS_LOADED = Pattern.compile("Loaded \\d+ logs in (\\d+) ?ms");

  @TempDir private Path dir;

  /** A progress line logged by the roller. */
  private record RecoveryProgress(Instant timestamp, int logs, int segments) {}

  @Test
  void shouldRollControllersButNotBrokersDuringLogRecovery() throws Exception {
    try (var harness = RollTestHarness.start(clusterConfig(), dir)) {
      createSegments(harness);
      harness.kafka().node(KILLED_NODE_ID).kill();
      harness.kafka().node(KILLED_NODE_ID).start();
      try (var isrMonitor = new MinIsrMonitor(harness.kafka());
          var roll = harness.startRoll("--reason", "a test")) {
        assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();

        System.out.println(roll.output());
        assertThat(recoveryTime(harness)).isGreaterThan(MIN_RECOVERY_TIME);
        assertOnlyControllersRestartDuringRecovery(roll, parseProgress(roll));
        assertThat(isrMonitor.underMinIsrPartitions()).as("partitions below min ISR").isEmpty();
      }
      assertThat(harness.startCounts())
          .as("start counts, including the extra start of the killed broker")
          .allSatisfy((id, starts) -> assertThat(starts).isEqualTo(id == KILLED_NODE_ID ? 3 : 2));
    }
  }

  /** Delays the recovery point checkpoint by an hour, so that every segment must be recovered. */
  private static LocalClusterConfig clusterConfig() {
    return LocalClusterConfig.isolated(3, BROKERS)
        .withProperty("log.flush.offset.checkpoint.interval.ms", "3600000")
        .withProperty("num.recovery.threads.per.data.dir", "1");
  }

  private static void assertOnlyControllersRestartDuringRecovery(
      SluiceProcess roll, List<RecoveryProgress> progress) throws IOException {
    assertThat(progress).as("log recovery progress").hasSizeGreaterThan(2);
    assertThat(progress)
        .as("fewer logs each time")
        .isSortedAccordingTo(Comparator.comparingInt(RecoveryProgress::logs).reversed());
    assertThat(progress.getFirst().logs()).isGreaterThan(progress.getLast().logs());
    assertThat(progress)
        .as("remaining segments of the current log")
        .anyMatch(sample -> sample.segments() > 0);
    var controllerRestarts = new ArrayList<Instant>();
    var brokerRestarts = new ArrayList<Instant>();
    for (var batch : RollTestHarness.result(roll).path("report").path("batches")) {
      int nodeId = batch.path("nodes").path(0).path("nodeId").asInt();
      (nodeId > BROKERS ? controllerRestarts : brokerRestarts)
          .add(Instant.parse(batch.path("at").asText()));
    }
    assertThat(controllerRestarts).hasSize(3);
    assertThat(controllerRestarts.getFirst())
        .as("controllers restart during log recovery")
        .isBefore(progress.getLast().timestamp());
    assertThat(brokerRestarts).hasSize(BROKERS);
    assertThat(brokerRestarts.getFirst())
        .as("brokers restart only after log recovery")
        .isAfter(progress.getLast().timestamp());
  }

  private static List<RecoveryProgress> parseProgress(SluiceProcess roll) {
    return RECOVERY_PROGRESS
        .matcher(roll.output())
        .results()
        .map(
            line ->
                new RecoveryProgress(
                    Instant.parse(line.group(1)),
                    Integer.parseInt(line.group(2)),
                    Integer.parseInt(line.group(3))))
        .toList();
  }

  /** Returns the longest log loading time that the broker logged. */
  private static Duration recoveryTime(RollTestHarness harness) throws IOException {
    var log = harness.kafka().node(KILLED_NODE_ID).logFile();
    var longest = Duration.ZERO;
    try (var files =
        Files.newDirectoryStream(log.toAbsolutePath().getParent(), log.getFileName() + "*")) {
      for (var file : files) {
        for (var line : LOGS_LOADED.matcher(Files.readString(file)).results().toList()) {
          var duration = Duration.ofMillis(Long.parseLong(line.group(1)));
          longest = duration.compareTo(longest) > 0 ? duration : longest;
        }
      }
    }
    System.out.println("Log recovery took " + longest.toMillis() + "ms");
    return longest;
  }

  private static void createSegments(RollTestHarness harness) throws Exception {
    Map<String, Object> adminConfig =
        Map.of("bootstrap.servers", harness.kafka().bootstrapServers());
    try (var admin = Admin.create(adminConfig)) {
      var topic =
          new NewTopic(TOPIC, Optional.of(PARTITIONS), Optional.of((short) 3))
              .configs(Map.of("segment.ms", "1"));
      admin.createTopics(List.of(topic)).all().get(30, TimeUnit.SECONDS);
    }
    Map<String, Object> producerConfig =
        Map.of(
            "bootstrap.servers",
            harness.kafka().bootstrapServers(),
            "batch.size",
            "0",
            "delivery.timeout.ms",
            "300000");
    long baseTimestamp =
        System.currentTimeMillis() - (long) SEGMENTS_PER_PARTITION * TIMESTAMP_STEP_MS;
    try (var producer =
        new KafkaProducer<>(producerConfig, new ByteArraySerializer(), new ByteArraySerializer())) {
      byte[] value = new byte[RECORD_BYTES];
      for (int i = 0; i < SEGMENTS_PER_PARTITION; i++) {
        long timestamp = baseTimestamp + (long) i * TIMESTAMP_STEP_MS;
        for (int partition = 0; partition < PARTITIONS; partition++) {
          var _ = producer.send(new ProducerRecord<>(TOPIC, partition, timestamp, null, value));
        }
      }
    }
  }
}
