// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.roll;

import dev.sluice.localcluster.CommandPlatformConfig;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Rolls three real brokers with a plaintext listener twice: without writes, and then with them. */
final class IdleRollBenchmark {
  private static final int BROKERS = 3;
  private static final String TOPIC = "orders";
  private static final int PARTITIONS = 60;
  private static final int RECORD_BYTES = 100_000;
  private static final double MAX_TIME_RATIO = 1.2;

  private IdleRollBenchmark() {}

  /** Takes the path of {@code bin/sluice}, and exits with status 1 if the target is missed. */
  static void main(String[] args) throws Exception {
    var cli = new RollCli(Path.of(args[0]), "");
    double idleSeconds;
    double busySeconds;
    try (var cluster = LocalCluster.start(LocalClusterConfig.isolated(1, BROKERS))) {
      createTopic(cluster);
      String[] options = {
        "-c", writeConfig(cluster).toString(), "--reason=benchmark", "--node=1,2,3"
      };
      idleSeconds = cli.run("run", options).seconds();
      try (var producer =
              new KafkaProducer<>(
                  Map.<String, Object>of("bootstrap.servers", cluster.bootstrapServers()),
                  new ByteArraySerializer(),
                  new ByteArraySerializer());
          var scheduler = Executors.newSingleThreadScheduledExecutor()) {
        Runnable write =
            () -> {
              for (int partition = 0; partition < BROKERS * 2; partition++) {
                var _ =
                    producer.send(new ProducerRecord<>(TOPIC, partition, new byte[0], new byte[0]));
              }
            };
        var _ = scheduler.scheduleWithFixedDelay(write, 0, 200, TimeUnit.MILLISECONDS);
        busySeconds = cli.run("run", options).seconds();
      }
    }
    double ratio = idleSeconds / busySeconds;
    var targets = new TargetReport();
    targets.add(
        "idle %.1f s, with writes %.1f s: ratio %.2f, limit %s"
            .formatted(idleSeconds, busySeconds, ratio, MAX_TIME_RATIO),
        ratio <= MAX_TIME_RATIO);
    System.exit(targets.exitStatus());
  }

  /**
   * Leaves the replica placement to Kafka, and writes to each partition to wait for its replicas.
   */
  private static void createTopic(LocalCluster cluster) throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", cluster.bootstrapServers());
    try (var admin = Admin.create(config);
        var producer =
            new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
      var topic =
          new NewTopic(TOPIC, PARTITIONS, (short) BROKERS)
              .configs(Map.of("min.insync.replicas", "2"));
      admin.createTopics(List.of(topic)).all().get();
      for (int partition = 0; partition < PARTITIONS; partition++) {
        producer
            .send(new ProducerRecord<>(TOPIC, partition, new byte[0], new byte[RECORD_BYTES]))
            .get();
      }
    }
  }

  private static Path writeConfig(LocalCluster cluster) throws IOException {
    return Files.writeString(
        cluster.dir().resolve("roll.yaml"),
        """
            %s\
            kafka: { bootstrapServers: '%s', bootstrapControllers: '%s' }
            stateDir: roll-state
            """
            .formatted(
                CommandPlatformConfig.yaml(cluster, cluster.dir()),
                cluster.bootstrapServers(),
                cluster.controllerBootstrapServers()));
  }
}
