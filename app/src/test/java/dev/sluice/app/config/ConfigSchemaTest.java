package dev.sluice.app.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.proxy.config.ConfigKey;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ConfigSchemaTest {

  /**
   * Counts every entry of every {@code properties} keyword, including keys that only enclose
   * others. A definition counts once, however many places refer to it. The keys in {@code
   * kroxylicious.json} and the settings of filters are not in the schema.
   */
  @Test
  void shouldHaveAtMost112ProxyKeys() throws IOException {
    var schema = new ObjectMapper().readTree(ConfigSchema.loadProxy().json());

    assertThat(keys(schema).toList())
        .contains("virtualClusters", "clientAuth")
        .hasSizeLessThanOrEqualTo(112);
  }

  record Misspelled(String bindAdress) {}

  record Parent(@ConfigKey("management") Optional<Misspelled> section) {}

  @Test
  void shouldNotDropValidSectionWhoseRecordDiffersFromSchema() {
    var document =
        YamlDocument.parseWithoutEnvironment(
            """
            management: {}
            virtualClusters:
              - name: orders
                targetCluster: { bootstrapServers: "kafka:9092" }
                gateways: [ { name: a, portIdentifiesNode: { bootstrapAddress: "localhost:9192" } } ]
            """);
    var root = ConfigSchema.loadProxy().validate(document, Path.of(""), _ -> false);

    assertThatIllegalStateException().isThrownBy(() -> root.bind(Parent.class));
  }

  private static Stream<String> keys(JsonNode node) {
    var own = node.path("properties").propertyStream().map(Map.Entry::getKey);
    return Stream.concat(own, node.valueStream().flatMap(ConfigSchemaTest::keys));
  }
}
