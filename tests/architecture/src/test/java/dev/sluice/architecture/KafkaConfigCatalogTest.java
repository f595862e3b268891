// SPDX-License-Identifier: Apache-2.0
package dev.sluice.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.server.config.AbstractKafkaConfig;
import org.apache.kafka.server.config.DynamicBrokerConfig;
import org.junit.jupiter.api.Test;

/**
 * Verifies the planner's configuration key catalog against Kafka's definitions. Run with {@code
 * -Dgenerate=true} to regenerate it.
 */
class KafkaConfigCatalogTest {

  private static final Path CATALOG_FILE =
      Path.of(
          "../../roller/planner/src/main/resources/dev/sluice/roller/planner/config/kafka-4.4.0.tsv");

  /** Maintained by hand, because Kafka does not declare which keys a controller reads. */
  private static final List<String> CONTROLLER_PREFIXES =
      List.of(
          "advertised.listeners",
          "allow.everyone.if.no.acl.found",
          "alter.config.policy.",
          "authorizer.",
          "auto.leader.rebalance.enable",
          "background.threads",
          "broker.heartbeat.",
          "broker.session.timeout.ms",
          "config.providers",
          "connection",
          "controlled.",
          "controller.",
          "controller",
          "create.topic.policy.",
          "default.replication.factor",
          "delete.topic.enable",
          "early.start.listeners",
          "inter.broker.listener.name",
          "leader.imbalance.",
          "listener",
          "log.dir",
          "max.connection",
          "max.connections",
          "metadata.",
          "metric",
          "metrics",
          "min.insync.replicas",
          "node.id",
          "num.io.threads",
          "num.network.threads",
          "num.partitions",
          "principal.",
          "process.roles",
          "queued.max.",
          "quota.",
          "request.timeout.ms",
          "sasl.",
          "security.",
          "socket.",
          "ssl.",
          "super.users",
          "unclean.leader.election.",
          "unstable.");

  private static final List<String> CONTROLLER_ONLY_PREFIXES =
      List.of("controller.quorum.", "leader.imbalance.", "auto.leader.rebalance.enable");

  @Test
  void shouldMatchKafkaConfigDefinitions() throws IOException {
    List<String> expected = expectedLines();
    if (Boolean.getBoolean("generate")) {
      Files.createDirectories(CATALOG_FILE.getParent());
      Files.write(CATALOG_FILE, expected);
    }
    assertThat(Files.readAllLines(CATALOG_FILE)).isEqualTo(expected);
  }

  static List<String> expectedLines() {
    List<String> lines = new ArrayList<>();
    lines.add("# Kafka 4.4.0: key, scope, form, default, roles. Written by a test.");
    Map<String, String> modes = new TreeMap<>(DynamicBrokerConfig.dynamicConfigUpdateModes());
    AbstractKafkaConfig.CONFIG_DEF.configKeys().values().stream()
        .sorted((left, right) -> left.name.compareTo(right.name))
        .map(key -> formatLine(key, modes.getOrDefault(key.name, "read-only")))
        .forEach(lines::add);
    return lines;
  }

  private static String formatLine(ConfigDef.ConfigKey key, String mode) {
    String scope =
        switch (mode) {
          case "per-broker" -> "PER_BROKER";
          case "cluster-wide" -> "CLUSTER_WIDE";
          default -> "READ_ONLY";
        };
    String valueType =
        switch (key.type()) {
          case BOOLEAN -> "BOOLEAN";
          case INT, SHORT, LONG, DOUBLE -> key.type().name();
          case LIST -> "LIST";
          case PASSWORD -> "SECRET";
          case STRING, CLASS -> "TEXT";
        };
    String value =
        key.hasDefault() ? ConfigDef.convertToString(key.defaultValue, key.type()) : null;
    boolean controllers = startsWithAny(key.name, CONTROLLER_PREFIXES);
    boolean brokers = !startsWithAny(key.name, CONTROLLER_ONLY_PREFIXES);
    return String.join(
        "\t",
        key.name,
        scope,
        valueType,
        value == null || valueType.equals("SECRET") ? "-" : value,
        (brokers ? "b" : "") + (controllers ? "c" : ""));
  }

  private static boolean startsWithAny(String key, List<String> prefixes) {
    return prefixes.stream().anyMatch(key::startsWith);
  }
}
