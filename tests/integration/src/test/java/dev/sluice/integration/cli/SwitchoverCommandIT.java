package dev.sluice.integration.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.switchover.protocol.ControlLog;
import dev.sluice.switchover.protocol.ControlRecord;
import dev.sluice.switchover.protocol.FenceLog;
import dev.sluice.switchover.protocol.map.SwitchoverPlan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the commands against real brokers, as a principal with only the documented ACLs. */
@Tag("acceptance")
class SwitchoverCommandIT {

  private static final String ORDERS = "t.orders";
  private static final String STAMPED = "t.stamped";
  private static final String PAYMENTS = "t.payments";
  private static final TopicPartition AGED = new TopicPartition(ORDERS, 0);
  private static final String MAX_BYTES = "max.message.bytes";
  private static final String TIMESTAMP_TYPE = "message.timestamp.type";
  private static final String JAAS =
      "org.apache.kafka.common.security.plain.PlainLoginModule required ";

  @TempDir private Path dir;

  private record Exit(JsonNode json, String output) {}

  @ParameterizedTest
  @CsvSource({"V3_9, false", "V4_4, true"})
  void shouldRefuseAbortAndCommit(KafkaVersion version, boolean mayReadSettings) throws Exception {
    var starting = CompletableFuture.supplyAsync(() -> start(KafkaVersion.V4_4));
    try (var source = start(version);
        var target = starting.get();
        var from = new JavaClients(source.bootstrapServers()).admin();
        var to = new JavaClients(target.bootstrapServers()).admin();
        var peers = new SwitchoverPeers(source, target, to)) {
      configure(source, target, peers);
      grant(from, to, mayReadSettings);
      var clients = new JavaClients(source.bootstrapServers());
      fill(clients, from);

      sluice(0, "prepare");
      assertThat(peers.connectorConfig())
          .contains("t[.]orders,t[.]payments,t[.]stamped")
          .doesNotContain("hunter2");
      assertThat(to.listTopics().names().get())
          .containsOnly(ORDERS, STAMPED, PAYMENTS, ControlLog.topicFor("t.", ""), FenceLog.TOPIC);
      peers.startMirror();

      try (var consumer = clients.consumer("t.live", Map.of("enable.auto.commit", false))) {
        consumer.subscribe(List.of(STAMPED));
        assertThat(JavaClients.consume(consumer, 10)).hasSize(10);
        refuseAndRepair(from, to, consumer::commitSync);
        sluice(0, "plan", "--since", "1h");
        interruptBehindFence(peers, from, to);
        finishKilledAttempt(peers, from, to);
      }

      assertThat(setting(to, STAMPED, TIMESTAMP_TYPE).value()).isEqualTo("LogAppendTime");
      assertThat(setting(to, ORDERS, MAX_BYTES).value()).isEqualTo("3000000");
      // The copy may inherit the target's retention only if the command can see that it suffices.
      assertThat(setting(to, ORDERS, "retention.ms"))
          .returns("604800000", ConfigEntry::value)
          .returns(mayReadSettings, ConfigEntry::isDefault);
      assertThat(SwitchoverPlan.parse(peers.readControlLog().plan()).clientMap().map().topics())
          .hasEntrySatisfying(ORDERS, topic -> assertThat(topic.deltas()).startsWith(30L, 0L))
          .hasEntrySatisfying(PAYMENTS, topic -> assertThat(topic.deltas()).containsExactly(5L));
      assertThat(peers.isMirrorRunning()).isFalse();
      assertThat(to.listConsumerGroupOffsets("t.stopped").partitionsToOffsetAndMetadata().get())
          .isEqualTo(Map.of(AGED, new OffsetAndMetadata(5, "note")));
      assertThat(to.listGroups().all().get())
          .extracting(GroupListing::groupId)
          .containsOnly("t.stopped", "t.live");
      try (var producer = clients.producer(Map.of("enable.idempotence", false))) {
        assertThatThrownBy(() -> JavaClients.produce(producer, STAMPED, 1))
            .hasCauseInstanceOf(RecordTooLargeException.class);
        JavaClients.produce(producer, "other", 1);
      }
      assertThat(sluice(1, "abort").json().path("phase").asText()).isEqualTo("committed");
      assertThat(sluice(3, "plan").output()).contains("already moved");
      assertThat(setting(from, ORDERS, MAX_BYTES).value()).isEqualTo("0");
    }
  }

  private void refuseAndRepair(Admin from, Admin to, Runnable commit) throws Exception {
    var acl = acls("alice", ResourceType.TOPIC, "t.", AclOperation.READ);
    var user =
        new UserScramCredentialUpsertion(
            "alice", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096), "secret");
    var hiding =
        new AclBinding(
            new ResourcePattern(ResourceType.TOPIC, STAMPED + "2", PatternType.LITERAL),
            new AccessControlEntry("User:operator", "*", AclOperation.ALL, AclPermissionType.DENY));
    from.createAcls(List.of(acl.getFirst(), hiding)).all().get();
    from.alterUserScramCredentials(List.of(user)).all().get();
    from.createTopics(List.of(new NewTopic(STAMPED + "2", 1, (short) 1))).all().get();
    JavaClients.awaitTopicOnAllBrokers(from, STAMPED + "2");

    assertThat(sluice(3, "plan").output())
        .contains(
            "Group t.live has no committed offset",
            "ID t.payer would fail",
            "User alice",
            "User:alice loses access",
            "t.stamped2 is hidden",
            "Topic t.payments has gaps");

    commit.run();
    Files.writeString(
        dir.resolve("switchover.yaml"),
        "stoppedTransactionalIds: [ t.pay ]\nacceptGaps: [ t.payments ]",
        StandardOpenOption.APPEND);
    from.deleteTopics(List.of(STAMPED + "2")).all().get();
    from.deleteAcls(List.of(hiding.toFilter())).all().get();
    to.createAcls(acl).all().get();
    to.alterUserScramCredentials(List.of(user)).all().get();
  }

  private void interruptBehindFence(SwitchoverPeers peers, Admin from, Admin to) throws Exception {
    try (var run = launch("run")) {
      peers.beforeSync(
          () -> {
            try {
              if (setting(from, ORDERS, MAX_BYTES).value().equals("0")) {
                run.signal("INT");
                run.awaitOutput("Received SIGINT");
              }
            } catch (ExecutionException | InterruptedException e) {
              throw new IllegalStateException(e);
            }
          });
      assertThat(exit(3, run).json().path("message").asText()).contains("interrupted");
    }
    peers.beforeSync(() -> {});
    assertRestored(peers, from, to);
  }

  private void finishKilledAttempt(SwitchoverPeers peers, Admin from, Admin to) throws Exception {
    killBehindFence(peers, from);
    var status = sluice(0, "status").json();
    assertThat(status.path("phase").asText()).isEqualTo("undecided");
    assertThat(status.path("fencedTopics").asInt()).isEqualTo(3);
    assertThat(status.at("/instances/0/phase").asText()).isEqualTo("paused");
    assertThat(sluice(0, "abort").json().path("phase").asText()).isEqualTo("aborted");
    assertRestored(peers, from, to);

    killBehindFence(peers, from);
    assertThat(sluice(0, "run").json().path("phase").asText()).isEqualTo("committed");
  }

  private void killBehindFence(SwitchoverPeers peers, Admin from) throws Exception {
    try (var run = launch("run")) {
      peers.beforeSync(
          () -> {
            try {
              if (setting(from, ORDERS, MAX_BYTES).value().equals("0")) {
                run.kill();
              }
            } catch (ExecutionException | InterruptedException e) {
              throw new IllegalStateException(e);
            }
          });
      assertThat(run.awaitExit()).as(run.output()).isGreaterThan(128);
    }
    peers.beforeSync(() -> {});
  }

  private static void assertRestored(SwitchoverPeers peers, Admin from, Admin to) throws Exception {
    assertThat(setting(from, ORDERS, MAX_BYTES).value()).isEqualTo("3000000");
    assertThat(setting(from, STAMPED, MAX_BYTES).isDefault()).isTrue();
    assertThat(setting(to, STAMPED, TIMESTAMP_TYPE).value()).isEqualTo("CreateTime");
    assertThat(peers.isMirrorRunning()).isTrue();
  }

  private static void fill(JavaClients clients, Admin admin) throws Exception {
    admin
        .createTopics(
            List.of(
                new NewTopic(ORDERS, 100, (short) 1).configs(Map.of(MAX_BYTES, "3000000")),
                new NewTopic(STAMPED, 1, (short) 1)
                    .configs(Map.of(TIMESTAMP_TYPE, "LogAppendTime")),
                new NewTopic(PAYMENTS, 1, (short) 1),
                new NewTopic("other", 1, (short) 1)))
        .all()
        .get();
    try (var producer =
        clients.producer(
            Map.of("max.request.size", 4 << 20, "max.in.flight.requests.per.connection", 1))) {
      for (int i = 0; i < 5_000; i++) {
        var record =
            new ProducerRecord<>(
                ORDERS, i % 99, "k" + i, i % 2_000 == 1 ? "large".repeat(300_000) : null);
        record.headers().add("h", i % 2 == 0 ? null : new byte[1]);
        var _ = producer.send(record);
      }
      producer.flush();
      JavaClients.produce(producer, STAMPED, 10);
    }
    try (var producer = clients.producer(Map.of("transactional.id", "t.payer"))) {
      producer.initTransactions();
      for (int i = 0; i < 3; i++) {
        producer.beginTransaction();
        JavaClients.produce(producer, PAYMENTS, 2);
        (i == 1 ? (Runnable) producer::abortTransaction : (Runnable) producer::commitTransaction)
            .run();
      }
    }
    admin.deleteRecords(Map.of(AGED, RecordsToDelete.beforeOffset(30))).all().get();
    for (var group : List.of("t.stopped", "unrelated")) {
      admin
          .alterConsumerGroupOffsets(
              group, Map.of(AGED, new OffsetAndMetadata(35, Optional.of(0), "note")))
          .all()
          .get();
    }
  }

  /**
   * The target also needs every ACL that the source has for the tenant's resources.
   *
   * @param mayReadSettings whether to include the optional ACLs for the settings of brokers and
   *     groups
   */
  private static void grant(Admin from, Admin to, boolean mayReadSettings) throws Exception {
    var both = new ArrayList<AclBinding>();
    if (mayReadSettings) {
      both.addAll(
          acls("operator", ResourceType.CLUSTER, "kafka-cluster", AclOperation.DESCRIBE_CONFIGS));
      both.addAll(acls("operator", ResourceType.GROUP, "t.", AclOperation.DESCRIBE_CONFIGS));
    }
    both.addAll(
        acls(
            "operator",
            ResourceType.CLUSTER,
            "kafka-cluster",
            AclOperation.DESCRIBE,
            AclOperation.IDEMPOTENT_WRITE));
    both.addAll(
        acls(
            "operator",
            ResourceType.TOPIC,
            "t.",
            AclOperation.READ,
            AclOperation.DESCRIBE_CONFIGS,
            AclOperation.ALTER_CONFIGS));
    both.addAll(acls("operator", ResourceType.GROUP, "t.", AclOperation.DESCRIBE));
    both.addAll(acls("operator", ResourceType.TRANSACTIONAL_ID, "t.", AclOperation.DESCRIBE));
    both.addAll(
        acls(
            "operator",
            ResourceType.TOPIC,
            ControlRecord.TOPIC_PREFIX,
            AclOperation.CREATE,
            AclOperation.READ,
            AclOperation.WRITE,
            AclOperation.DESCRIBE_CONFIGS,
            AclOperation.ALTER_CONFIGS));
    from.createAcls(both).all().get();
    both.addAll(
        acls(
            "operator",
            ResourceType.TOPIC,
            "t.",
            AclOperation.CREATE,
            AclOperation.ALTER,
            AclOperation.DELETE));
    both.addAll(acls("operator", ResourceType.TRANSACTIONAL_ID, "t.", AclOperation.WRITE));
    both.addAll(acls("operator", ResourceType.GROUP, "t.", AclOperation.READ));
    to.createAcls(both).all().get();
  }

  private static List<AclBinding> acls(
      String user, ResourceType type, String name, AclOperation... operations) {
    var pattern =
        new ResourcePattern(
            type, name, type == ResourceType.CLUSTER ? PatternType.LITERAL : PatternType.PREFIXED);
    return Stream.of(operations)
        .map(
            operation ->
                new AclBinding(
                    pattern,
                    new AccessControlEntry(
                        "User:" + user, "*", operation, AclPermissionType.ALLOW)))
        .toList();
  }

  private static LocalCluster start(KafkaVersion version) {
    try {
      return LocalCluster.start(
          LocalClusterConfig.combined(1)
              .withClasspath(version.classpath())
              .withListener("CLIENT", "SASL_PLAINTEXT")
              .withProperty("sasl.enabled.mechanisms", "PLAIN")
              .withProperty(
                  "listener.name.client.plain.sasl.jaas.config",
                  JAAS + "user_operator=\"hunter2\";")
              .withProperty(
                  "authorizer.class.name",
                  "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
              .withProperty("super.users", "User:ANONYMOUS"));
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private void configure(LocalCluster source, LocalCluster target, SwitchoverPeers peers)
      throws IOException {
    Files.writeString(
        dir.resolve("operator.properties"),
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config="
            + JAAS
            + "username=\"operator\" password=\"hunter2\";");
    Files.writeString(
        dir.resolve("switchover.yaml"),
        """
        virtualCluster: orders
        instances: [ "%1$s" ]
        source: { bootstrapServers: "%2$s", propertiesFile: operator.properties }
        target: { bootstrapServers: "%3$s", propertiesFile: operator.properties }
        mirror: { connectUrl: "%1$s", connector: mirror }
        acceptDifferences: [ "acls:User:operator", allow.everyone.if.no.acl.found ]
        """
            .formatted(
                peers.url(), source.bootstrapServers("CLIENT"), target.bootstrapServers("CLIENT")));
  }

  private static ConfigResource resource(String topic) {
    return new ConfigResource(ConfigResource.Type.TOPIC, topic);
  }

  private static ConfigEntry setting(Admin admin, String topic, String key)
      throws ExecutionException, InterruptedException {
    return admin
        .describeConfigs(List.of(resource(topic)))
        .all()
        .get()
        .values()
        .iterator()
        .next()
        .get(key);
  }

  private SluiceProcess launch(String... arguments) throws IOException {
    var common = Stream.of("-c", dir.resolve("switchover.yaml").toString(), "-o", "json");
    return SluiceProcess.start(
        Stream.of(Stream.of("switchover"), Stream.of(arguments), common)
            .flatMap(part -> part)
            .toArray(String[]::new));
  }

  private Exit sluice(int status, String... arguments) throws Exception {
    try (var process = launch(arguments)) {
      return exit(status, process);
    }
  }

  private static Exit exit(int expected, SluiceProcess process) throws Exception {
    int status = process.awaitExit();

    assertThat(status).as(process.output()).isEqualTo(expected);
    assertThat(process.output()).doesNotContain("hunter2");
    return new Exit(new ObjectMapper().readTree(process.stdout()), process.output());
  }
}
