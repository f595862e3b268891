// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import static dev.sluice.tools.demo.Playground.ORDERS;
import static dev.sluice.tools.demo.Playground.PAYMENTS;

import dev.sluice.app.cli.proxy.ReloadTable;
import dev.sluice.app.http.Json;
import dev.sluice.app.proxy.api.ReloadJson;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;
import dev.sluice.proxy.runtime.config.DrainConfig;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.ProxyConfig;
import dev.sluice.proxy.runtime.config.RedactedSource;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;

/** Demo steps that change {@code orders} with a reload, first from a file that has a typo. */
final class DemoReload {

  private static final String MISSPELLED_KEY = "drainTimout";
  private static final DrainConfig DRAIN = DrainConfig.ofTimeout(Duration.ofSeconds(5));
  private static final LimitsConfig LIMITS =
      new LimitsConfig(
          LimitsConfig.DEFAULT_MAX_FRAME_SIZE, 1_000, LimitsConfig.DEFAULT_MAX_IN_FLIGHT_REQUESTS);

  private DemoReload() {}

  /** Succeeds if the proxy rejects the whole file, including its valid change to {@code orders}. */
  static DemoStep.Result reloadWithTypo(DemoEnvironment env)
      throws IOException, InterruptedException {
    var before = runningClusters(env);
    // The appended key belongs to the last virtual cluster, which is payments.
    Files.writeString(
        writeChange(env), "    " + MISSPELLED_KEY + ": 5s\n", StandardOpenOption.APPEND);
    var result = reload(env);
    var issues = new ArrayList<String>();
    boolean foundTypo = false;
    for (var issue : Objects.requireNonNullElse(result.issues(), List.<ReloadJson.Issue>of())) {
      issues.add("sluice.yaml:%d:%d: %s".formatted(issue.line(), issue.column(), issue.message()));
      foundTypo |= issue.message().contains(MISSPELLED_KEY);
    }
    if (!result.outcome().equals("invalid") || !foundTypo) {
      return DemoStep.Result.failure("The proxy did not reject the typo: " + result);
    }
    var after = runningClusters(env);
    if (!after.equals(before)) {
      return DemoStep.Result.failure(
          "The rejected reload changed %s to %s".formatted(before, after));
    }
    return DemoStep.Result.success(
            "nothing changed, and orders still allows %d connections"
                .formatted(connectionLimit(env)))
        .withObservations(issues);
  }

  /** Succeeds if the new limit applies, and the connections stayed open. */
  static DemoStep.Result reloadCorrected(DemoEnvironment env) throws InterruptedException {
    writeChange(env);
    var result = reload(env);
    boolean limitApplies = connectionLimit(env) == LIMITS.maxConnections();
    if (!result.outcome().equals("applied") || !limitApplies) {
      return DemoStep.Result.failure("The new limit was not applied: " + result);
    }
    var counts = Objects.requireNonNullElse(clusterResult(result).connections(), DrainCounts.NONE);
    // The clients may close a few connections by themselves.
    boolean keptConnections = counts.kept() > counts.closed() && counts.forceClosed() == 0;
    if (!keptConnections) {
      return DemoStep.Result.failure("The connections were not kept: " + result);
    }
    return DemoStep.Result.success(
        "orders now allows %d connections, and kept %d of the %d that were open"
            .formatted(connectionLimit(env), counts.kept(), counts.total()));
  }

  /** The parts of a virtual cluster that a rejected reload must leave unchanged. */
  private record RunningCluster(
      VirtualClusterState state, Instant since, VirtualClusterConfig config) {}

  private static List<RunningCluster> runningClusters(DemoEnvironment env) {
    var clusters = new ArrayList<RunningCluster>();
    for (var name : List.of(ORDERS, PAYMENTS)) {
      var status = env.status(name);
      clusters.add(
          new RunningCluster(
              status.lifecycle().state(), status.lifecycle().since(), status.config()));
    }
    return clusters;
  }

  private static int connectionLimit(DemoEnvironment env) {
    return env.status(ORDERS).config().limits().maxConnections();
  }

  private static Path writeChange(DemoEnvironment env) {
    var next = withChanges(env.config());
    printChange(
        env,
        Playground.clusterConfig(env.config(), ORDERS),
        Playground.clusterConfig(next, ORDERS));
    return UpCommand.writeConfig(env.kafka(), next);
  }

  private static ReloadJson reload(DemoEnvironment env) throws InterruptedException {
    env.printDetail("$ sluice reload");
    var response = env.reload();
    ReloadTable.format(response).forEach(env::printDetail);
    return Json.fromTree(response, ReloadJson.class);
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
            .map(cluster -> cluster.name().equals(ORDERS) ? withChanges(cluster) : cluster)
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

  private static ReloadJson.Cluster clusterResult(ReloadJson result) {
    return Objects.requireNonNull(result.virtualClusters()).stream()
        .filter(cluster -> cluster.name().equals(ORDERS))
        .findFirst()
        .orElseThrow();
  }
}
