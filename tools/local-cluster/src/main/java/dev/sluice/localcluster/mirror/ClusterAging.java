package dev.sluice.localcluster.mirror;

import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.ports.KafkaSockets;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Utils;

/**
 * Makes a new cluster look used, in seconds and without restarts. Between two fresh clusters,
 * offsets and leader epochs agree by accident, which hides most defects of a switchover.
 *
 * <p>Methods block, and use the cluster's plaintext listener.
 */
public final class ClusterAging {

  /** A multiple of every replication factor up to 3, so each partition ends at its first leader. */
  private static final int LEADER_CHANGES = 6;

  private static final Duration PRODUCER_ID_TIMEOUT = Duration.ofMinutes(5);

  private ClusterAging() {}

  /**
   * Gives each partition a leader epoch of at least 6, and its own log start offset between 1,000
   * and 10,000. The topics must be empty and have two or more replicas.
   */
  public static void ageTopics(LocalCluster kafka, Collection<String> topics)
      throws ExecutionException, InterruptedException {
    try (var admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
      var deletions = new HashMap<TopicPartition, RecordsToDelete>();
      var partitions = changeLeaders(admin, topics, LEADER_CHANGES);
      var config =
          Map.<String, Object>of(
              "bootstrap.servers",
              kafka.bootstrapServers(),
              // A new leader may reject the first batch and accept the second, and then never the
              // first.
              "max.in.flight.requests.per.connection",
              1,
              "linger.ms",
              100,
              "batch.size",
              128 << 10);
      try (var producer =
          new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
        for (var partition : partitions) {
          int records = 1_000 + deletions.size() * 1_237 % 9_000;
          var filler =
              new ProducerRecord<byte[], byte[]>(
                  partition.topic(), partition.partition(), null, null);
          for (int i = 0; i < records; i++) {
            var _ = producer.send(filler);
          }
          deletions.put(partition, RecordsToDelete.beforeOffset(records));
        }
      }
      // Fails if a record is missing.
      admin.deleteRecords(deletions).all().get();
    }
  }

  /**
   * Moves the leadership of every partition to its next replica, the given number of times. Fails
   * unless each partition has two or more replicas that are in sync.
   *
   * @return the partitions
   */
  public static Set<TopicPartition> changeLeaders(Admin admin, Collection<String> topics, int times)
      throws ExecutionException, InterruptedException {
    var replicas = new HashMap<TopicPartition, List<Integer>>();
    for (var topic : admin.describeTopics(topics).allTopicNames().get().values()) {
      for (var partition : topic.partitions()) {
        replicas.put(
            new TopicPartition(topic.name(), partition.partition()),
            new ArrayList<>(partition.replicas().stream().map(Node::id).toList()));
      }
    }
    for (int i = 0; i < times; i++) {
      var reassignments = new HashMap<TopicPartition, Optional<NewPartitionReassignment>>();
      replicas.forEach(
          (partition, ids) -> {
            Collections.rotate(ids, -1);
            reassignments.put(partition, Optional.of(new NewPartitionReassignment(ids)));
          });
      admin.alterPartitionReassignments(reassignments).all().get();
      admin.electLeaders(ElectionType.PREFERRED, replicas.keySet()).all().get();
    }
    return replicas.keySet();
  }

  /** Takes a producer ID from each broker, after using up all that are below the minimum. */
  public static List<Long> takeProducerIds(LocalCluster kafka, long minimum) throws IOException {
    var ids = new ArrayList<Long>();
    for (var address : kafka.bootstrapServers().split(",", -1)) {
      try (var socket = new Socket(Utils.getHost(address), Utils.getPort(address))) {
        socket.setSoTimeout((int) PRODUCER_ID_TIMEOUT.toMillis());
        long deadlineNanos = System.nanoTime() + PRODUCER_ID_TIMEOUT.toNanos();
        long id;
        while ((id = takeProducerId(socket)) < minimum) {
          if (System.nanoTime() > deadlineNanos) {
            throw new IOException(
                "Broker %s did not reach producer ID %d".formatted(address, minimum));
          }
        }
        ids.add(id);
      }
    }
    return ids;
  }

  /** Returns -1 while the broker waits for its next block of IDs. */
  private static long takeProducerId(Socket socket) throws IOException {
    var data = new InitProducerIdRequestData().setTransactionalId(null).setTransactionTimeoutMs(1);
    return ((InitProducerIdResponseData) KafkaSockets.exchange(socket, data, (short) 1, 0))
        .producerId();
  }
}
