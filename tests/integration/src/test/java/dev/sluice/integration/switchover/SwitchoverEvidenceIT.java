package dev.sluice.integration.switchover;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.app.HeadlessBrowser;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.integration.switchover.SwitchoverInstances.Layout;
import dev.sluice.integration.switchover.SwitchoverScenario.Scope;
import dev.sluice.localcluster.mirror.ClusterAging;
import dev.sluice.protocol.Endpoint;
import dev.sluice.switchover.protocol.FenceLog;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.assertj.core.api.SoftAssertions;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a switchover must observe before it succeeds, with MirrorMaker 2 and without load. */
@Tag("acceptance")
@ResourceLock(SwitchoverLab.LOCK)
@ExtendWith(SharedLabExtension.class)
@Order(SharedLabExtension.ORDER)
class SwitchoverEvidenceIT {

  private static final String TOPIC = "orders";
  private static final String OWN_TOPICS = "__sluice_switchover_";
  private static final String ALL_GAPS = "acceptGaps: [ '*' ]";

  /** So that a hundred records are more than one fetch, and {@code --since} skips some. */
  private static final int VALUE_BYTES = 30_000;

  private final SwitchoverLab lab;

  SwitchoverEvidenceIT(SwitchoverLab lab) {
    this.lab = lab;
  }

  @Test
  void shouldRefuseRecordsThatTargetHasDeleted() throws Exception {
    withTopic(
        Map.of("retention.ms", Long.toString(Duration.ofDays(30).toMillis())),
        (scenario, topic) -> {
          write(topic, 0, 100, Duration.ofDays(10));
          write(topic, 100, 110, Duration.ZERO);
          mirror(scenario, topic, 110);

          getResult(
              lab.targetAdmin()
                  .deleteRecords(Map.of(first(topic), RecordsToDelete.beforeOffset(100)))
                  .all());

          assertRefusedWhateverTheOptions(scenario, topic);
        });
  }

  @Test
  void shouldRefuseCompactedCopyThatWasDeletedWithoutResettingMirror() throws Exception {
    withTopic(
        Map.of("cleanup.policy", "compact"),
        (scenario, topic) -> {
          write(topic, 0, 100, Duration.ofDays(1));
          mirror(scenario, topic, 100);
          lab.mirror().stop(scenario.connector());
          getResult(lab.targetAdmin().deleteTopics(List.of(topic)).all());
          await().until(() -> !SwitchoverLab.topics(lab.targetAdmin()).contains(topic));
          lab.mirror().resume(scenario.connector());
          write(topic, 100, 110, Duration.ZERO);
          awaitCopy(topic, 10);

          assertRefusedWhateverTheOptions(scenario, topic);

          var recopy = scenario.sluice("recopy", topic);
          assertThat(recopy.status()).as(recopy.output()).isZero();
          scenario.move();
          awaitCopy(topic, 110);
          assertThat(scenario.sluice("recopy", topic).output()).contains("has already moved");
          awaitCopy(topic, 110);
        });
  }

  /** A worker that is killed goes back to the offset that it has stored. */
  @ParameterizedTest
  @ValueSource(ints = {-30, 30})
  void shouldRefuseRecordsThatMirrorHasRepeatedOrSkipped(int shift) throws Exception {
    withTopic(
        Map.of(),
        (scenario, topic) -> {
          write(topic, 0, 1_000, Duration.ofDays(1), 10);
          getResult(
              lab.sourceAdmin()
                  .deleteRecords(Map.of(first(topic), RecordsToDelete.beforeOffset(1_000)))
                  .all());
          write(topic, 0, 100, Duration.ofDays(1));
          mirror(scenario, topic, 100);
          lab.mirror().stop(scenario.connector());
          var path = "/connectors/" + scenario.connector() + "/offsets";
          var offsets = new ObjectMapper().readTree(lab.mirror().request("GET", path, ""));
          ((ObjectNode) offsets.at("/offsets/0/offset")).put("offset", 1_099 + shift);
          write(topic, 100, 140, Duration.ofDays(1));
          write(topic, 140, 150, Duration.ZERO);
          var _ = lab.mirror().request("PATCH", path, offsets.toString());
          lab.mirror().resume(scenario.connector());
          awaitCopy(topic, 150 - shift);

          assertRefusedWhateverTheOptions(scenario, topic);
        });
  }

  private static void assertRefusedWhateverTheOptions(SwitchoverScenario scenario, String topic)
      throws Exception {
    scenario.configure(ALL_GAPS);
    for (var exit :
        List.of(scenario.sluiceJson("plan", "--since", "1h"), scenario.sluiceJson("run"))) {
      assertThat(exit.status()).as(exit.output()).isEqualTo(3);
      assertThat(exit.refusals())
          .singleElement()
          .asString()
          .contains("sluice switchover recopy " + topic)
          .doesNotContain("--");
    }
  }

  @Test
  void shouldRefuseMirrorOfAnotherSwitchover() throws Exception {
    withTopic(
        Map.of(),
        (scenario, topic) -> {
          write(topic, 0, 10, Duration.ZERO);
          mirror(scenario, topic, 10);
          var config =
              lab.mirror().request("GET", "/connectors/" + scenario.connector() + "/config", "");
          lab.mirror()
              .create(scenario.connector(), config.replace(":" + scenario.prefix(), ":other."));

          var run = scenario.sluiceJson("run");

          assertThat(run.refusals())
              .singleElement()
              .asString()
              .contains("is not this switchover's mirror");
          assertThat(lab.mirror().isRunning(scenario.connector())).isTrue();
        });
  }

  @Test
  void shouldResumeGroupExactlyOnLogWithGaps() throws Exception {
    withTopic(
        Map.of(),
        (scenario, topic) -> {
          var id = scenario.prefix() + "payer";
          try (var producer =
              new JavaClients(lab.source().bootstrapServers())
                  .producer(Map.of("transactional.id", id))) {
            producer.initTransactions();
            for (int i = 0; i < 100; i++) {
              producer.beginTransaction();
              var _ = producer.send(new ProducerRecord<>(topic, "v" + i));
              producer.commitTransaction();
            }
          }
          var commit = Map.of(first(topic), new OffsetAndMetadata(119));
          getResult(
              lab.sourceAdmin()
                  .alterConsumerGroupOffsets(scenario.prefix() + "stopped", commit)
                  .all());
          mirror(scenario, topic, 100);
          getResult(
              lab.sourceAdmin()
                  .deleteRecords(Map.of(first(topic), RecordsToDelete.beforeOffset(20)))
                  .all());
          scenario.configure("stoppedTransactionalIds: [ '" + id + "' ]", ALL_GAPS);
          scenario.move();

          var clients = new JavaClients(scenario.instances().bootstrapServers());
          try (var group = clients.consumer("stopped", Map.of());
              var positioned = clients.consumer("positioned", Map.of());
              var fresh = clients.consumer("new", Map.of())) {
            for (var consumer : List.of(group, positioned, fresh)) {
              consumer.assign(List.of(first(TOPIC)));
            }
            positioned.seek(first(TOPIC), 22);
            assertThat(JavaClients.consume(group, 40)).hasSize(40).startsWith("v60");
            assertThat(JavaClients.consume(fresh, 90))
                .as("what the source had kept")
                .hasSize(90)
                .startsWith("v10");
            assertThat(JavaClients.consume(positioned, 89)).contains("v11", "v99");
          }
        });
  }

  @Test
  void shouldCopyLargestRecordsAndKeepDurabilityOfTarget() throws Exception {
    var stricter = new ConfigEntry("min.insync.replicas", "2");
    var sizeLimit = new ConfigEntry("log.retention.bytes", "1000");
    alterTargetDefault(stricter);
    try {
      withTopic(
          Map.of("retention.ms", "3600000"),
          (scenario, topic) -> {
            var random = new Random(1);
            var incompressible = new byte[1_048_400];
            random.nextBytes(incompressible);
            var repeated = new byte[1_200_000];
            for (int i = 0; i < 4; i++) {
              System.arraycopy(incompressible, 0, repeated, i * 300_000, 300_000);
            }
            send(topic, "none", incompressible);
            send(topic, "zstd", repeated);

            scenario.accept(stricter.name(), sizeLimit.name());
            mirror(scenario, topic, 2);
            // The copy was created under another default.
            alterTargetDefault(sizeLimit);
            scenario.plan();
            scenario.move();

            var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
            var settings =
                getResult(lab.targetAdmin().describeConfigs(List.of(resource)).all())
                    .values()
                    .iterator()
                    .next();
            assertThat(settings.entries())
                .filteredOn(
                    entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG)
                .extracting(entry -> entry.name() + "=" + entry.value())
                .containsExactlyInAnyOrder("retention.ms=3600000", "retention.bytes=-1");
          });
    } finally {
      alterTargetDefault(new ConfigEntry(stricter.name(), "1"));
      alterTargetDefault(new ConfigEntry(sizeLimit.name(), "-1"));
    }
  }

  @Test
  void shouldNotDecideByCreatingOrGrowingTopic() throws Exception {
    withTopic(
        Map.of(),
        (scenario, topic) -> {
          write(topic, 0, 10, Duration.ZERO);
          // As a broker with auto-creation and num.partitions=3 would.
          new JavaClients(lab.target().bootstrapServers())
              .createTopic(scenario.controlTopic(), 3, 1);
          mirror(scenario, topic, 10);
          scenario.plan();

          assertThat(scenario.instances().serving()).containsOnly("source");
        });
  }

  @Test
  void shouldServeSourceAfterAbortWhateverPartitionsItsTopicsGet() throws Exception {
    withTopic(
        Map.of(),
        (scenario, topic) -> {
          write(topic, 0, 10, Duration.ZERO);
          mirror(scenario, topic, 10);
          scenario.plan();
          try (var relay = new MirrorRelay(lab.mirror(), scenario.connector())) {
            scenario.configureMirror(relay.yaml());
            relay.holdNextStop(false).proceed().complete(false);
            assertThat(scenario.sluiceJson("run").phase()).isEqualTo("aborted");
          }

          for (var name : ownTopics(lab.targetAdmin())) {
            getResult(
                lab.targetAdmin()
                    .createPartitions(Map.of(name, NewPartitions.increaseTo(3)))
                    .all());
          }
          scenario.instances().stop(0);
          scenario.instances().start();

          assertThat(scenario.instances().serving()).containsOnly("source");
          scenario.configureMirror(scenario.connectYaml());
          scenario.move();
        });
  }

  @Test
  void shouldNeverReturnToSourceOrDropMap() throws Exception {
    withTopic(
        Map.of(),
        (scenario, topic) -> {
          var instances = scenario.instances();
          write(topic, 0, 10, Duration.ZERO);
          mirror(scenario, topic, 10);
          scenario.plan();
          scenario.move();
          var softly = new SoftAssertions();

          instances.stop(0);
          instances.start();
          instances.configure(lab.target(), "");
          softly
              .assertThat(instances.tryReload())
              .as("a reload without the map")
              .contains("has been switched over");

          instances.stop(0);
          instances.configure(lab.source(), "");
          softly
              .assertThat(instances.tryStart())
              .as("an earlier configuration")
              .contains("has moved these topics");

          instances.kill(0);
          getResult(lab.targetAdmin().deleteTopics(ownTopics(lab.targetAdmin())).all());
          await().until(() -> ownTopics(lab.targetAdmin()).isEmpty());
          instances.configure(lab.source(), scenario.switchoverYaml());
          softly
              .assertThat(instances.tryStart())
              .as("a cleanup on the target")
              .contains("has moved these topics");
          softly.assertAll();

          var abort = scenario.sluice("abort");
          assertThat(abort.status()).as(abort.output()).isEqualTo(1);
          assertThat(abort.output())
              .contains("may have been committed", "'sluice switchover run' restores it");
          assertThat(scenario.sluice("cancel", "--yes").status()).isEqualTo(1);

          scenario.move();
          scenario.finish();
          try (var consumer =
              new JavaClients(instances.bootstrapServers()).consumer("reader", Map.of())) {
            consumer.assign(List.of(first(TOPIC)));
            assertThat(JavaClients.consume(consumer, 10)).hasSize(10);
          }
        });
  }

  @Test
  void shouldKeepForeignTopicsAndClientsApartFromSwitchover() throws Exception {
    SwitchoverScenario.run(
        lab,
        Scope.WHOLE_CLUSTER,
        Layout.ONE,
        scenario -> {
          for (var kafka : List.of(lab.source(), lab.target())) {
            var clients = new JavaClients(kafka.bootstrapServers());
            clients.createTopic("connect-configs", 1, kafka.nodes().size());
            try (var producer = clients.producer(Map.of())) {
              JavaClients.produce(producer, "connect-configs", 1);
            }
          }
          scenario.addSwitchover();
          assertThat(scenario.sluice("prepare").output())
              .contains("connect-configs had records on the target");
          assertThat(scenario.sluice("recopy", "connect-configs").status()).isEqualTo(3);
          awaitCopy("connect-configs", 1);

          scenario.configure("excludedTopics: [ connect-configs ]");
          new JavaClients(lab.source().bootstrapServers()).createTopic(TOPIC, 1, 2);
          scenario.prepareTarget();
          var names = ownTopics(lab.sourceAdmin());
          var admin = new JavaClients(scenario.instances().bootstrapServers()).admin();
          try {
            assertThat(getResult(admin.listTopics().names()))
                .containsOnly(TOPIC, "connect-configs");
            var deletion = admin.deleteTopics(names).all();
            await()
                .until(
                    () ->
                        deletion.isDone()
                            || scenario.instances().output(0).contains("clients must not change"));
          } finally {
            admin.close(Duration.ZERO);
          }
          assertThat(ownTopics(lab.sourceAdmin())).isNotEmpty().isEqualTo(names);
        });
  }

  @Test
  void shouldListEveryObstacleBeforeCopyAndThenMoveUntidyCluster() throws Exception {
    SwitchoverScenario.run(
        lab,
        Scope.WHOLE_CLUSTER,
        Layout.ONE,
        scenario -> {
          var direct = new JavaClients(lab.source().bootstrapServers());
          var mirrored =
              List.of(
                  "heartbeats", "mm2-offset-syncs.dr.internal", "dr.checkpoints.internal", ".dot");
          for (var topic :
              Stream.concat(mirrored.stream(), Stream.of(TOPIC, "empty", "payments")).toList()) {
            direct.createTopic(topic, 1, 2);
          }
          write(TOPIC, 0, 10, Duration.ZERO);
          try (var producer = direct.producer(Map.of("transactional.id", "old-payer"))) {
            producer.initTransactions();
            producer.beginTransaction();
            JavaClients.produce(producer, "payments", 2);
            producer.commitTransaction();
          }
          var clients = new JavaClients(scenario.instances().bootstrapServers());
          try (var live = clients.consumer("live", Map.of("enable.auto.commit", false))) {
            live.subscribe(List.of(TOPIC, "empty"));
            assertThat(JavaClients.consume(live, 10)).hasSize(10);
            scenario.addSwitchover();

            var refused = scenario.sluice("plan");
            assertThat(refused.status()).isEqualTo(3);
            assertThat(refused.output())
                .contains(mirrored.stream().map(topic -> topic + " cannot move").toList())
                .contains(
                    "payments has gaps",
                    "ID old-payer",
                    "its partition orders-0",
                    "after a crash: live")
                .doesNotContain("empty-0");
            assertThat(getResult(lab.targetAdmin().listTopics().names())).isEmpty();

            scenario.configure(
                "excludedTopics: [ heartbeats, '*.internal', .dot ]",
                "acceptGaps: [ payments ]",
                "stoppedTransactionalIds: [ old-, " + SwitchoverLab.TENANTS + " ]");
            var run = scenario.sluiceJson("run");
            assertThat(run.refusals())
                .singleElement()
                .asString()
                .contains("set its offset on the target");
            var position = Map.of(first(TOPIC), new OffsetAndMetadata(10));
            getResult(lab.targetAdmin().alterConsumerGroupOffsets("live", position).all());
            assertThat(scenario.sluice("plan").output())
                .contains("can move", "Topic heartbeats stays on the source");
            scenario.move();
          }

          assertThat(
                  getResult(
                      lab.targetAdmin()
                          .listConsumerGroupOffsets("live")
                          .partitionsToOffsetAndMetadata()))
              .isEqualTo(
                  Map.of(
                      first(TOPIC),
                      new OffsetAndMetadata(10),
                      first("empty"),
                      new OffsetAndMetadata(0)));
          assertThat(SwitchoverLab.topics(lab.targetAdmin()))
              .containsOnly(TOPIC, "empty", "payments");
          write("heartbeats", 0, 1, Duration.ZERO);
        });
  }

  @Test
  void shouldShowProgressSurviveInterruptionAndFollowTopics(@TempDir Path browserDir)
      throws Exception {
    withTopic(
        Map.of(),
        (scenario, topic) -> {
          var direct = new JavaClients(lab.source().bootstrapServers());
          var recreated = scenario.prefix() + "recreated";
          var created = scenario.prefix() + "created";
          direct.createTopic(recreated, 1, 2);
          write(recreated, 0, 5, Duration.ZERO);
          var value = new byte[100_000];
          for (int i = 0; i < 40; i++) {
            new Random(i).nextBytes(value);
            send(topic, "none", value);
          }
          scenario.addSwitchover();

          limitMirror(100_000.0);
          try (var run = scenario.startCommand(Map.of(), "run");
              var browser = HeadlessBrowser.start(browserDir)) {
            run.awaitOutput("Copying: ");
            browser.open(scenario.instances().managementUrls().getFirst() + "/#/clusters/orders");
            browser.awaitText("main", " MB, ");
            run.kill();
          } finally {
            limitMirror(null);
          }
          assertThat(scenario.isCommitted()).isFalse();
          getResult(lab.sourceAdmin().deleteTopics(List.of(recreated)).all());
          direct.createTopic(recreated, 1, 2);
          write(recreated, 5, 8, Duration.ZERO);
          scenario.prepareTarget();

          try (var relay = new MirrorRelay(lab.mirror(), scenario.connector())) {
            scenario.configureMirror(relay.yaml());
            var gate = relay.holdNextStop(true);
            var run = scenario.startCommand(Map.of(), "run");
            await()
                .atMost(Duration.ofMinutes(3))
                .until(() -> gate.reached().isDone() || run.exitsWithin(Duration.ZERO));
            direct.createTopic(created, 1, 2);
            write(created, 0, 2, Duration.ZERO);
            gate.proceed().complete(true);
            var exit = scenario.awaitExit(run);
            assertThat(exit.status()).as(exit.output()).isZero();
            assertThat(exit.output()).contains("Aborting attempt");
          }
          awaitCopy(topic, 40);
          awaitCopy(recreated, 3);
          awaitCopy(created, 2);
        });
  }

  @Test
  void shouldNotDeleteLeftoverThatHasGrown() throws Exception {
    withTopic(
        Map.of(),
        (scenario, topic) -> {
          write(topic, 0, 10, Duration.ZERO);
          scenario.addSwitchover();
          scenario.move();
          scenario.finish();
          scenario.addSwitchover();
          var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
          for (var limit : List.of("1000000", "0")) {
            var change = new AlterConfigOp(new ConfigEntry("max.message.bytes", limit), OpType.SET);
            getResult(
                lab.sourceAdmin().incrementalAlterConfigs(Map.of(resource, List.of(change))).all());
            if (!limit.equals("0")) {
              await()
                  .atMost(JavaClients.TIMEOUT)
                  .ignoreExceptions()
                  .untilAsserted(() -> send(topic, "none", new byte[1]));
            }
          }

          var prepare = scenario.sluiceJson("prepare", "--delete-old-topics");

          assertThat(prepare.refusals()).singleElement().asString().contains("nowhere else");
          assertThat(SwitchoverLab.topics(lab.sourceAdmin())).contains(topic);
        });
  }

  @Test
  void shouldKeepRecordsOfCopyThatOutgrowsSizeLimit() throws Exception {
    withTopic(
        Map.of("retention.bytes", "1000000", "segment.bytes", "1048576"),
        (scenario, topic) -> {
          // Gzip's window is too small to find the repetition that zstd finds.
          var document = new byte[40_000];
          new Random(1).nextBytes(document);
          var config =
              new JavaClients(lab.source().bootstrapServers())
                  .config(
                      Map.of(
                          "compression.type", "zstd", "batch.size", 900_000, "linger.ms", 60_000));
          try (var producer =
              new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            for (int i = 0; i < 200; i++) {
              var _ = producer.send(new ProducerRecord<>(topic, document));
            }
          }
          mirror(scenario, topic, 200);

          scenario.move();

          var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
          var limit =
              getResult(lab.targetAdmin().describeConfigs(List.of(resource)).all())
                  .values()
                  .iterator()
                  .next()
                  .get("retention.bytes");
          assertThat(Long.parseLong(limit.value())).isGreaterThan(200L * document.length);
        });
  }

  @Test
  void shouldNotLetRunningGroupSkipRecordsIfItsOffsetIsDeleted() throws Exception {
    withTopic(
        Map.of(),
        (scenario, topic) -> {
          write(topic, 0, 20, Duration.ZERO, 10);
          var clients = new JavaClients(scenario.instances().bootstrapServers());
          try (var live = clients.consumer("live", Map.of("enable.auto.commit", false))) {
            live.subscribe(List.of(TOPIC));
            assertThat(JavaClients.consume(live, 20)).hasSize(20);
            mirror(scenario, topic, 20);
            getResult(
                lab.sourceAdmin()
                    .deleteRecords(Map.of(first(topic), RecordsToDelete.beforeOffset(10)))
                    .all());
            var group = scenario.prefix() + "live";
            getResult(
                lab.targetAdmin()
                    .alterConsumerGroupOffsets(
                        group, Map.of(first(topic), new OffsetAndMetadata(0)))
                    .all());

            var run = scenario.sluice("run");

            assertThat(run.status()).as(run.output()).isZero();
            assertThat(
                    getResult(
                        lab.targetAdmin()
                            .listConsumerGroupOffsets(group)
                            .partitionsToOffsetAndMetadata()))
                .containsEntry(first(topic), new OffsetAndMetadata(10));
            assertThat(run.output())
                .as("its consumer does not poll")
                .contains(group + " had members on the source");
          }
        });
  }

  @Test
  void shouldNotAcknowledgeBatchThatSourceHasRejected() throws Exception {
    withTopic(
        Map.of(),
        (scenario, topic) -> {
          long id = ClusterAging.takeProducerIds(lab.source(), 0).getFirst();
          var leader =
              getResult(lab.sourceAdmin().describeTopics(List.of(topic)).allTopicNames())
                  .values()
                  .iterator()
                  .next()
                  .partitions()
                  .getFirst()
                  .leader();
          var source = new Endpoint(leader.host(), leader.port());
          // A broker accepts any sequence number from a producer that it does not know, unless the
          // log is empty.
          write(topic, 0, 1, Duration.ZERO, 10);
          assertThat(produce(source, topic, id, 1)).isEqualTo(Errors.NONE);
          assertThat(produce(source, topic, id, 0)).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
          mirror(scenario, topic, 2);

          scenario.move();

          var proxy = scenario.instances().bootstrap();
          assertThat(produce(proxy, TOPIC, id, 0)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
          assertThat(produce(proxy, TOPIC, id, 1)).isEqualTo(Errors.NONE);
          awaitCopy(topic, 2);
        });
  }

  @Test
  void shouldMoveAfterSourceHasHandedOutProducerIdOfMirror() throws Exception {
    withTopic(
        Map.of(),
        (scenario, topic) -> {
          write(topic, 0, 1, Duration.ZERO, 10);
          mirror(scenario, topic, 1);
          long id =
              getResult(
                      lab.targetAdmin()
                          .describeProducers(List.of(first(topic)))
                          .partitionResult(first(topic)))
                  .activeProducers()
                  .getFirst()
                  .producerId();
          var _ = ClusterAging.takeProducerIds(lab.source(), id + 1);

          scenario.move();

          var proxy = scenario.instances().bootstrap();
          assertThat(produce(proxy, TOPIC, id, 0))
              .as("the target would drop it as a retry")
              .isEqualTo(Errors.UNKNOWN_PRODUCER_ID);
        });
  }

  private static Errors produce(Endpoint server, String topic, long producerId, int sequence)
      throws IOException {
    var records =
        MemoryRecords.withIdempotentRecords(
            Compression.NONE,
            producerId,
            (short) 0,
            sequence,
            new SimpleRecord(System.currentTimeMillis(), new byte[1]));
    var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000);
    request
        .topicData()
        .add(
            new ProduceRequestData.TopicProduceData()
                .setName(topic)
                .setPartitionData(
                    List.of(new ProduceRequestData.PartitionProduceData().setRecords(records))));
    try (var client = new RawKafkaClient(server)) {
      var response = (ProduceResponseData) client.sendAndReceive(request, (short) 9);
      return Errors.forCode(
          response.responses().iterator().next().partitionResponses().getFirst().errorCode());
    }
  }

  @Test
  void shouldCancelMoveAndStartAnother() throws Exception {
    withTopic(
        Map.of(),
        (scenario, topic) -> {
          var lost = scenario.prefix() + "lost";
          new JavaClients(lab.source().bootstrapServers()).createTopic(lost, 1, 2);
          write(topic, 0, 10, Duration.ZERO);
          mirror(scenario, topic, 10);
          getResult(lab.sourceAdmin().deleteTopics(List.of(lost)).all());
          assertThat(scenario.sluiceJson("status").phase()).isEqualTo("copying");
          assertThat(scenario.sluice("cancel").output()).contains("confirm with --yes");

          for (int i = 0; i < 2; i++) {
            var cancel = scenario.sluice("cancel", "--yes");
            assertThat(cancel.status()).as(cancel.output()).isZero();
          }

          assertThat(SwitchoverLab.topics(lab.targetAdmin()))
              .as("the copy without an original")
              .containsOnly(lost);
          getResult(lab.targetAdmin().deleteTopics(List.of(lost)).all());
          assertThat(lab.mirror().request("GET", "/connectors", ""))
              .doesNotContain(scenario.connector());
          try (var namesake = scenario.startUnlistedInstance()) {
            namesake.stop(0);
            namesake.configure(lab.target(), "");
            assertThat(namesake.tryStart()).doesNotContain("A switchover is copying");
          }
          scenario.move();
          assertThat(scenario.sluice("cancel", "--yes").output()).contains("has already moved");
          awaitCopy(topic, 10);
        });
  }

  @Test
  void shouldServeDespiteStrangersRecordInFenceLog() throws Exception {
    SwitchoverScenario.run(
        lab,
        Scope.WHOLE_CLUSTER,
        Layout.ONE,
        scenario -> {
          var instances = scenario.instances();
          var clients = new JavaClients(instances.bootstrapServers());
          clients.createTopic(FenceLog.TOPIC, 1, 2);
          for (var codec : List.of("none", "gzip")) {
            try (var producer = clients.producer(Map.of("compression.type", codec))) {
              producer.send(new ProducerRecord<>(FenceLog.TOPIC, "", "hello")).get();
            }
            instances.stop(0);
            assertThat(instances.tryStart()).contains("that Sluice did not write");
            assertThat(instances.isServing(0)).isTrue();
          }
        });
  }

  private void limitMirror(@Nullable Double bytesPerSecond) throws Exception {
    var everyone =
        new ClientQuotaEntity(Collections.singletonMap(ClientQuotaEntity.CLIENT_ID, null));
    var limit = new ClientQuotaAlteration.Op("producer_byte_rate", bytesPerSecond);
    getResult(
        lab.targetAdmin()
            .alterClientQuotas(List.of(new ClientQuotaAlteration(everyone, List.of(limit))))
            .all());
  }

  private interface TopicBody {
    void run(SwitchoverScenario scenario, String topic) throws Exception;
  }

  /** Runs a tenant with one topic of one partition, and passes the brokers' name of that. */
  private void withTopic(Map<String, String> settings, TopicBody body) throws Exception {
    SwitchoverScenario.run(
        lab,
        Scope.TENANT,
        Layout.ONE,
        scenario -> {
          var topic = scenario.prefix() + TOPIC;
          getResult(
              lab.sourceAdmin()
                  .createTopics(List.of(new NewTopic(topic, 1, (short) 2).configs(settings)))
                  .all());
          JavaClients.awaitTopicOnAllBrokers(lab.sourceAdmin(), topic);
          body.run(scenario, topic);
        });
  }

  private void alterTargetDefault(ConfigEntry entry) throws Exception {
    var admin = lab.targetAdmin();
    var brokers = new ConfigResource(ConfigResource.Type.BROKER, "");
    var change = List.of(new AlterConfigOp(entry, OpType.SET));
    getResult(admin.incrementalAlterConfigs(Map.of(brokers, change)).all());
    await(entry.toString())
        .atMost(JavaClients.TIMEOUT)
        .until(
            () ->
                getResult(admin.describeConfigs(List.of(brokers)).all()).values().stream()
                    .map(config -> config.get(entry.name()))
                    .allMatch(found -> found != null && found.value().equals(entry.value())));
  }

  private static TopicPartition first(String topic) {
    return new TopicPartition(topic, 0);
  }

  private static List<String> ownTopics(Admin admin) throws Exception {
    return getResult(admin.listTopics().names()).stream()
        .filter(name -> name.startsWith(OWN_TOPICS))
        .toList();
  }

  private void write(String topic, int from, int to, Duration age) throws Exception {
    write(topic, from, to, age, VALUE_BYTES);
  }

  private void write(String topic, int from, int to, Duration age, int bytes) throws Exception {
    long start = Instant.now().minus(age).toEpochMilli() - to;
    try (var producer = new JavaClients(lab.source().bootstrapServers()).producer(Map.of())) {
      var sends =
          IntStream.range(from, to)
              .mapToObj(
                  i ->
                      producer.send(
                          new ProducerRecord<>(topic, 0, start + i, "k" + i, "v".repeat(bytes))))
              .toList();
      for (var send : sends) {
        send.get();
      }
    }
  }

  private void send(String topic, String codec, byte[] value) throws Exception {
    var config =
        new JavaClients(lab.source().bootstrapServers())
            .config(Map.of("compression.type", codec, "max.request.size", 2 << 20));
    try (var producer =
        new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
      producer.send(new ProducerRecord<>(topic, value)).get();
    }
  }

  private void mirror(SwitchoverScenario scenario, String topic, long records) throws Exception {
    scenario.prepareTarget();
    awaitCopy(topic, records);
  }

  private void awaitCopy(String topic, long records) {
    await("the copy")
        .atMost(JavaClients.TIMEOUT)
        .ignoreExceptions()
        .until(
            () -> SwitchoverLab.offsets(lab.targetAdmin(), List.of(topic), OffsetSpec.latest()),
            Map.of(first(topic), records)::equals);
  }
}
