package dev.sluice.bench.roll;

import dev.sluice.bench.report.MachineInfo;
import dev.sluice.localcluster.CommandPlatformConfig;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Rolls six real brokers in three racks twice: in parallel batches, then one at a time. */
final class RackRollBenchmark {
  private static final int BROKERS = 6;
  private static final int RACKS = 3;
  static final String TOPIC = "orders";
  private static final int PARTITIONS = 60;
  private static final int RECORD_BYTES = 100_000;

  /** The parallel roll has four batches instead of six. */
  private static final double MAX_TIME_RATIO = 0.75;

  private RackRollBenchmark() {}

  private record Roll(
      List<Set<Integer>> batches, double seconds, boolean asPlanned, boolean keptMinIsr) {}

  /** Takes the path of {@code bin/sluice}, and exits with status 1 if a target is missed. */
  static void main(String[] args) throws Exception {
    var cli = new RollCli(Path.of(args[0]), "");
    var config = LocalClusterConfig.isolated(1, BROKERS);
    var racks = new TreeMap<String, Set<Integer>>();
    for (int id = 1; id <= BROKERS; id++) {
      String rack = "rack-" + id % RACKS;
      config = config.withNodeProperty(id, "broker.rack", rack);
      racks.computeIfAbsent(rack, _ -> new TreeSet<>()).add(id);
    }
    System.out.println("Load average before the cluster starts: " + MachineInfo.loadAverages());
    Roll parallel;
    Roll serial;
    try (var cluster = LocalCluster.start(config)) {
      createTopic(cluster);
      // The limit permits any batch, so the planner has to find the racks. This roll goes first so
      // that cold caches count against the target.
      parallel = roll(cli, cluster, BROKERS);
      serial = roll(cli, cluster, 1);
    }
    double ratio = parallel.seconds() / serial.seconds();
    var targets = new TargetReport();
    targets.add(
        "one broker, and then one batch per rack",
        isRolledByRack(parallel.batches(), racks.values()));
    targets.add("both rolls executed their plan", parallel.asPlanned() && serial.asPlanned());
    targets.add(
        "the roller saw no partition below min ISR", parallel.keptMinIsr() && serial.keptMinIsr());
    targets.add(
        "time ratio %.3f, limit %s".formatted(ratio, MAX_TIME_RATIO), ratio <= MAX_TIME_RATIO);
    System.exit(targets.exitStatus());
  }

  /** Returns whether one broker goes first, and then the other brokers of each rack together. */
  static boolean isRolledByRack(List<Set<Integer>> batches, Collection<Set<Integer>> racks) {
    if (batches.size() != 1 + racks.size() || batches.getFirst().size() != 1) {
      return false;
    }
    return racks.stream()
        .map(
            rack ->
                rack.stream()
                    .filter(id -> !batches.getFirst().contains(id))
                    .collect(Collectors.toSet()))
        .allMatch(batches::contains);
  }

  /**
   * Leaves the replica placement to Kafka, and writes to each partition to wait for its replicas.
   */
  static void createTopic(LocalCluster cluster) throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", cluster.bootstrapServers());
    try (var admin = Admin.create(config);
        var producer =
            new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
      var topic =
          new NewTopic(TOPIC, PARTITIONS, (short) RACKS)
              .configs(Map.of("min.insync.replicas", "2"));
      admin.createTopics(List.of(topic)).all().get();
      for (int partition = 0; partition < PARTITIONS; partition++) {
        producer
            .send(new ProducerRecord<>(TOPIC, partition, new byte[0], new byte[RECORD_BYTES]))
            .get();
      }
    }
  }

  static Path writeConfig(LocalCluster cluster) throws IOException {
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

  private static Roll roll(RollCli cli, LocalCluster cluster, int maxParallel)
      throws IOException, InterruptedException {
    Path file = writeConfig(cluster);
    String brokerIds =
        IntStream.rangeClosed(1, BROKERS)
            .mapToObj(Integer::toString)
            .collect(Collectors.joining(","));
    String[] options = {
      "-c",
      file.toString(),
      "--reason=benchmark",
      "--node=" + brokerIds,
      "--max-parallel=" + maxParallel
    };
    var planned = cli.run("plan", options).plannedBatches();
    String loadBefore = MachineInfo.loadAverages();
    var result = cli.run("run", options);
    var executed = result.executedBatches();
    System.out.printf(
        "--max-parallel %d: %.1f s; planned %s, executed %s; load average %s before and %s after%n",
        maxParallel, result.seconds(), planned, executed, loadBefore, MachineInfo.loadAverages());
    return new Roll(
        executed,
        result.seconds(),
        executed.equals(planned),
        result.output().requiredAt("/report/underMinIsr").isEmpty());
  }
}
