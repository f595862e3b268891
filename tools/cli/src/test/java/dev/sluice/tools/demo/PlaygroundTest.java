// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.PortInUseException.RequiredPort;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("integration")
class PlaygroundTest {

  @Test
  void shouldRequireDocumentedPorts() {
    assertThat(new Playground(9192, 9190).requiredPorts())
        .extracting(RequiredPort::port)
        .containsExactly(9190, 9192, 9193, 9194, 9195, 9292, 9293, 9294, 9295);
  }

  @Test
  void shouldRejectOutOfRangePorts() {
    assertThat(new Playground(9192, 9190).validate()).isEmpty();
    assertThat(new Playground(65_432, 0).validate()).isEmpty();
    assertThat(new Playground(65_433, 0).validate())
        .contains("Invalid --base-port 65433: must be between 1 and 65432.");
    assertThat(new Playground(0, 0).validate()).isPresent();
    assertThat(new Playground(9192, -1).validate()).isPresent();
    assertThat(new Playground(9192, 65_536).validate()).isPresent();
  }

  @Test
  void shouldRejectManagementPortUsedByVirtualCluster() {
    assertThat(new Playground(9190, 9190).validate().orElseThrow())
        .contains("9190 is also used by virtual cluster orders, bootstrap");
    assertThat(new Playground(9192, 9293).validate().orElseThrow())
        .contains("virtual cluster payments, node 1");
  }

  @Test
  void shouldUseSameTargetForBothVirtualClusters() {
    var clusters = new Playground(9192, 0).proxyConfig("127.0.0.1:1,127.0.0.1:2").proxy();

    assertThat(clusters.virtualClusters())
        .extracting(cluster -> cluster.bootstrapServers().toString())
        .containsExactly("[127.0.0.1:1, 127.0.0.1:2]", "[127.0.0.1:1, 127.0.0.1:2]");
  }

  @Test
  void shouldRoundTripConfigThroughYaml() {
    var config = new Playground(9192, 0).proxyConfig("127.0.0.1:1,127.0.0.1:2");

    var result =
        new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty())
            .load(PlaygroundConfigFormatter.toYaml(config), Path.of(""));

    assertThat(result.issues()).isEmpty();
    var loaded = ((Accepted) result).config();
    assertThat(loaded.management()).isEqualTo(config.management());
    assertThat(loaded.proxy()).isEqualTo(config.proxy());
    assertThat(loaded.escalation()).isEqualTo(config.escalation());
    assertThat(loaded.reload()).isEqualTo(config.reload());
  }
}
