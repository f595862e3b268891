package dev.sluice.integration.switchover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.audit.config.AuditRunId;
import dev.sluice.audit.ledger.RecordPayload;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.switchover.PositionedConsumer.Kind;
import dev.sluice.integration.switchover.SwitchoverLoad.Disruption;
import dev.sluice.integration.switchover.SwitchoverScenario.Scope;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Properties;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StoreQueryParameters;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.QueryableStoreTypes;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/** The control, a faulty mirror and Kafka Streams, on small clusters. */
@Tag("acceptance")
@ResourceLock(SwitchoverLab.LOCK)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SwitchoverIT {

  private static final String STREAMS_ID = AuditRunId.PREFIX + "counter";
  private static final String STORE = "counts";

  /** The number of keys over which the audit spreads its sequence numbers. */
  private static final int KEYS = 101;

  private SwitchoverLab lab;

  @BeforeAll
  void startLab() throws Exception {
    lab = SwitchoverLab.small();
  }

  @AfterAll
  void stopLab() {
    lab.close();
  }

  /** The control: the same records reach the target, and the instance is merely pointed at it. */
  @Test
  void shouldFailSameChecksWithoutMap() throws Exception {
    SwitchoverScenario.run(
        lab,
        Scope.TENANT,
        1,
        scenario -> {
          scenario
              .load()
              .start(
                  scenario.auditConfig("java-idempotent,java-classic", 50),
                  EnumSet.of(Kind.STORED_OFFSETS, Kind.STOPPED_GROUP));
          scenario.startMirror(
              """
              {
                "connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector",
                "replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
                "key.converter": "org.apache.kafka.connect.converters.ByteArrayConverter",
                "value.converter": "org.apache.kafka.connect.converters.ByteArrayConverter",
                "source.cluster.alias": "source",
                "source.cluster.bootstrap.servers": "%s",
                "target.cluster.bootstrap.servers": "%s",
                "replication.factor": "1",
                "emit.offset-syncs.enabled": "false",
                "sync.topic.acls.enabled": "false"
              }
              """
                  .formatted(lab.servers(lab.source()), lab.servers(lab.target())));
          scenario.load().beginEvents();
          scenario.instances().stop(0);
          scenario.awaitMirror();
          lab.mirror().stop(scenario.connector());
          scenario.instances().configure(lab.target(), "");
          scenario.instances().start();

          assertThat(scenario.load().finish(Disruption.NONE).violations())
              .anyMatch(violation -> violation.startsWith("java-idempotent: misplaced"))
              .anyMatch(violation -> violation.startsWith("stored-offsets: misplaced"))
              .anyMatch(violation -> violation.startsWith("stopped-group: was reset"));
        });
  }

  @Test
  void shouldRefuseDuplicateInMirror() throws Exception {
    assertRefusedAfterShiftingMirror(-1);
  }

  @Test
  void shouldRefuseMissingRecordInMirror() throws Exception {
    assertRefusedAfterShiftingMirror(1);
  }

  /** The fault comes after an accepted plan, so that {@code run} has to find it too. */
  private void assertRefusedAfterShiftingMirror(int records) throws Exception {
    SwitchoverScenario.run(
        lab,
        Scope.TENANT,
        1,
        scenario -> {
          scenario.startLoad("java-idempotent", 50);
          scenario.prepare();
          scenario.plan();
          shiftMirror(lab, scenario, records);

          var run = scenario.sluice("run", "--yes");
          var plan = scenario.sluice("plan", "-o", "json");

          assertThat(run.status()).as(run.output()).isNotZero();
          assertThat(run.output()).contains(scenario.topic());
          assertThat(plan.status()).as(plan.output()).isNotZero();
          assertThat(plan.refusals()).anyMatch(message -> message.contains(scenario.topic()));
          scenario.assertAborted();
          scenario.verify(Disruption.NONE);
        });
  }

  /** Moves MirrorMaker's position in one partition, so that it repeats or skips records. */
  private static void shiftMirror(SwitchoverLab lab, SwitchoverScenario scenario, int records)
      throws Exception {
    var mirror = lab.mirror();
    var path = "/connectors/" + scenario.connector() + "/offsets";
    mirror.stop(scenario.connector());
    var offsets = new ObjectMapper().readTree(mirror.request("GET", path, ""));
    var entry =
        offsets
            .path("offsets")
            .valueStream()
            .filter(candidate -> candidate.at("/partition/topic").asText().equals(scenario.topic()))
            .findFirst()
            .orElseThrow();
    var partition = new TopicPartition(scenario.topic(), entry.at("/partition/partition").asInt());
    long lastCopied = entry.at("/offset/offset").asLong() + records;
    ((ObjectNode) entry.path("offset")).put("offset", lastCopied);
    await("records after the fault")
        .atMost(JavaClients.TIMEOUT)
        .until(
            () ->
                SwitchoverLab.offsets(
                            lab.sourceAdmin(), List.of(scenario.topic()), OffsetSpec.latest())
                        .getOrDefault(partition, 0L)
                    > lastCopied + 5);
    var _ = mirror.request("PATCH", path, offsets.toString());
    mirror.resume(scenario.connector());
    scenario.awaitMirror();
  }

  @Test
  void shouldKeepStateOfStreamsApplicationOrRefuseIt(@TempDir Path stateDir) throws Exception {
    SwitchoverScenario.run(
        lab,
        Scope.TENANT,
        1,
        scenario -> {
          scenario.startLoad("java-idempotent", 200);
          long records;
          try (var streams = startCounter(scenario, stateDir.resolve("first"))) {
            awaitCount(streams, count -> count > 2 * KEYS);
            scenario.prepare();
            var plan = scenario.tryPlan();
            if (plan.status() != 0) {
              assertThat(plan.refusals())
                  .isNotEmpty()
                  .allMatch(message -> message.contains(STREAMS_ID));
              return;
            }
            scenario.installMap(plan);
            scenario.move();
            scenario.checkAfterMove();
            records = scenario.verify(Disruption.NONE).records();
            awaitCount(streams, count -> count == records);
          }
          try (var restored = startCounter(scenario, stateDir.resolve("second"))) {
            awaitCount(restored, count -> count == records);
          }
        });
  }

  /**
   * Counts each key's records, but only the one that is due next. A replay therefore changes
   * nothing, while a skipped record or lost state stops the count for good.
   */
  private static KafkaStreams startCounter(SwitchoverScenario scenario, Path stateDir) {
    var topology = new StreamsBuilder();
    topology.stream(SwitchoverLoad.TOPIC, Consumed.with(Serdes.String(), Serdes.ByteArray()))
        .groupByKey()
        .aggregate(
            () -> 0L,
            (_, value, count) ->
                RecordPayload.parse(value).orElseThrow().sequence() / KEYS == count
                    ? count + 1
                    : count,
            Materialized.<String, Long, KeyValueStore<Bytes, byte[]>>as(STORE)
                .withValueSerde(Serdes.Long()));
    var properties = new Properties();
    properties.put("application.id", STREAMS_ID);
    properties.put("bootstrap.servers", scenario.instances().bootstrapServers());
    properties.put("state.dir", stateDir.toString());
    properties.put("processing.guarantee", "at_least_once");
    properties.put("group.protocol", "classic");
    properties.put("commit.interval.ms", 200);
    // Lets the second application replace the first without waiting for a session timeout.
    properties.put("group.instance.id", "counter");
    var streams = new KafkaStreams(topology.build(), properties);
    streams.start();
    return streams;
  }

  private static void awaitCount(KafkaStreams streams, Predicate<Long> condition) {
    var query =
        StoreQueryParameters.fromNameAndType(
            STORE, QueryableStoreTypes.<String, Long>keyValueStore());
    await("the sum of the counts")
        .atMost(Duration.ofMinutes(2))
        .ignoreExceptions()
        .failFast("Kafka Streams failed", () -> streams.state() == KafkaStreams.State.ERROR)
        .until(
            () -> {
              long sum = 0;
              try (var counts = streams.store(query).all()) {
                while (counts.hasNext()) {
                  sum += counts.next().value;
                }
              }
              return sum;
            },
            condition);
  }
}
