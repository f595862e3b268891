// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster.config;

import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The immutable configuration of a local cluster.
 *
 * @param nodes the nodes, ordered by ID; at least one broker and one controller
 * @param listeners the security protocol of each additional broker listener, by name
 * @param properties Kafka properties for all nodes, which override the defaults
 * @param nodeProperties Kafka properties by node ID, which override {@code properties}
 * @param heapMegabytes the maximum heap of each node
 * @param dir a cluster directory that is kept after shutdown, or null for a temporary one
 * @param classpath the Kafka JARs of nodes that do not specify their own
 * @param metadataVersion the initial {@code metadata.version}, or null for the controllers' latest
 * @param staticQuorum whether the voters are fixed by {@code controller.quorum.voters}
 */
public record LocalClusterConfig(
    List<LocalNodeConfig> nodes,
    Map<String, String> listeners,
    Map<String, String> properties,
    Map<Integer, Map<String, String>> nodeProperties,
    int heapMegabytes,
    @Nullable Path dir,
    KafkaClasspath classpath,
    @Nullable String metadataVersion,
    boolean staticQuorum) {

  /** Sufficient for tests and demos. */
  private static final int DEFAULT_HEAP_MEGABYTES = 400;

  private static final int FIRST_BROKER_ID = 1;
  private static final int FIRST_CONTROLLER_ID = 101;
  private static final int MAX_NODES_PER_ROLE = 100;

  public LocalClusterConfig {
    nodes = List.copyOf(nodes);
    listeners = Collections.unmodifiableMap(new TreeMap<>(listeners));
    properties = Map.copyOf(properties);
    nodeProperties = Map.copyOf(nodeProperties);
    for (ProcessRole role : ProcessRole.values()) {
      if (nodes.stream().noneMatch(node -> node.hasRole(role))) {
        throw new IllegalArgumentException(
            "A cluster needs at least one %s: %s".formatted(role.configValue(), nodes));
      }
    }
    if (nodes.stream().map(LocalNodeConfig::id).distinct().count() != nodes.size()) {
      throw new IllegalArgumentException("Node IDs must be unique: " + nodes);
    }
  }

  /** Configures nodes 1 to {@code count}, each with the broker and controller roles. */
  public static LocalClusterConfig combined(int count) {
    return of(
        createNodes(FIRST_BROKER_ID, count, Set.of(ProcessRole.BROKER, ProcessRole.CONTROLLER))
            .toList());
  }

  /** Configures brokers with IDs from 1 and dedicated controllers with IDs from 101. */
  public static LocalClusterConfig isolated(int controllers, int brokers) {
    return of(
        Stream.concat(
                createNodes(FIRST_BROKER_ID, brokers, Set.of(ProcessRole.BROKER)),
                createNodes(FIRST_CONTROLLER_ID, controllers, Set.of(ProcessRole.CONTROLLER)))
            .toList());
  }

  /** Configures the given nodes with default settings. */
  public static LocalClusterConfig of(List<LocalNodeConfig> nodes) {
    return new LocalClusterConfig(
        nodes,
        Map.of(),
        Map.of(),
        Map.of(),
        DEFAULT_HEAP_MEGABYTES,
        null,
        KafkaClasspath.ofCurrentJvm(),
        null,
        false);
  }

  /**
   * Adds a listener to every broker; see {@code LocalCluster.bootstrapServers(String)}. Set its TLS
   * and SASL options as properties.
   *
   * @param name the listener name in upper case
   * @param securityProtocol the protocol, such as {@code SASL_SSL}
   */
  public LocalClusterConfig withListener(String name, String securityProtocol) {
    Map<String, String> updated = new HashMap<>(listeners);
    updated.put(name, securityProtocol);
    return new LocalClusterConfig(
        nodes,
        updated,
        properties,
        nodeProperties,
        heapMegabytes,
        dir,
        classpath,
        metadataVersion,
        staticQuorum);
  }

  /** Sets a Kafka property on all nodes. */
  public LocalClusterConfig withProperty(String name, String value) {
    Map<String, String> updated = new HashMap<>(properties);
    updated.put(name, value);
    return new LocalClusterConfig(
        nodes,
        listeners,
        updated,
        nodeProperties,
        heapMegabytes,
        dir,
        classpath,
        metadataVersion,
        staticQuorum);
  }

  /** Sets a Kafka property on one node. */
  public LocalClusterConfig withNodeProperty(int id, String name, String value) {
    Map<String, String> overrides = new HashMap<>(propertiesOf(id));
    overrides.put(name, value);
    Map<Integer, Map<String, String>> updated = new HashMap<>(nodeProperties);
    updated.put(id, Map.copyOf(overrides));
    return new LocalClusterConfig(
        nodes,
        listeners,
        properties,
        updated,
        heapMegabytes,
        dir,
        classpath,
        metadataVersion,
        staticQuorum);
  }

  /** Sets the maximum heap of each node. */
  public LocalClusterConfig withHeapMegabytes(int megabytes) {
    return new LocalClusterConfig(
        nodes,
        listeners,
        properties,
        nodeProperties,
        megabytes,
        dir,
        classpath,
        metadataVersion,
        staticQuorum);
  }

  /** Sets the cluster directory. It must be empty or missing, and is kept after shutdown. */
  public LocalClusterConfig withDir(Path newDir) {
    return new LocalClusterConfig(
        nodes,
        listeners,
        properties,
        nodeProperties,
        heapMegabytes,
        newDir,
        classpath,
        metadataVersion,
        staticQuorum);
  }

  /** Sets the Kafka JARs. The default is the classpath of the current JVM. */
  public LocalClusterConfig withClasspath(KafkaClasspath newClasspath) {
    return new LocalClusterConfig(
        nodes,
        listeners,
        properties,
        nodeProperties,
        heapMegabytes,
        dir,
        newClasspath,
        metadataVersion,
        staticQuorum);
  }

  /** Sets the initial {@code metadata.version}, such as {@code 3.9}. Every node must support it. */
  public LocalClusterConfig withMetadataVersion(String version) {
    return new LocalClusterConfig(
        nodes,
        listeners,
        properties,
        nodeProperties,
        heapMegabytes,
        dir,
        classpath,
        version,
        staticQuorum);
  }

  /** Uses a static quorum, the only kind before Kafka 3.9. The default is a dynamic quorum. */
  public LocalClusterConfig withStaticQuorum() {
    return new LocalClusterConfig(
        nodes,
        listeners,
        properties,
        nodeProperties,
        heapMegabytes,
        dir,
        classpath,
        metadataVersion,
        true);
  }

  public KafkaClasspath classpathOf(LocalNodeConfig node) {
    return Objects.requireNonNullElse(node.classpath(), classpath);
  }

  public Map<String, String> propertiesOf(int id) {
    return nodeProperties.getOrDefault(id, Map.of());
  }

  public int count(ProcessRole role) {
    return (int) nodes.stream().filter(node -> node.hasRole(role)).count();
  }

  public List<LocalNodeConfig> nodesWithRole(ProcessRole role) {
    return nodes.stream().filter(node -> node.hasRole(role)).toList();
  }

  private static Stream<LocalNodeConfig> createNodes(
      int firstId, int count, Set<ProcessRole> roles) {
    if (count < 1 || count > MAX_NODES_PER_ROLE) {
      throw new IllegalArgumentException(
          "The node count must be between 1 and %d, but is %d"
              .formatted(MAX_NODES_PER_ROLE, count));
    }
    return IntStream.range(firstId, firstId + count).mapToObj(id -> new LocalNodeConfig(id, roles));
  }
}
