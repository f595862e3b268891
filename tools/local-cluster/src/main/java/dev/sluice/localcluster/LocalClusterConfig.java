package dev.sluice.localcluster;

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
 * @param servers the nodes, ordered by ID; at least one broker and one controller
 * @param listeners the security protocol of each additional broker listener, by name
 * @param properties Kafka properties for all nodes, which override the defaults
 * @param serverProperties Kafka properties by node ID, which override {@code properties}
 * @param heapMegabytes the maximum heap of each node
 * @param folder a cluster directory that is kept after shutdown, or null for a temporary one
 * @param classpath the Kafka JARs of nodes that do not specify their own
 * @param metadataVersion the initial {@code metadata.version}, or null for the controllers' latest
 */
public record LocalClusterConfig(
    List<LocalNodeConfig> servers,
    Map<String, String> listeners,
    Map<String, String> properties,
    Map<Integer, Map<String, String>> serverProperties,
    int heapMegabytes,
    @Nullable Path folder,
    KafkaClasspath classpath,
    @Nullable String metadataVersion) {

  /** Sufficient for tests and demos. */
  private static final int DEFAULT_HEAP_MEGABYTES = 400;

  private static final int FIRST_BROKER = 1;
  private static final int FIRST_SEPARATE_CONTROLLER = 101;
  private static final int MOST_SERVERS_OF_A_ROLE = 100;

  public LocalClusterConfig {
    servers = List.copyOf(servers);
    listeners = Collections.unmodifiableMap(new TreeMap<>(listeners));
    properties = Map.copyOf(properties);
    serverProperties = Map.copyOf(serverProperties);
    for (ProcessRole role : ProcessRole.values()) {
      if (servers.stream().noneMatch(server -> server.is(role))) {
        throw new IllegalArgumentException(
            "Expected at least one %s, found servers %s".formatted(role.kafkaName(), servers));
      }
    }
    if (servers.stream().map(LocalNodeConfig::id).distinct().count() != servers.size()) {
      throw new IllegalArgumentException("Expected every server id once, found " + servers);
    }
  }

  /** Configures nodes 1 to {@code count}, each with the broker and controller roles. */
  public static LocalClusterConfig combined(int count) {
    return of(
        servers(FIRST_BROKER, count, Set.of(ProcessRole.BROKER, ProcessRole.CONTROLLER)).toList());
  }

  /** Configures brokers with IDs from 1 and dedicated controllers with IDs from 101. */
  public static LocalClusterConfig separate(int controllers, int brokers) {
    return of(
        Stream.concat(
                servers(FIRST_BROKER, brokers, Set.of(ProcessRole.BROKER)),
                servers(FIRST_SEPARATE_CONTROLLER, controllers, Set.of(ProcessRole.CONTROLLER)))
            .toList());
  }

  /** Configures the given nodes with default settings. */
  public static LocalClusterConfig of(List<LocalNodeConfig> servers) {
    return new LocalClusterConfig(
        servers,
        Map.of(),
        Map.of(),
        Map.of(),
        DEFAULT_HEAP_MEGABYTES,
        null,
        KafkaClasspath.ofThisJvm(),
        null);
  }

  /**
   * Adds a listener to every broker; see {@link EmbeddedCluster#bootstrapServers(String)}. Set its
   * TLS and SASL options as properties.
   *
   * @param name the listener name in upper case
   * @param securityProtocol the protocol, such as {@code SASL_SSL}
   */
  public LocalClusterConfig withListener(String name, String securityProtocol) {
    Map<String, String> changed = new HashMap<>(listeners);
    changed.put(name, securityProtocol);
    return new LocalClusterConfig(
        servers,
        changed,
        properties,
        serverProperties,
        heapMegabytes,
        folder,
        classpath,
        metadataVersion);
  }

  /** Sets a Kafka property on all nodes. */
  public LocalClusterConfig withProperty(String name, String value) {
    Map<String, String> changed = new HashMap<>(properties);
    changed.put(name, value);
    return new LocalClusterConfig(
        servers,
        listeners,
        changed,
        serverProperties,
        heapMegabytes,
        folder,
        classpath,
        metadataVersion);
  }

  /** Sets a Kafka property on one node. */
  public LocalClusterConfig withServerProperty(int id, String name, String value) {
    Map<String, String> ofServer = new HashMap<>(propertiesOf(id));
    ofServer.put(name, value);
    Map<Integer, Map<String, String>> changed = new HashMap<>(serverProperties);
    changed.put(id, Map.copyOf(ofServer));
    return new LocalClusterConfig(
        servers, listeners, properties, changed, heapMegabytes, folder, classpath, metadataVersion);
  }

  /** Sets the maximum heap of each node. */
  public LocalClusterConfig withHeapMegabytes(int megabytes) {
    return new LocalClusterConfig(
        servers,
        listeners,
        properties,
        serverProperties,
        megabytes,
        folder,
        classpath,
        metadataVersion);
  }

  /** Sets the cluster directory. It must be empty or missing, and is kept after shutdown. */
  public LocalClusterConfig inFolder(Path kept) {
    return new LocalClusterConfig(
        servers,
        listeners,
        properties,
        serverProperties,
        heapMegabytes,
        kept,
        classpath,
        metadataVersion);
  }

  /** Sets the Kafka JARs. The default is the classpath of the current JVM. */
  public LocalClusterConfig running(KafkaClasspath other) {
    return new LocalClusterConfig(
        servers,
        listeners,
        properties,
        serverProperties,
        heapMegabytes,
        folder,
        other,
        metadataVersion);
  }

  /** Sets the initial {@code metadata.version}, such as {@code 3.9}. Every node must support it. */
  public LocalClusterConfig withMetadataVersion(String version) {
    return new LocalClusterConfig(
        servers,
        listeners,
        properties,
        serverProperties,
        heapMegabytes,
        folder,
        classpath,
        version);
  }

  KafkaClasspath classpathOf(LocalNodeConfig server) {
    return Objects.requireNonNullElse(server.classpath(), classpath);
  }

  Map<String, String> propertiesOf(int id) {
    return serverProperties.getOrDefault(id, Map.of());
  }

  int count(ProcessRole role) {
    return (int) servers.stream().filter(server -> server.is(role)).count();
  }

  List<LocalNodeConfig> with(ProcessRole role) {
    return servers.stream().filter(server -> server.is(role)).toList();
  }

  private static Stream<LocalNodeConfig> servers(int first, int count, Set<ProcessRole> roles) {
    if (count < 1 || count > MOST_SERVERS_OF_A_ROLE) {
      throw new IllegalArgumentException(
          "Expected 1 to %d servers, found %d".formatted(MOST_SERVERS_OF_A_ROLE, count));
    }
    return IntStream.range(first, first + count).mapToObj(id -> new LocalNodeConfig(id, roles));
  }
}
