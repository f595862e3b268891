// SPDX-License-Identifier: Apache-2.0
package dev.sluice.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.config.DynamicConfigSupport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.server.config.AbstractKafkaConfig;
import org.apache.kafka.server.config.ServerTopicConfigSynonyms;
import org.junit.jupiter.api.Test;

/**
 * Verifies the planner's configuration key catalog against Kafka's definitions. Run with {@code
 * -Dgenerate=true} to regenerate it.
 */
class KafkaConfigCatalogTest {

  private static final Path CATALOG_FILE =
      Path.of(
          "../../roller/planner/src/main/resources/dev/sluice/roller/planner/config/kafka-4.4.0.tsv");

  @Test
  void shouldMatchKafkaConfigDefinitions() throws IOException {
    List<String> expected = expectedLines();
    if (Boolean.getBoolean("generate")) {
      Files.createDirectories(CATALOG_FILE.getParent());
      Files.write(CATALOG_FILE, expected);
    }
    assertThat(Files.readAllLines(CATALOG_FILE)).isEqualTo(expected);
  }

  @Test
  void shouldKnowEveryLogDefault() {
    assertThat(DynamicConfigSupport.LOG_DEFAULTS)
        .containsExactlyInAnyOrderElementsOf(
            ServerTopicConfigSynonyms.TOPIC_CONFIG_SYNONYMS.values());
  }

  static List<String> expectedLines() {
    List<String> lines = new ArrayList<>();
    lines.add("# Kafka 4.4.0: key, type, default. Written by a test.");
    AbstractKafkaConfig.CONFIG_DEF.configKeys().values().stream()
        .sorted((left, right) -> left.name.compareTo(right.name))
        .map(KafkaConfigCatalogTest::formatLine)
        .forEach(lines::add);
    return lines;
  }

  private static String formatLine(ConfigDef.ConfigKey key) {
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
    return String.join(
        "\t", key.name, valueType, value == null || valueType.equals("SECRET") ? "-" : value);
  }
}
