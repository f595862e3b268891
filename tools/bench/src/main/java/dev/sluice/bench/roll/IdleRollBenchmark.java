package dev.sluice.bench.roll;

import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Rolls three real brokers with a plaintext listener twice: without writes, and then with them. */
final class IdleRollBenchmark {
  private static final int BROKERS = 3;
  private static final double MAX_TIME_RATIO = 1.2;

  private IdleRollBenchmark() {}

  /** Takes the path of {@code bin/sluice}, and exits with status 1 if the target is missed. */
  static void main(String[] args) throws Exception {
    var cli = new RollCli(Path.of(args[0]), "");
    double idleSeconds;
    double busySeconds;
    try (var cluster = LocalCluster.start(LocalClusterConfig.isolated(1, BROKERS))) {
      RackRollBenchmark.createTopic(cluster);
      String[] options = {
        "-c",
        RackRollBenchmark.writeConfig(cluster).toString(),
        "--reason=benchmark",
        "--node=1,2,3"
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
                    producer.send(
                        new ProducerRecord<>(
                            RackRollBenchmark.TOPIC, partition, new byte[0], new byte[0]));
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
}
