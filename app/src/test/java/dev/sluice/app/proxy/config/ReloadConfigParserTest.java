package dev.sluice.app.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.lifecycle.VirtualClusterState.Fallback;
import dev.sluice.lifecycle.reload.ReloadMode;
import dev.sluice.lifecycle.reload.ReloadPolicy;
import dev.sluice.lifecycle.reload.ReloadStrategy;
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
    assertThat(parse("{}"))
        .isEqualTo(
            new ReloadConfig(
                true,
                new ReloadPolicy(
                    ReloadMode.BEST_EFFORT, ReloadStrategy.LEAST_DISRUPTIVE, Fallback.ROLL_BACK)));
  }

  @Test
  void shouldParseAllKeys() {
    assertThat(parse("{ watch: false, mode: atomic, strategy: drain, onFailure: keep-new }"))
        .isEqualTo(
            new ReloadConfig(
                false,
                new ReloadPolicy(ReloadMode.ATOMIC, ReloadStrategy.DRAIN, Fallback.KEEP_NEW)));
  }

  @Test
  void shouldReportPositionOfUnknownMode() {
    assertThat(load("{ mode: all }").issues())
        .extracting(issue -> issue.format("f"))
        .containsExactly("f:1:17: reload.mode: must be best-effort or atomic, but is 'all'");
  }

  private static ReloadConfig parse(String yaml) {
    return ((Accepted) load(yaml)).config().reload();
  }

  private static Result load(String yaml) {
    var loader = new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty());
    return loader.load("reload: " + yaml + CLUSTERS, Path.of("."));
  }
}
