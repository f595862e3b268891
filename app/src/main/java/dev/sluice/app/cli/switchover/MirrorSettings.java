package dev.sluice.app.cli.switchover;

import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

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

  private MirrorSettings() {}

  /** Returns the connector's configuration, except for its topics. */
  static SortedMap<String, String> of(SwitchoverFile file) throws IOException {
    var settings = new TreeMap<>(flow());
    var target = clientOf(file.target());
    add(settings, "source.cluster.", clientOf(file.source()));
    add(settings, "source.consumer.", CONSUMER);
    add(settings, "target.cluster.", target);
    add(settings, "producer.override.", target);
    add(settings, "producer.override.", PRODUCER);
    return settings;
  }

  /**
   * Syncing the topics' settings would copy the fence, and heartbeats include other tenants'
   * topics. Refreshing the topics would create a deleted copy again, without its start. A task
   * stops only between two polls.
   */
  private static Map<String, String> flow() {
    return Map.ofEntries(
        Map.entry("connector.class", "org.apache.kafka.connect.mirror.MirrorSourceConnector"),
        Map.entry("source.cluster.alias", "source"),
        Map.entry("target.cluster.alias", "target"),
        Map.entry("key.converter", BYTES),
        Map.entry("value.converter", BYTES),
        Map.entry("header.converter", BYTES),
        Map.entry("topics.exclude", "__.*"),
        Map.entry(
            "replication.policy.class",
            "org.apache.kafka.connect.mirror.IdentityReplicationPolicy"),
        Map.entry("replication.factor", "-1"),
        Map.entry("consumer.poll.timeout.ms", "50"),
        Map.entry("refresh.topics.enabled", "false"),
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
                var path = cluster.propertiesFile().orElseThrow().toAbsolutePath().normalize();
                client.put(
                    key, PUBLIC_KEYS.contains(key) ? value : "${file:" + path + ":" + key + "}");
              }
            });
    return client;
  }

  private static void add(Map<String, String> settings, String prefix, Map<String, String> values) {
    values.forEach((key, value) -> settings.put(prefix + key, value));
  }
}
