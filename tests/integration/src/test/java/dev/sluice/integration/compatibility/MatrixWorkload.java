// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.audit.ledger.RecordPayload;
import dev.sluice.integration.fixture.JavaClients;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.Awaitility;

/**
 * The admin client, producer and consumer of one run of the scenario, with their own topic and
 * group. Each step throws if it fails. Results are verified with direct Java clients.
 */
final class MatrixWorkload implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int PARTITIONS = 3;
  private static final int RECORDS_PER_SECOND = 10;
  private static final int RECORD_BYTES = 100;

  private final MatrixCluster cluster;
  private final Cell cell;
  private final String bootstrapServers;
  private final String name;
  private final Path logDirectory;
  private final Map<String, ClientProcess> processes = new LinkedHashMap<>();

  /**
   * Creates a workload without starting a client.
   *
   * @param name the topic, group ID and client ID
   */
  MatrixWorkload(
      MatrixCluster cluster, Cell cell, String bootstrapServers, String name, Path logDirectory) {
    this.cluster = cluster;
    this.cell = cell;
    this.bootstrapServers = bootstrapServers;
    this.name = name;
    this.logDirectory = logDirectory;
  }

  void createTopic() throws Exception {
    await("the admin client to finish", start("admin")::isDone);
    JavaClients.awaitTopicOnAllBrokers(cluster.admin(), name);
  }

  void produce() throws Exception {
    start("producer");
    await("an acknowledgment", () -> !acknowledged().isEmpty());
  }

  void consume() throws Exception {
    start("consumer");
    awaitProgress();
  }

  /** Waits until a record that is sent after this call has been consumed from every partition. */
  void awaitProgress() {
    long next = process("producer").events("sent").count();
    await(
        "new records on every partition",
        () ->
            process("consumer")
                    .events("consumed")
                    .filter(event -> sequence(event.path("value").asText()) >= next)
                    .map(event -> event.path("partition").asInt())
                    .distinct()
                    .count()
                == PARTITIONS);
  }

  void awaitCommit() {
    await(
        "a committed offset for every partition",
        () ->
            committedOffsets().values().stream().filter(offset -> offset > 0).count()
                == PARTITIONS);
  }

  /** Stops the clients and compares what they reported with the topic and the committed offsets. */
  void stopAndVerify() throws Exception {
    process("producer").stop();
    await("the producer to close", process("producer")::isDone);
    try (var reader = cluster.clients().consumer("unused", Map.of("enable.auto.commit", false))) {
      var partitions =
          IntStream.range(0, PARTITIONS).mapToObj(i -> new TopicPartition(name, i)).toList();
      reader.assign(partitions);
      var endOffsets = reader.endOffsets(partitions);
      int size = endOffsets.values().stream().mapToInt(Long::intValue).sum();
      var written =
          JavaClients.consume(reader, size).stream().map(MatrixWorkload::sequence).toList();
      var lost = acknowledged().stream().filter(seq -> !written.contains(seq)).toList();
      assertThat(lost).as("acknowledged records that are not in the topic").isEmpty();
      assertThat(size - Set.copyOf(written).size()).as("records written twice").isZero();

      await("the consumer to read every record", () -> consumed().containsAll(written));
      process("consumer").stop();
      await("the consumer to close", process("consumer")::isDone);
      await("the end offsets to be committed", () -> committedOffsets().equals(endOffsets));
    }
  }

  /** Returns the version that the library reported, or an empty string. */
  String clientVersion() {
    return processes.values().stream()
        .flatMap(process -> process.events("started"))
        .map(event -> event.path("version").asText())
        .findFirst()
        .orElse("");
  }

  /** Returns the last error of the most recently started client that reported one. */
  Optional<String> lastError() {
    for (var process : new ArrayList<>(processes.values()).reversed()) {
      var error = process.lastError();
      if (error.isPresent()) {
        return error;
      }
    }
    return Optional.empty();
  }

  private ClientProcess start(String role) throws IOException {
    var command = new HashMap<String, Object>();
    command.put("command", "start");
    command.put("role", role);
    command.put("bootstrap", bootstrapServers);
    command.put("topic", name);
    command.put("client", name);
    command.put("producer", name);
    command.put("rate", RECORDS_PER_SECOND);
    command.put("size", RECORD_BYTES);
    if (cell.security() != Security.PLAINTEXT) {
      command.put("security", cluster.credentials(cell.security()));
    }
    var process =
        new ClientProcess(
            cell.client().command().orElseThrow(),
            command,
            logDirectory.resolve(name + "-" + role).toString());
    processes.put(role, process);
    return process;
  }

  private ClientProcess process(String role) {
    return Optional.ofNullable(processes.get(role)).orElseThrow();
  }

  private List<Long> acknowledged() {
    return process("producer").events("acked").map(event -> event.path("seq").asLong()).toList();
  }

  private Set<Long> consumed() {
    return process("consumer")
        .events("consumed")
        .map(event -> sequence(event.path("value").asText()))
        .collect(Collectors.toSet());
  }

  private static long sequence(String value) {
    return RecordPayload.parse(value.getBytes(UTF_8))
        .orElseThrow(() -> new AssertionError("Corrupted record: " + value))
        .sequence();
  }

  private Map<TopicPartition, Long> committedOffsets() throws Exception {
    return JavaClients.getResult(
            cluster.admin().listConsumerGroupOffsets(name).partitionsToOffsetAndMetadata())
        .entrySet()
        .stream()
        .collect(Collectors.toMap(Map.Entry::getKey, entry -> entry.getValue().offset()));
  }

  private void await(String description, Callable<Boolean> condition) {
    long startNanos = System.nanoTime();
    Awaitility.await()
        .forever()
        .pollInterval(Duration.ofMillis(200))
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .until(
            () -> {
              processes.forEach(
                  (role, process) -> {
                    if (process.hasCrashed()) {
                      throw new AssertionError("The " + role + " process exited");
                    }
                  });
              if (condition.call()) {
                return true;
              }
              if (System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
                throw new AssertionError("Timed out waiting for " + description);
              }
              return false;
            });
  }

  @Override
  public void close() {
    processes.values().forEach(ClientProcess::close);
  }
}
