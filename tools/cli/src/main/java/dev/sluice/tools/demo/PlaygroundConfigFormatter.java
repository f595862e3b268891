// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.util.stream.Collectors;

/** Formats the proxy configuration of a {@link Playground} as YAML. */
public final class PlaygroundConfigFormatter {

  private PlaygroundConfigFormatter() {}

  /**
   * Formats the playground's settings and each virtual cluster's drain timeout and connection
   * limit. All other settings are omitted.
   */
  public static String toYaml(ProxyServerConfig config) {
    var retry = config.proxy().onFailure().retry().orElseThrow();
    return """
        management: { port: %d }
        reload: { watch: false }
        proxy:
          onVirtualClusterFailure:
            serve: remaining
            retry: { maxRetries: %d, backoff: %ds, maxBackoff: %ds }
        virtualClusters:
        %s"""
        .formatted(
            config.management().port(),
            retry.maxRetries(),
            retry.backoff().toSeconds(),
            retry.maxBackoff().toSeconds(),
            config.proxy().virtualClusters().stream()
                .map(PlaygroundConfigFormatter::toYaml)
                .collect(Collectors.joining()));
  }

  private static String toYaml(VirtualClusterConfig cluster) {
    var gateway = cluster.gateways().getFirst();
    var range = gateway.nodeIdRanges().getFirst();
    return """
          - name: %s
            drainTimeout: %ds
            limits: { maxConnections: %d }
            targetCluster: { bootstrapServers: "%s" }
            gateways:
              - name: %s
                portIdentifiesNode:
                  bootstrapAddress: "%s"
                  bindAddress: %s
                  nodeIdRanges: [ { name: %s, start: %d, end: %d } ]
        """
        .formatted(
            cluster.name(),
            cluster.drainTimeout().toSeconds(),
            cluster.limits().maxConnections(),
            cluster.bootstrapServers().stream()
                .map(Object::toString)
                .collect(Collectors.joining(",")),
            gateway.name(),
            gateway.bootstrapAddress(),
            gateway.bindAddress().orElseThrow(),
            range.name(),
            range.start(),
            range.end());
  }
}
