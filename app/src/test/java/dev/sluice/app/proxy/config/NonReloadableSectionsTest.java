// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NonReloadableSectionsTest {

  private static final String CLUSTERS =
      """
      virtualClusters:
        - name: orders
          targetCluster: { bootstrapServers: "kafka-0:9092" }
          gateways: [ { name: local, portIdentifiesNode: { bootstrapAddress: "localhost:9192" } } ]
      """;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "management.port | management: { port: 9191 }",
        "management.bindAddress | management: { bindAddress: '::1' }",
        "management.tls | management: { tls: { key: { storeFile: a.p12 } } }",
        "management.readiness | management: { readiness: any }",
        "management.readinessRequiresUpstream | management: { readinessRequiresUpstream: true }",
        "management.endpoints.prometheus | management: { endpoints: {} }",
        "shutdown.delay | shutdown: { delay: 5s }",
        "shutdown.closePortsFirst | shutdown: { closePortsFirst: true }",
        "network.proxy.workerThreadCount | network: { proxy: { workerThreadCount: 7 } }",
        "network.proxy.shutdownTimeout | network: { proxy: { shutdownTimeout: 7s } }",
        "network.proxy.authenticatedIdleTimeout | network: { proxy: { authenticatedIdleTimeout: 7s } }",
        "network.proxy.unauthenticatedIdleTimeout |"
            + " network: { proxy: { unauthenticatedIdleTimeout: 7s } }",
        "network.proxy.partialFrameTimeout | network: { proxy: { partialFrameTimeout: 7s } }",
        "network.proxy.tlsHandshakeTimeout | network: { proxy: { tlsHandshakeTimeout: 7s } }",
        "network.proxy.connectTimeout | network: { proxy: { connectTimeout: 7s } }",
        "proxy.onVirtualClusterFailure.serve |"
            + " proxy: { onVirtualClusterFailure: { serve: remaining } }",
        "proxy.onVirtualClusterFailure.retry |"
            + " proxy: { onVirtualClusterFailure: { retry: { maxRetries: 1 } } }",
        "proxy.onVirtualClusterFailure.escalate |"
            + " proxy: { onVirtualClusterFailure: { escalate: { url: 'http://a' } } }",
      })
  void shouldReportChangedNonReloadableSetting(String path, String yaml) {
    assertThat(NonReloadableSections.changedPaths(load(CLUSTERS), load(yaml + "\n" + CLUSTERS)))
        .isEqualTo(List.of(path));
  }

  @Test
  void shouldAllowChangesToClustersAndReloadSettings() {
    var other = "reload: { watch: false }\n" + CLUSTERS.replace("orders", "payments");

    assertThat(NonReloadableSections.changedPaths(load(CLUSTERS), load(other))).isEmpty();
  }

  private static ProxyServerConfig load(String yaml) {
    var loader = new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty());
    return ((Accepted) loader.load(yaml, Path.of("."))).config();
  }
}
