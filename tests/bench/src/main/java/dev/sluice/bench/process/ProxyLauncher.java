// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.process;

import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/** Configures and starts proxies, each with one forwarding thread and pinned to CPU 1. */
public final class ProxyLauncher {

  private final BenchCluster cluster;
  private final Map<ProxyVariant.Program, Path> programs;

  /** The variants whose topics exist. */
  private final Set<ProxyVariant> prepared = new HashSet<>();

  /**
   * Creates a launcher.
   *
   * @param programs the executables that are available
   */
  public ProxyLauncher(BenchCluster cluster, Map<ProxyVariant.Program, Path> programs) {
    this.cluster = cluster;
    this.programs = Map.copyOf(programs);
  }

  /** Creates the topics of the variants that can run on this machine, and returns them. */
  public List<ProxyVariant> prepare(List<ProxyVariant> variants) throws Exception {
    var available =
        variants.stream().filter(variant -> programs.containsKey(variant.program())).toList();
    for (var variant : available) {
      if (prepared.add(variant)) {
        cluster.createTopics(variant.topics(), 1);
      }
    }
    return available;
  }

  /** Starts a {@linkplain #prepare prepared} variant and waits until it is ready. */
  public RunningProxy start(ProxyVariant variant) throws IOException, InterruptedException {
    if (variant.program() == ProxyVariant.Program.HAPROXY) {
      return startHaproxy(variant);
    }
    int port = FreePorts.allocateRange(2);
    var keys = variant.extraKeys();
    return startSluice(
        variant, variant.name(), port, virtualCluster("bench", port, variant.security(), keys));
  }

  /**
   * Starts Sluice and waits until it is ready.
   *
   * @param name names its files
   * @param port the bootstrap port of its first virtual cluster
   * @param virtualClusters results of {@link #virtualCluster}
   */
  public RunningProxy startSluice(
      ProxyVariant variant, String name, int port, String virtualClusters)
      throws IOException, InterruptedException {
    int managementPort = FreePorts.allocate();
    var filters =
        variant.topicPrefix().isEmpty()
            ? ""
            : "{ name: tenant, type: TopicPrefix, config: { prefix: %s } }"
                .formatted(variant.topicPrefix());
    var config =
        Files.writeString(
            cluster.dir().resolve(name + ".yaml"),
            """
            management: { port: %d }
            network: { proxy: { workerThreadCount: 1 } }
            reload: { watch: false }
            filterDefinitions: [ %s ]
            virtualClusters:
            %s"""
                .formatted(managementPort, filters, virtualClusters));
    return RunningProxy.start(
        pinned(executable(variant.program()), "proxy", "-c", config.toString()),
        config,
        port,
        managementPort);
  }

  /**
   * Returns an element of {@code virtualClusters}.
   *
   * @param port the first of its two ports
   * @param keys further keys, as YAML without indentation
   */
  public String virtualCluster(String name, int port, ProxyVariant.Security security, String keys) {
    var files = cluster.certificates();
    var targetKey =
        switch (security) {
          case NONE, SASL -> "";
          case TLS -> "tls: { trust: { storeFile: %s } }".formatted(files.caCertificate());
          case LOGINS ->
              "logins: [ { users: [ %s ], propertiesFile: %s } ]"
                  .formatted(BenchLogin.USER, BenchLogin.PROPERTIES_FILE);
        };
    var gatewayTls =
        "tls: { key: { certificateFile: %s, privateKeyFile: %s } }"
            .formatted(files.certificateChain(), files.privateKey());
    return """
        - name: %s
          targetCluster:
            bootstrapServers: %s
            %s
          gateways:
            - name: local
              portIdentifiesNode:
                bootstrapAddress: 127.0.0.1:%d
                nodeIdRanges: [ { name: brokers, start: 1, end: 1 } ]
              %s
        %s"""
        .formatted(
            name,
            cluster.listener(security),
            targetKey,
            port,
            security == ProxyVariant.Security.TLS ? gatewayTls : "",
            keys.indent(2));
  }

  private RunningProxy startHaproxy(ProxyVariant variant) throws IOException, InterruptedException {
    var relay = cluster.relay(variant);
    var config =
        Files.writeString(
            cluster.dir().resolve(variant.name() + ".cfg"),
            """
            global
              nbthread 1
              maxconn 100
              tune.bufsize 262144
              tune.pipesize 262144
            listen kafka
              mode tcp
              timeout connect 10s
              timeout client 10m
              timeout server 10m
              bind 127.0.0.1:%d
              server broker 127.0.0.1:%d
            %s"""
                .formatted(relay.proxyPort(), relay.brokerPort(), variant.extraKeys().indent(2)));
    return RunningProxy.start(
        pinned(executable(ProxyVariant.Program.HAPROXY), "-db", "-f", config.toString()),
        config,
        relay.proxyPort(),
        0);
  }

  private String executable(ProxyVariant.Program program) {
    return Objects.requireNonNull(programs.get(program)).toString();
  }

  private static List<String> pinned(String... command) {
    return Stream.concat(Stream.of("taskset", "-c", "1"), Stream.of(command)).toList();
  }
}
