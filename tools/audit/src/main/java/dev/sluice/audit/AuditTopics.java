// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit;

import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.AuditRunId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.RetriableException;

/** Manages the topics and groups of one audit through a dedicated Admin client. */
final class AuditTopics implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** Short, so that an unreachable address is reported quickly. */
  private static final Duration FIRST_REQUEST_TIMEOUT = Duration.ofSeconds(10);

  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  private static final Duration RETRY_BACKOFF = Duration.ofMillis(50);

  private static final int MAX_REPLICATION_FACTOR = 3;

  private static final String ACL_REMEDY =
      "Allow the user all operations on topics, groups and transactional IDs whose names start with \"%s\"."
          .formatted(AuditRunId.PREFIX);

  private final Admin admin;
  private final String bootstrapServers;

  AuditTopics(AuditConfig config, AuditRunId runId) {
    bootstrapServers = config.directBootstrapServers();
    var configs = new HashMap<String, Object>(config.directClientConfigs());
    configs.put(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, bootstrapServers);
    configs.put(CommonClientConfigs.CLIENT_ID_CONFIG, runId.clientId("witness-topics"));
    try {
      admin = Admin.create(configs);
    } catch (KafkaException e) {
      Throwable root = e;
      while (root.getCause() != null) {
        root = root.getCause();
      }
      throw new IllegalStateException(
          "Cannot create a client for %s: %s".formatted(bootstrapServers, root), e);
    }
  }

  /** Creates topics with up to three replicas, so that a roll behaves as it would in production. */
  void create(Collection<String> topics, int partitions) throws InterruptedException {
    int brokers = await(admin.describeCluster().nodes(), FIRST_REQUEST_TIMEOUT).size();
    short replicas = (short) Math.clamp(brokers, 1, MAX_REPLICATION_FACTOR);
    var topicConfig = Map.of("min.insync.replicas", Integer.toString(Math.max(1, replicas - 1)));
    await(
        admin
            .createTopics(
                topics.stream()
                    .map(topic -> new NewTopic(topic, partitions, replicas).configs(topicConfig))
                    .toList())
            .all());
    awaitLeaders(topics, partitions);
  }

  /**
   * Waits until every partition leader responds to ListOffsets. Topic creation completes before the
   * leaders are ready, and the resulting retries would make non-idempotent producers reorder
   * records.
   */
  private void awaitLeaders(Collection<String> topics, int partitions) throws InterruptedException {
    Map<TopicPartition, OffsetSpec> offsetSpecs = new HashMap<>();
    for (String topic : topics) {
      for (int partition = 0; partition < partitions; partition++) {
        offsetSpecs.put(new TopicPartition(topic, partition), OffsetSpec.latest());
      }
    }
    Instant deadline = Instant.now().plus(TIMEOUT);
    while (true) {
      try {
        await(admin.listOffsets(offsetSpecs).all());
        return;
      } catch (IllegalStateException e) {
        if (Instant.now().isAfter(deadline)) {
          throw new IllegalStateException(
              "Some partition leaders are unreachable. Check that %s advertises every broker."
                  .formatted(bootstrapServers),
              e);
        }
        if (!isRetriable(e)) {
          throw e;
        }
        Thread.sleep(RETRY_BACKOFF);
      }
    }
  }

  private static boolean isRetriable(IllegalStateException failure) {
    return failure.getCause() instanceof ExecutionException cause
        && cause.getCause() instanceof RetriableException;
  }

  /** A share group's start offset is a group configuration, not a client property. */
  void configureEarliestOffsetReset(String shareGroup) throws InterruptedException {
    var earliest =
        new AlterConfigOp(
            new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
    await(
        admin
            .incrementalAlterConfigs(
                Map.of(
                    new ConfigResource(ConfigResource.Type.GROUP, shareGroup), List.of(earliest)))
            .all());
  }

  /** Deletes the topics and returns an error message on failure. */
  Optional<String> delete(Collection<String> topics) throws InterruptedException {
    try {
      await(admin.deleteTopics(topics).all());
      return Optional.empty();
    } catch (IllegalStateException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Deletes the groups as far as possible. Failures are ignored, because a client may have stopped
   * before it created its group.
   */
  void deleteGroups(Collection<String> groups) throws InterruptedException {
    // Kafka deletes only an empty group, and some clients, such as Kafka Streams, do not leave
    // theirs.
    var removals = new ArrayList<KafkaFuture<?>>();
    for (String group : groups) {
      var allMembers = new RemoveMembersFromConsumerGroupOptions();
      removals.add(admin.removeMembersFromConsumerGroup(group, allMembers).all());
    }
    awaitIgnoringFailures(removals);
    awaitIgnoringFailures(admin.deleteConsumerGroups(groups).deletedGroups().values());
  }

  private static void awaitIgnoringFailures(Collection<? extends KafkaFuture<?>> futures)
      throws InterruptedException {
    long deadlineNanos = System.nanoTime() + FIRST_REQUEST_TIMEOUT.toNanos();
    for (var future : futures) {
      try {
        future.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
      } catch (ExecutionException | TimeoutException _) {
        // The other groups can still be deleted.
      }
    }
  }

  private <T> T await(KafkaFuture<T> future) throws InterruptedException {
    return await(future, TIMEOUT);
  }

  private <T> T await(KafkaFuture<T> future, Duration timeout) throws InterruptedException {
    try {
      return future.get(timeout.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      String message = "Admin request to %s failed: %s".formatted(bootstrapServers, e.getCause());
      if (e.getCause() instanceof AuthorizationException) {
        message += " " + ACL_REMEDY;
      }
      throw new IllegalStateException(message, e);
    } catch (TimeoutException e) {
      throw new IllegalStateException(
          "No response from %s within %ds. Check the bootstrap address, and the TLS and SASL settings."
              .formatted(bootstrapServers, timeout.toSeconds()),
          e);
    }
  }

  @Override
  public void close() {
    admin.close(CLOSE_TIMEOUT);
  }
}
