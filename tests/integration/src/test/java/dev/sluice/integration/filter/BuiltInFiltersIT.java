// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.filter;

import static dev.sluice.integration.fixture.JavaClients.consume;
import static dev.sluice.integration.fixture.JavaClients.getResult;
import static dev.sluice.proxy.runtime.ConfigOverrides.withFilters;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.proxy.filter.api.FilterFactory;
import dev.sluice.proxy.filter.api.Settings;
import dev.sluice.proxy.filter.builtin.audit.AuditLogFilterFactory;
import dev.sluice.proxy.filter.builtin.produce.ProduceValidationFilterFactory;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.runtime.config.FilterConfig;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.slf4j.LoggerFactory;

/** Tests the produce validation and audit log filters with the Java client and kcat. */
@ExtendWith(SharedClusterExtension.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("integration")
class BuiltInFiltersIT {

  private static final String CLUSTER = "ruled";
  private static final Logger AUDIT_LOGGER =
      (Logger) LoggerFactory.getLogger("dev.sluice.AuditLog");

  private final RecordingAppender auditLog = new RecordingAppender();
  private EmbeddedProxy proxy;
  private JavaClients clients;

  /** Records the log messages of this virtual cluster with their key-value pairs. */
  private static final class RecordingAppender extends AppenderBase<ILoggingEvent> {
    private final Queue<String> messages = new ConcurrentLinkedQueue<>();

    @Override
    protected void append(ILoggingEvent event) {
      var message =
          event.getMessage()
              + event.getKeyValuePairs().stream()
                  .map(pair -> " " + pair.key + "=" + pair.value)
                  .collect(Collectors.joining());
      if (message.contains("virtualCluster=" + CLUSTER)) {
        messages.add(message);
      }
    }

    List<String> messagesContaining(String topic) {
      return messages.stream().filter(line -> line.contains(topic)).toList();
    }
  }

  @BeforeAll
  void startProxy(LocalCluster kafka) {
    auditLog.start();
    AUDIT_LOGGER.addAppender(auditLog);
    var rules =
        Map.of("keyRequired", true, "requiredHeaders", List.of("trace"), "maxRecordSize", 200L);
    var audit = Map.of("apis", List.of("Produce"));
    proxy =
        EmbeddedProxy.start(
            List.of(
                withFilters(
                    EmbeddedProxy.virtualClusterConfig(CLUSTER, kafka),
                    List.of(
                        filter("audit", new AuditLogFilterFactory(), audit),
                        filter("rules", new ProduceValidationFilterFactory(), rules)))),
            VirtualClusterFailurePolicy.DEFAULT);
    proxy.awaitServing();
    clients = new JavaClients(proxy.bootstrapServers(CLUSTER));
  }

  private static FilterConfig filter(String name, FilterFactory factory, Map<String, ?> values) {
    var settings = Settings.of(factory.settings(), values);
    return new FilterConfig(name, factory, settings, JavaClients.TIMEOUT);
  }

  @AfterAll
  void stopProxy() {
    AUDIT_LOGGER.detachAppender(auditLog);
    if (proxy != null) {
      proxy.close();
    }
  }

  @Test
  void shouldReportViolatedRuleAndAcceptLaterValidRecord() throws Exception {
    var topic = createTopic();
    try (var producer = clients.producer(Map.of());
        var consumer = clients.consumer(topic, Map.of())) {
      assertThat(producer.send(record(topic, null, "v")))
          .failsWithin(JavaClients.TIMEOUT)
          .withThrowableThat()
          .withCauseInstanceOf(InvalidRecordException.class)
          .withMessageContaining("Record has no key");
      assertThat(producer.send(new ProducerRecord<>(topic, "k", "v")))
          .failsWithin(JavaClients.TIMEOUT)
          .withThrowableThat()
          .withMessageContaining("Record lacks the required header 'trace'");
      assertThat(producer.send(record(topic, "k", "v".repeat(300))))
          .failsWithin(JavaClients.TIMEOUT)
          .withThrowableThat()
          .withMessageContaining("exceeds maxRecordSize of 200 bytes");
      assertThat(producer.send(record(topic, "k", "sound"))).succeedsWithin(JavaClients.TIMEOUT);
      consumer.subscribe(List.of(topic));
      assertThat(consume(consumer, 1)).containsExactly("sound");
    }
  }

  @Test
  void shouldCountEveryRejectionAndLogTheFirst(LocalCluster kafka) throws Exception {
    var topic = createTopic();
    var name = CLUSTER + "-counted";
    var rules = filter("rules", new ProduceValidationFilterFactory(), Map.of("keyRequired", true));
    var config = withFilters(EmbeddedProxy.virtualClusterConfig(name, kafka), List.of(rules));
    var logger = (Logger) LoggerFactory.getLogger("dev.sluice.proxy.filter.builtin.produce");
    var warnings = new RecordingAppender();
    warnings.start();
    logger.addAppender(warnings);
    try (var counted = EmbeddedProxy.start(List.of(config), VirtualClusterFailurePolicy.DEFAULT)) {
      counted.awaitServing();
      try (var producer = new JavaClients(counted.bootstrapServers(name)).producer(Map.of())) {
        assertThat(producer.send(record(topic, "k", "a"))).succeedsWithin(JavaClients.TIMEOUT);
        assertThat(producer.send(record(topic, null, "b"))).failsWithin(JavaClients.TIMEOUT);
        assertThat(producer.send(record(topic, null, "c"))).failsWithin(JavaClients.TIMEOUT);
      }
      assertThat(warnings.messagesContaining(name)).first().asString().contains("has no key");
      assertThat(counted.registry().get("sluice.filter.rejected.requests").counter().count())
          .isEqualTo(2);
    } finally {
      logger.detachAppender(warnings);
    }
  }

  @Test
  void shouldAuditResetOfOffsetsButNotCommitOfMember() throws Exception {
    var topic = createTopic();
    var group = "group-" + UUID.randomUUID();
    try (var producer = clients.producer(Map.of());
        var consumer = clients.consumer(group, Map.of())) {
      assertThat(producer.send(record(topic, "k", "v"))).succeedsWithin(JavaClients.TIMEOUT);
      consumer.subscribe(List.of(topic));
      consume(consumer, 1);
      consumer.commitSync();
    }
    assertThat(auditLog.messagesContaining("resources=[" + group)).isEmpty();

    try (var admin = clients.admin()) {
      var offsets = Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(0));
      JavaClients.getResult(admin.alterConsumerGroupOffsets(group, offsets).all());
    }

    assertThat(auditLog.messagesContaining("resources=[" + group))
        .singleElement()
        .asString()
        .contains("api=OffsetCommit", topic);
  }

  @Test
  void shouldWarnOnceAboutDroppedAcksZeroRecords() throws Exception {
    var topic = createTopic();
    var logger = (Logger) LoggerFactory.getLogger("dev.sluice.proxy.filter.builtin.produce");
    var warnings = new RecordingAppender();
    warnings.start();
    logger.addAppender(warnings);
    try (var acksAll = clients.producer(Map.of());
        var acksZero = clients.producer(Map.of("acks", "0", "enable.idempotence", "false"));
        var consumer = clients.consumer(topic, Map.of())) {
      assertThat(acksAll.send(record(topic, null, "rejected"))).failsWithin(JavaClients.TIMEOUT);
      assertThat(warnings.messagesContaining("acks=0")).isEmpty();

      // Waiting for each record puts it in its own request.
      for (var record :
          List.of(
              record(topic, null, "a"), record(topic, null, "b"), record(topic, "k", "valid"))) {
        assertThat(acksZero.send(record)).succeedsWithin(JavaClients.TIMEOUT);
      }

      consumer.subscribe(List.of(topic));
      assertThat(consume(consumer, 1)).containsExactly("valid");
      assertThat(warnings.messagesContaining("acks=0"))
          .singleElement()
          .asString()
          .contains("acks=0", "virtualCluster=" + CLUSTER, "partition=0", "Record has no key");
    } finally {
      logger.detachAppender(warnings);
    }
  }

  @Test
  void shouldValidateAndAuditKcatRecords() throws Exception {
    assumeTrue(Subprocess.findOnPath("kcat").isPresent(), "kcat is not installed");
    var topic = createTopic();
    var rejected = kcat("k:broken\n", "-P", "-t", topic, "-K:");
    assertThat(rejected.output()).contains("Delivery failed");
    var accepted = kcat("k:sound\n", "-P", "-t", topic, "-K:", "-H", "trace=1");
    assertThat(accepted.exitStatus()).as(accepted.output()).isZero();
    var consumed = kcat("", "-C", "-t", topic, "-e", "-q");
    assertThat(consumed.output().lines()).containsExactly("sound");
    assertThat(auditLog.messages)
        .anyMatch(line -> line.contains("clientId=rdkafka") && line.contains("api=Produce"));
  }

  @Test
  void shouldLogClientIdAndOutcome() throws Exception {
    var topic = createTopic();
    try (var admin = clients.admin()) {
      assertThat(
              admin
                  .createTopics(List.of(new NewTopic(topic, 1, (short) 1)))
                  .all()
                  .toCompletionStage()
                  .toCompletableFuture())
          .failsWithin(JavaClients.TIMEOUT);
      getResult(admin.deleteTopics(List.of(topic)).all());
    }
    await()
        .atMost(JavaClients.TIMEOUT)
        .untilAsserted(
            () ->
                assertThat(auditLog.messagesContaining(topic))
                    .anyMatch(line -> line.contains("[" + topic + "=TOPIC_ALREADY_EXISTS]"))
                    .filteredOn(line -> line.startsWith("Request "))
                    .hasSize(3)
                    .allMatch(line -> line.startsWith("Request virtualCluster=" + CLUSTER))
                    .allMatch(line -> line.contains("principal=ANONYMOUS"))
                    .allMatch(line -> line.contains("clientId=adminclient-")));
    assertThat(auditLog.messages)
        .anyMatch(line -> line.contains("api=CreateTopics outcomes={TOPIC_ALREADY_EXISTS=1}"))
        .anyMatch(line -> line.contains("api=DeleteTopics outcomes={NONE=1}"));
  }

  private String createTopic() throws Exception {
    var topic = "ruled-" + UUID.randomUUID();
    try (var admin = clients.admin()) {
      getResult(admin.createTopics(List.of(new NewTopic(topic, 1, (short) 3))).all());
      JavaClients.awaitTopicOnAllBrokers(admin, topic);
    }
    return topic;
  }

  private static ProducerRecord<String, String> record(
      String topic, @Nullable String key, String value) {
    var trace = new RecordHeader("trace", "1".getBytes(StandardCharsets.UTF_8));
    return new ProducerRecord<>(topic, null, key, value, List.of(trace));
  }

  private Subprocess kcat(String input, String... arguments) throws InterruptedException {
    var command =
        new ArrayList<>(List.of("kcat", "-m", "60", "-b", proxy.bootstrapServers(CLUSTER)));
    command.addAll(List.of(arguments));
    return Subprocess.run(command, input);
  }
}
