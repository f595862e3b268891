// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.abuse;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.localcluster.LocalCluster;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** A topic with enough data for a large Fetch response. Closing deletes the topic. */
final class LargeTopic implements AutoCloseable {

  static final String PREFIX = "large-";

  /** The size of the topic and of a single fetch. */
  private static final int SIZE_BYTES = 32 << 20;

  private static final int RECORD_BYTES = 1_000_000;

  /** The last Fetch version that identifies topics by name. */
  private static final short FETCH_VERSION = 12;

  private static final int CHUNK_BYTES = 64 * 1024;

  private static final int MAX_CHUNKS = 100;
  private static final long READ_INTERVAL_NANOS = 20_000_000;

  private final LocalCluster kafka;
  private final String name = PREFIX + UUID.randomUUID();
  private final int leaderId;

  LargeTopic(LocalCluster kafka) throws Exception {
    this.kafka = kafka;
    var clients = new JavaClients(kafka.bootstrapServers());
    try (var admin = clients.admin()) {
      getResult(admin.createTopics(List.of(new NewTopic(name, 1, (short) 1))).all());
      leaderId =
          await("the topic metadata is available")
              .atMost(JavaClients.TIMEOUT)
              .ignoreExceptionsInstanceOf(ExecutionException.class)
              .until(() -> leaderId(admin, name), id -> id > 0);
    }
    try (var producer =
        new KafkaProducer<>(
            clients.config(Map.of()), new ByteArraySerializer(), new ByteArraySerializer())) {
      var futures = new ArrayList<Future<?>>();
      for (int i = 0; i <= SIZE_BYTES / RECORD_BYTES; i++) {
        futures.add(producer.send(new ProducerRecord<>(name, new byte[RECORD_BYTES])));
      }
      for (var future : futures) {
        future.get(JavaClients.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      }
    }
  }

  private static int leaderId(Admin admin, String name) throws Exception {
    var descriptions = getResult(admin.describeTopics(List.of(name)).allTopicNames());
    var partition = Objects.requireNonNull(descriptions.get(name)).partitions().getFirst();
    return partition.leader() == null ? -1 : partition.leader().id();
  }

  String name() {
    return name;
  }

  int leaderId() {
    return leaderId;
  }

  /** Fetches the whole topic and slowly reads only a part of the response. */
  static void readSlowly(AbusiveClient client, AbuseTargets targets) throws IOException {
    var socket = client.connect(targets.largeTopicLeader(), CHUNK_BYTES);
    sendFetch(socket, targets.largeTopic());
    var bytes = new byte[CHUNK_BYTES];
    for (int chunks = 0; chunks < MAX_CHUNKS; chunks++) {
      readChunk(socket, bytes);
      LockSupport.parkNanos(READ_INTERVAL_NANOS);
    }
  }

  /** Requests the whole topic without reading the response. */
  static void sendFetch(Socket socket, String topic) throws IOException {
    RawKafkaClient.write(socket, fetchRequest(topic), FETCH_VERSION);
  }

  private static void readChunk(Socket socket, byte[] bytes) throws IOException {
    int bytesRead = socket.getInputStream().readNBytes(bytes, 0, bytes.length);
    if (bytesRead < bytes.length) {
      throw new IOException("Unexpected end of stream");
    }
  }

  private static FetchRequestData fetchRequest(String topic) {
    return new FetchRequestData()
        .setMaxBytes(SIZE_BYTES)
        .setMinBytes(1)
        .setTopics(
            List.of(
                new FetchTopic()
                    .setTopic(topic)
                    .setPartitions(
                        List.of(new FetchPartition().setPartitionMaxBytes(SIZE_BYTES)))));
  }

  @Override
  public void close() {
    try (var admin = new JavaClients(kafka.bootstrapServers()).admin()) {
      getResult(admin.deleteTopics(List.of(name)).all());
    } catch (InterruptedException | ExecutionException | TimeoutException e) {
      throw new IllegalStateException("Failed to delete topic " + name, e);
    }
  }
}
