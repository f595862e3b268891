// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.config.LocalNodeConfig;
import dev.sluice.localcluster.config.ProcessRole;
import dev.sluice.localcluster.ports.ClusterPorts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Creates a node's {@code server.properties}, tuned for fast startup and low resource use. Clusters
 * of three or more brokers use production replication settings.
 */
final class NodePropertiesFactory {

  static final String HOST = "127.0.0.1";
  static final String CLIENT_LISTENER = "PLAINTEXT";
  static final String CONTROLLER_LISTENER = "CONTROLLER";

  private static final int MAX_REPLICATION_FACTOR = 3;

  private final LocalClusterConfig config;
  private final ClusterPorts ports;

  NodePropertiesFactory(LocalClusterConfig config, ClusterPorts ports) {
    this.config = config;
    this.ports = ports;
  }

  SortedMap<String, String> create(LocalNodeConfig node, Path logDir) {
    SortedMap<String, String> properties = new TreeMap<>();
    properties.put("node.id", Integer.toString(node.id()));
    properties.put("process.roles", node.processRoles());
    properties.put("log.dirs", logDir.toString());
    putListeners(properties, node);
    putReplication(properties);
    putResourceLimits(properties);
    properties.putAll(config.properties());
    properties.putAll(config.propertiesOf(node.id()));
    return properties;
  }

  /** Returns the comma-separated addresses of all controllers. */
  String controllerAddresses() {
    return config.nodesWithRole(ProcessRole.CONTROLLER).stream()
        .map(controller -> HOST + ":" + ports.controllerPort(controller.id()))
        .collect(Collectors.joining(","));
  }

  private void putListeners(Map<String, String> properties, LocalNodeConfig node) {
    List<String> listeners = new ArrayList<>();
    if (node.hasRole(ProcessRole.BROKER)) {
      listeners.add(listener(CLIENT_LISTENER, ports.brokerPort(node.id())));
      config
          .listeners()
          .keySet()
          .forEach(name -> listeners.add(listener(name, ports.extraListenerPort(name, node.id()))));
      properties.put("inter.broker.listener.name", CLIENT_LISTENER);
      properties.put("advertised.listeners", String.join(",", listeners));
    }
    if (node.hasRole(ProcessRole.CONTROLLER)) {
      listeners.add(listener(CONTROLLER_LISTENER, ports.controllerPort(node.id())));
    }
    properties.put("listeners", String.join(",", listeners));
    properties.put("controller.listener.names", CONTROLLER_LISTENER);
    properties.put("listener.security.protocol.map", securityProtocolMap());
    if (config.staticQuorum()) {
      properties.put("controller.quorum.voters", staticVoters());
    } else {
      // Kafka rejects an advertised controller listener before 3.9.
      properties.put("advertised.listeners", String.join(",", listeners));
      properties.put("controller.quorum.bootstrap.servers", controllerAddresses());
    }
  }

  private String staticVoters() {
    return config.nodesWithRole(ProcessRole.CONTROLLER).stream()
        .map(voter -> voter.id() + "@" + HOST + ":" + ports.controllerPort(voter.id()))
        .collect(Collectors.joining(","));
  }

  private String securityProtocolMap() {
    StringBuilder protocols = new StringBuilder("PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT");
    config
        .listeners()
        .forEach(
            (name, protocol) -> protocols.append(',').append(name).append(':').append(protocol));
    return protocols.toString();
  }

  private void putReplication(Map<String, String> properties) {
    int replicas = Math.min(MAX_REPLICATION_FACTOR, config.count(ProcessRole.BROKER));
    String replicationFactor = Integer.toString(replicas);
    String minIsr = Integer.toString(Math.max(1, replicas - 1));
    properties.put("default.replication.factor", replicationFactor);
    properties.put("min.insync.replicas", minIsr);
    properties.put("offsets.topic.replication.factor", replicationFactor);
    properties.put("transaction.state.log.replication.factor", replicationFactor);
    properties.put("transaction.state.log.min.isr", minIsr);
    properties.put("share.coordinator.state.topic.replication.factor", replicationFactor);
    properties.put("share.coordinator.state.topic.min.isr", minIsr);
  }

  private static void putResourceLimits(Map<String, String> properties) {
    properties.put("offsets.topic.num.partitions", "3");
    properties.put("transaction.state.log.num.partitions", "3");
    properties.put("share.coordinator.state.topic.num.partitions", "3");
    properties.put("group.initial.rebalance.delay.ms", "0");
    properties.put("num.network.threads", "2");
    properties.put("num.io.threads", "4");
    properties.put("background.threads", "2");
    properties.put("num.recovery.threads.per.data.dir", "1");
    properties.put("log.cleaner.dedupe.buffer.size", Integer.toString(8 << 20));
    properties.put("log.index.size.max.bytes", Integer.toString(1 << 20));
    // Under load, the first election can take longer than Kafka's default of one minute.
    properties.put(
        "initial.broker.registration.timeout.ms",
        Long.toString(LocalCluster.START_TIMEOUT.toMillis()));
  }

  private static String listener(String name, int port) {
    return name + "://" + HOST + ":" + port;
  }
}
