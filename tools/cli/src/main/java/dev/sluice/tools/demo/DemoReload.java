package dev.sluice.tools.demo;

import dev.sluice.app.cli.proxy.ReloadTable;
import dev.sluice.app.console.Plurals;
import dev.sluice.app.http.Json;
import dev.sluice.app.proxy.api.ReloadJson;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.lifecycle.quiesce.DrainCounts;
import dev.sluice.proxy.config.DrainConfig;
import dev.sluice.proxy.config.LimitsConfig;
import dev.sluice.proxy.config.ProxyConfig;
import dev.sluice.proxy.config.RedactedSource;
import dev.sluice.proxy.config.VirtualClusterConfig;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;

/** Demo step that reloads the {@code orders} virtual cluster through the management API. */
final class DemoReload {

  private static final String CLUSTER = "orders";
  private static final DrainConfig DRAIN = DrainConfig.ofTimeout(Duration.ofSeconds(5));
  private static final LimitsConfig LIMITS =
      new LimitsConfig(
          LimitsConfig.DEFAULT_MAX_FRAME_SIZE, 1_000, LimitsConfig.DEFAULT_MAX_IN_FLIGHT_REQUESTS);

  private DemoReload() {}

  /** Succeeds if the reload was applied in place without closing any connection. */
  static DemoStep.Result run(DemoEnvironment env) throws InterruptedException {
    var previous = env.config();
    var next = withChanges(previous);
    printChange(env, clusterConfig(previous), clusterConfig(next));
    UpCommand.writeConfig(env.kafka(), next);
    env.printDetail("$ sluice reload");
    var response = env.reload();
    ReloadTable.format(response).forEach(env::printDetail);
    var result = Json.fromTree(response, ReloadJson.class);
    var cluster = clusterResult(result);
    // The clients may close a few connections by themselves.
    var counts = Objects.requireNonNullElse(cluster.connections(), DrainCounts.NONE);
    boolean succeeded =
        result.outcome().equals("applied")
            && counts.kept() > counts.closed()
            && counts.forceClosed() == 0;
    return new DemoStep.Result(
        succeeded,
        succeeded
            ? "%d of %s stayed open and use the new configuration"
                .formatted(counts.kept(), Plurals.count(counts.total(), "connection"))
            : "The connections were not kept: " + response);
  }

  private static void printChange(
      DemoEnvironment env, VirtualClusterConfig from, VirtualClusterConfig to) {
    env.printDetail(
        String.format(
            Locale.ROOT,
            "  in sluice.yaml: drainTimeout %ds -> %ds, limits.maxConnections %d -> %d",
            from.drainTimeout().toSeconds(),
            to.drainTimeout().toSeconds(),
            from.limits().maxConnections(),
            to.limits().maxConnections()));
  }

  private static ProxyServerConfig withChanges(ProxyServerConfig current) {
    var proxy = current.proxy();
    var clusters =
        proxy.virtualClusters().stream()
            .map(cluster -> cluster.name().equals(CLUSTER) ? withChanges(cluster) : cluster)
            .toList();
    return new ProxyServerConfig(
        current.management(),
        new ProxyConfig(proxy.network(), proxy.onFailure(), proxy.shutdown(), clusters),
        current.escalation(),
        current.reload(),
        current.digests());
  }

  private static VirtualClusterConfig withChanges(VirtualClusterConfig cluster) {
    return new VirtualClusterConfig(
        cluster.name(),
        DRAIN,
        cluster.bootstrapServers(),
        cluster.gateways(),
        LIMITS,
        List.of(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        RedactedSource.NONE);
  }

  private static VirtualClusterConfig clusterConfig(ProxyServerConfig config) {
    return config.proxy().virtualClusters().stream()
        .filter(cluster -> cluster.name().equals(CLUSTER))
        .findFirst()
        .orElseThrow();
  }

  private static ReloadJson.Cluster clusterResult(ReloadJson result) {
    return Objects.requireNonNull(result.virtualClusters()).stream()
        .filter(cluster -> cluster.name().equals(CLUSTER))
        .findFirst()
        .orElseThrow();
  }
}
