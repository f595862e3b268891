package dev.sluice.app.command;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.app.configuration.ProxyServerConfig;
import dev.sluice.proxy.DrainConfig;
import dev.sluice.proxy.LimitsConfig;
import dev.sluice.proxy.ProxyConfig;
import dev.sluice.proxy.VirtualClusterConfig;
import java.time.Duration;
import java.util.Locale;

/** Demo step that reloads the {@code orders} virtual cluster through the management API. */
final class DemoReload {

  private static final String CLUSTER = "orders";
  private static final DrainConfig DRAIN = DrainConfig.within(Duration.ofSeconds(5));
  private static final LimitsConfig LIMITS =
      new LimitsConfig(
          LimitsConfig.DEFAULT_MAX_FRAME_SIZE, 1_000, LimitsConfig.DEFAULT_MAX_IN_FLIGHT);

  private DemoReload() {}

  /** Returns whether the reload was applied in place without closing any connection. */
  static boolean play(DemoEnvironment stage) throws InterruptedException {
    var before = stage.configuration();
    var next = changed(before);
    tellChange(stage, of(before), of(next));
    UpCommand.writeConfig(stage.kafka(), next);
    stage.tell("$ sluice reload");
    var result = stage.reload();
    ReloadTable.lines(result).forEach(stage::tell);
    var connections = cluster(result).path("connections");
    int present = connections.path("before").asInt();
    int switched = connections.path("switched").asInt();
    int left = connections.path("client-left").asInt();
    boolean asExpected =
        result.path("outcome").asText().equals("applied")
            && cluster(result).path("way").asText().equals("in-place")
            && switched > 0
            && switched + left == present;
    stage.tell(
        asExpected
            ? "  %d of %d connections were switched, none was closed for it"
                .formatted(switched, present)
            : "Expected every connection to be switched in place, found: " + result);
    return asExpected;
  }

  private static void tellChange(
      DemoEnvironment stage, VirtualClusterConfig from, VirtualClusterConfig to) {
    stage.tell(
        String.format(
            Locale.ROOT,
            "  in sluice.yaml: drainTimeout %ds -> %ds, limits.maxConnections %d -> %d",
            from.drainTimeout().toSeconds(),
            to.drainTimeout().toSeconds(),
            from.limits().maxConnections(),
            to.limits().maxConnections()));
  }

  private static ProxyServerConfig changed(ProxyServerConfig running) {
    var proxy = running.proxy();
    var clusters =
        proxy.virtualClusters().stream()
            .map(cluster -> cluster.name().equals(CLUSTER) ? changed(cluster) : cluster)
            .toList();
    return new ProxyServerConfig(
        running.management(),
        new ProxyConfig(proxy.network(), proxy.onFailure(), proxy.closePortsFirst(), clusters),
        running.escalation(),
        running.reload());
  }

  private static VirtualClusterConfig changed(VirtualClusterConfig cluster) {
    return new VirtualClusterConfig(
        cluster.name(), DRAIN, cluster.bootstrapServers(), cluster.gateways(), LIMITS);
  }

  private static VirtualClusterConfig of(ProxyServerConfig configuration) {
    return configuration.proxy().virtualClusters().stream()
        .filter(cluster -> cluster.name().equals(CLUSTER))
        .findFirst()
        .orElseThrow();
  }

  private static JsonNode cluster(JsonNode result) {
    for (var cluster : result.path("virtualClusters")) {
      if (cluster.path("name").asText().equals(CLUSTER)) {
        return cluster;
      }
    }
    return result.path("virtualClusters").path(0);
  }
}
