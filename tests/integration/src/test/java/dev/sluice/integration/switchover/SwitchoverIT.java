package dev.sluice.integration.switchover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.audit.config.AuditRunId;
import dev.sluice.audit.ledger.RecordPayload;
import dev.sluice.integration.availability.HaProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.switchover.PositionedConsumer.Kind;
import dev.sluice.integration.switchover.SwitchoverInstances.Layout;
import dev.sluice.integration.switchover.SwitchoverLoad.Disruption;
import dev.sluice.integration.switchover.SwitchoverScenario.Scope;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalNode;
import dev.sluice.localcluster.ports.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StoreQueryParameters;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.QueryableStoreTypes;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/** The control, lost responses, a fence that remains, and Kafka Streams, on small clusters. */
@Tag("acceptance")
@ResourceLock(SwitchoverLab.LOCK)
@ExtendWith(SharedLabExtension.class)
@Order(SharedLabExtension.ORDER)
class SwitchoverIT {

  private static final String STREAMS_ID = AuditRunId.PREFIX + "counter";
  private static final String PROBE = "probe";
  private static final String STORE = "counts";

  /** The number of keys over which the audit spreads its sequence numbers. */
  private static final int KEYS = 101;

  private final SwitchoverLab lab;

  SwitchoverIT(SwitchoverLab lab) {
    this.lab = lab;
  }

  /** The control: the same records reach the target, and the instance is merely pointed at it. */
  @Test
  void shouldFailSameChecksWithoutMap() throws Exception {
    SwitchoverScenario.run(
        lab,
        Scope.TENANT,
        Layout.ONE,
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

  /** The retry of a batch that the source has appended arrives after the move. */
  @Test
  void shouldAppendBatchOfEveryClientOnceIfItsResponseWasLost(@TempDir Path clientsDir)
      throws Exception {
    SwitchoverScenario.run(
        lab,
        Scope.TENANT,
        Layout.BEHIND_RELAY,
        scenario -> {
          var config = scenario.auditConfig("java-idempotent,others", 10);
          scenario.load().start(scenario.load().withIdempotence(config, clientsDir), Set.of());
          scenario.prepare();
          scenario.plan();

          scenario.loseResponses(ResponseDroppingRelay.Victims.PRODUCERS);
          scenario.move();
          scenario.instances().relay().heal(HaProxy.SERVERS.getFirst());

          scenario.load().awaitProgress("the move");
          scenario.verify(Disruption.CRASHES);
        });
  }

  /** The fence outlasts the pause, so the clients meet it. */
  @Test
  void shouldGiveEveryClientOnlyRetriableErrorsWhileFenceRemains() throws Exception {
    SwitchoverScenario.run(
        lab,
        Scope.TENANT,
        Layout.ONE,
        scenario -> {
          scenario.load().start(scenario.auditConfig("java-idempotent,others", 10), Set.of());
          new JavaClients(lab.source().bootstrapServers())
              .createTopic(scenario.prefix() + PROBE, 1, 2);
          scenario.prepare();
          scenario.plan();
          killCommandBehindFence(scenario);

          try (var producer =
              new JavaClients(scenario.instances().bootstrapServers()).producer(Map.of())) {
            await("the end of the pause")
                .atMost(JavaClients.TIMEOUT)
                .until(() -> scenario.instances().serving().contains("source"));
            var send = producer.send(new ProducerRecord<>(PROBE, "v"));
            await("a retry")
                .atMost(JavaClients.TIMEOUT)
                .until(() -> send.isDone() || retries(producer) >= 3);
            var abort = scenario.sluice("abort");
            assertThat(abort.status()).as(abort.output()).isZero();
            assertThat(send.get().offset()).isZero();
          }

          scenario.load().awaitProgress("the abort");
          scenario.verify(Disruption.NONE);
        });
  }

  private static double retries(KafkaProducer<?, ?> producer) {
    return producer.metrics().values().stream()
        .filter(metric -> metric.metricName().name().equals("record-retry-total"))
        .mapToDouble(metric -> (Double) metric.metricValue())
        .max()
        .orElse(0);
  }

  @Test
  void shouldReopenSourceWhileTargetIsDown() throws Exception {
    SwitchoverScenario.run(
        lab,
        Scope.TENANT,
        Layout.ONE,
        scenario -> {
          scenario.load().start(scenario.auditConfig("java-idempotent", 10), Set.of());
          scenario.prepare();
          scenario.plan();
          killCommandBehindFence(scenario);

          lab.target().nodes().forEach(LocalNode::kill);
          try {
            var abort = scenario.sluice("abort");
            assertThat(scenario.isFenced()).as("fence").isFalse();
            assertThat(abort.status()).isEqualTo(1);
            assertThat(abort.output()).contains("The source accepts writes");
            scenario.load().awaitProgress("the abort");
          } finally {
            lab.target().nodes().forEach(LocalNode::start);
            lab.target().awaitReady(LocalCluster.START_TIMEOUT);
          }

          scenario.move();
          scenario.load().awaitProgress("the move");
          scenario.verify(Disruption.NONE);
        });
  }

  /** The command cannot commit, because one of its ways to the instance stops responding. */
  private void killCommandBehindFence(SwitchoverScenario scenario) throws Exception {

    int port = FreePorts.allocate();
    try (var mirror = new MirrorRelay(lab.mirror(), scenario.connector());
        var api = scenario.instances().relayManagementApi(port)) {
      scenario.configure(mirror.yaml(), List.of("http://127.0.0.1:" + port), "");
      var gate = mirror.holdNextStop(true);
      try (var run = scenario.startCommand(Map.of(), "run")) {
        await("the mirror's stop")
            .atMost(JavaClients.TIMEOUT)
            .until(() -> gate.reached().isDone() || run.exitsWithin(Duration.ZERO));
        assertThat(gate.reached()).as(run.output()).isDone();
        api.dropResponses(ResponseDroppingRelay.Victims.ALL);
        gate.proceed().complete(true);
        await("the fence").atMost(JavaClients.TIMEOUT).until(scenario::isFenced);
        run.kill();
      }
    }
    scenario.configureMirror(scenario.connectYaml());
  }

  @Test
  void shouldKeepStateOfStreamsApplication(@TempDir Path stateDir) throws Exception {
    SwitchoverScenario.run(
        lab,
        Scope.TENANT,
        Layout.ONE,
        scenario -> {
          scenario.startLoad("java-idempotent", 200);
          long records;
          try (var streams = startCounter(scenario, stateDir.resolve("first"))) {
            awaitCount(streams, count -> count > 2 * KEYS);
            scenario.prepare();
            assertThat(scenario.tryPlan().output())
                .contains("Kafka Streams application " + scenario.prefix() + STREAMS_ID);
            scenario.plan();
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

  /** The second application lags, so it resumes in the middle of a log with gaps. */
  @Test
  void shouldProcessEachRecordOnceInChainedExactlyOnceApplications(@TempDir Path stateDir)
      throws Exception {
    SwitchoverScenario.run(
        lab,
        Scope.TENANT,
        Layout.ONE,
        scenario -> {
          var chain = new StreamsChain(scenario.instances().bootstrapServers(), stateDir);
          chain.write(100);
          chain.runFirst();
          chain.runSecond();
          chain.write(200);
          chain.runFirst();
          var clients = new JavaClients(scenario.instances().bootstrapServers());
          var zombie = clients.producer(Map.of("transactional.id", "chain-zombie"));
          try {
            zombie.initTransactions();
            try (var successor = clients.producer(Map.of("transactional.id", "chain-zombie"))) {
              successor.initTransactions();
            }
            var prefix = scenario.prefix();
            scenario.configure(
                "stoppedTransactionalIds: [ '%schain-' ]".formatted(prefix),
                "acceptGaps: [ '%schain-*' ]".formatted(prefix));
            scenario.addSwitchover();
            scenario.move();
            scenario.finish();

            for (int attempt = 0; attempt < 2; attempt++) {
              assertThatThrownBy(() -> writeTransaction(zombie))
                  .isInstanceOfAny(KafkaException.class, IllegalStateException.class);
            }
          } finally {
            zombie.close(Duration.ZERO);
          }
          chain.write(50);
          chain.runFirst();
          chain.runSecond();
          chain.assertOutputAsWithoutMove();
        });
  }

  /** Aborts after an error, as an application does to get a new epoch. */
  private static void writeTransaction(KafkaProducer<String, String> producer) {
    producer.beginTransaction();
    try {
      var _ = producer.send(new ProducerRecord<>(StreamsChain.MIDDLE, "zombie", "zombie"));
      producer.commitTransaction();
    } catch (KafkaException e) {
      producer.abortTransaction();
      throw e;
    }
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
