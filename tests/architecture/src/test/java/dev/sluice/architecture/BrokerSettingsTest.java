package dev.sluice.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.apache.kafka.server.config.AbstractKafkaConfig;
import org.junit.jupiter.api.Test;

/**
 * Makes someone decide, for each setting that a Kafka release adds, whether clients can notice it.
 */
class BrokerSettingsTest {

  private static final Path COMPARED =
      Path.of(
          "../../switchover/command/src/main/resources/dev/sluice/switchover/command/check/broker-settings.tsv");
  private static final Path UNCOMPARED =
      Path.of("src/test/resources/dev/sluice/architecture/uncompared-broker-settings.txt");

  @Test
  void shouldJudgeEveryBrokerSettingOnce() throws IOException {
    var judged =
        Stream.concat(
                Files.readAllLines(COMPARED).stream(), Files.readAllLines(UNCOMPARED).stream())
            .filter(line -> !line.startsWith("#"))
            .map(line -> line.split("\t", -1)[0]);

    assertThat(judged)
        .containsExactlyInAnyOrderElementsOf(
            AbstractKafkaConfig.CONFIG_DEF.configKeys().values().stream()
                .filter(key -> !key.internalConfig)
                .map(key -> key.name)
                .toList());
  }
}
