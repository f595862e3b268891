package dev.sluice.app.cli.switchover;

import dev.sluice.switchover.Mirror;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.common.config.provider.FileConfigProvider;

/** Writes the configuration with which MirrorMaker 2 keeps every record, once and in order. */
final class MirrorSettings {

  private static final String BYTES = "org.apache.kafka.connect.converters.ByteArrayConverter";
  private static final String PROTOCOL = "security.protocol";

  /** Every other client property may be a secret. */
  private static final Set<String> PUBLIC_KEYS = Set.of(PROTOCOL, "sasl.mechanism");

  /**
   * A worker turns idempotence off by default, and its producer would reject large records. Gzip is
   * the only codec that every consumer can read.
   */
  private static final Map<String, String> PRODUCER =
      Map.of(
          "enable.idempotence",
          "true",
          "acks",
          "all",
          "max.in.flight.requests.per.connection",
          "5",
          "linger.ms",
          "0",
          "compression.type",
          "gzip",
          "max.request.size",
          "100000000",
          "buffer.memory",
          Integer.toString(128 << 20));

  /** By default, the consumer would create a topic again that is deleted on the source. */
  private static final Map<String, String> CONSUMER =
      Map.of("isolation.level", "read_committed", "allow.auto.create.topics", "false");

  private final SortedMap<String, String> settings = new TreeMap<>();

  private MirrorSettings() {}

  /** Returns the configuration of a connector for Kafka Connect. */
  static SortedMap<String, String> forConnector(SwitchoverFile file, String prefix, String id)
      throws IOException {
    var target = clientOf(file.target());
    return new MirrorSettings()
        .add(
            "",
            Map.of(
                "connector.class",
                "org.apache.kafka.connect.mirror.MirrorSourceConnector",
                "source.cluster.alias",
                "source",
                "target.cluster.alias",
                "target",
                "key.converter",
                BYTES,
                "value.converter",
                BYTES,
                "header.converter",
                BYTES))
        .add("", flow(prefix))
        .add("", Map.of(Mirror.ID_KEY, id))
        .add("source.cluster.", clientOf(file.source()))
        .add("source.consumer.", CONSUMER)
        .add("target.cluster.", target)
        .add("producer.override.", target)
        .add("producer.override.", PRODUCER)
        .settings;
  }

  /**
   * Returns the properties for {@code connect-mirror-maker.sh}. It logs that it cannot configure
   * its checkpoint connector, which is as intended.
   */
  static SortedMap<String, String> forDedicatedProcess(SwitchoverFile file, String prefix)
      throws IOException {
    // The alias names the group and the internal topics, which mirrors must not share.
    var source = "source-" + file.virtualCluster();
    var mirror =
        new MirrorSettings()
            .add(
                "",
                Map.of(
                    "clusters",
                    source + ", target",
                    source + "->target.enabled",
                    "true",
                    "config.providers",
                    "file",
                    "config.providers.file.class",
                    FileConfigProvider.class.getName(),
                    "emit.heartbeats.enabled",
                    "false",
                    "emit.checkpoints.enabled",
                    "false",
                    "sync.group.offsets.enabled",
                    "false"))
            .add(source + "->target.", flow(prefix))
            .add(source + ".", clientOf(file.source()))
            .add(source + ".consumer.", CONSUMER)
            .add("target.", clientOf(file.target()))
            .add("target.producer.", PRODUCER)
            // A task that is cut off before it has stored its offsets writes duplicates later.
            .add(
                "target.",
                Map.of(
                    "exactly.once.source.support",
                    "disabled",
                    "offset.flush.interval.ms",
                    "1000",
                    "offset.flush.timeout.ms",
                    "20000",
                    "task.shutdown.graceful.timeout.ms",
                    "30000",
                    "scheduled.rebalance.max.delay.ms",
                    "0"));
    for (var topic :
        List.of(
            "config.storage",
            "offset.storage",
            "status.storage",
            "heartbeats.topic",
            "checkpoints.topic")) {
      mirror.add(topic, Map.of(".replication.factor", "-1"));
    }
    return mirror.settings;
  }

  /**
   * Syncing the topics' settings would copy the fence, and heartbeats include other tenants'
   * topics. A task stops only between two polls.
   */
  private static Map<String, String> flow(String prefix) {
    return Map.ofEntries(
        Map.entry("topics", prefix.replace(".", "[.]") + ".*"),
        Map.entry("topics.exclude", "__.*"),
        Map.entry(
            "replication.policy.class",
            "org.apache.kafka.connect.mirror.IdentityReplicationPolicy"),
        Map.entry("replication.factor", "-1"),
        Map.entry("tasks.max", "2"),
        Map.entry("consumer.poll.timeout.ms", "50"),
        Map.entry("refresh.topics.interval.seconds", "30"),
        Map.entry("sync.topic.configs.enabled", "false"),
        Map.entry("sync.topic.acls.enabled", "false"),
        Map.entry("heartbeats.replication.enabled", "false"),
        Map.entry("emit.offset-syncs.enabled", "false"));
  }

  private static Map<String, String> clientOf(SwitchoverFile.Cluster cluster) throws IOException {
    var client =
        new TreeMap<>(Map.of("bootstrap.servers", cluster.addresses(), PROTOCOL, "PLAINTEXT"));
    cluster
        .readProperties()
        .forEach(
            (key, value) -> {
              if (key.matches("(security|sasl|ssl)\\..*")) {
                var path = cluster.propertiesFile().orElseThrow().normalize();
                client.put(
                    key, PUBLIC_KEYS.contains(key) ? value : "${file:" + path + ":" + key + "}");
              }
            });
    return client;
  }

  private MirrorSettings add(String prefix, Map<String, String> values) {
    values.forEach((key, value) -> settings.put(prefix + key, value));
    return this;
  }
}
