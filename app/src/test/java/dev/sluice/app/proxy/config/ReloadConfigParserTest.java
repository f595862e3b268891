package dev.sluice.app.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ReloadConfigParserTest {

  private static final String CLUSTERS =
      """

      virtualClusters:
        - name: orders
          targetCluster: { bootstrapServers: "kafka-0:9092" }
          gateways: [ { name: local, portIdentifiesNode: { bootstrapAddress: "localhost:9192" } } ]
      """;

  @Test
  void shouldApplyDocumentedDefaults() {
    assertThat(parse("{}")).isEqualTo(new ReloadConfig(true));
  }

  @Test
  void shouldParseAllKeys() {
    assertThat(parse("{ watch: false }")).isEqualTo(new ReloadConfig(false));
  }

  private static ReloadConfig parse(String yaml) {
    return ((Accepted) load(yaml)).config().reload();
  }

  private static Result load(String yaml) {
    var loader = new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty());
    return loader.load("reload: " + yaml + CLUSTERS, Path.of("."));
  }
}
