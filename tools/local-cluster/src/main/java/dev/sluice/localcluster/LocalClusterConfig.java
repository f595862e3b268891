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
 * What a cluster is to look like. A value: every {@code with…} answers a changed copy.
 *
 * @param servers the servers, in the order of their ids; at least one broker and one controller
 * @param listeners further listeners of every broker, by name, each with its security protocol
 * @param properties server properties for every server; they win over the module's own
 * @param serverProperties further properties by server id; they win over {@code properties}
 * @param heapMegabytes the heap of one server, in MB
 * @param folder where the cluster lives and stays after it ended, or null for a temporary folder
 *     that is removed when the cluster ends
 * @param classpath the Kafka jars of nodes that do not specify their own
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

  /** Enough for tests and demos. A first controller of {@link #separate} has the next round id. */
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

  /** Servers 1, 2, ... {@code count}, each broker and controller. */
  public static LocalClusterConfig combined(int count) {
    return of(
        servers(FIRST_BROKER, count, Set.of(ProcessRole.BROKER, ProcessRole.CONTROLLER)).toList());
  }

  /** Brokers 1, 2, ... and controllers 101, 102, ... */
  public static LocalClusterConfig separate(int controllers, int brokers) {
    return of(
        Stream.concat(
                servers(FIRST_BROKER, brokers, Set.of(ProcessRole.BROKER)),
                servers(FIRST_SEPARATE_CONTROLLER, controllers, Set.of(ProcessRole.CONTROLLER)))
            .toList());
  }

  /** Any servers. */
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
   * With one more listener of every broker, on a port of its own: see {@link
   * EmbeddedCluster#bootstrapServers(String)}. What it needs (keys, mechanisms) is set by
   * properties.
   *
   * @param name in capital letters
   * @param securityProtocol such as {@code SASL_SSL}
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

  /** With a server property for every server. */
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

  /** With a server property for one server. */
  public LocalClusterConfig withServerProperty(int id, String name, String value) {
    Map<String, String> ofServer = new HashMap<>(propertiesOf(id));
    ofServer.put(name, value);
    Map<Integer, Map<String, String>> changed = new HashMap<>(serverProperties);
    changed.put(id, Map.copyOf(ofServer));
    return new LocalClusterConfig(
        servers, listeners, properties, changed, heapMegabytes, folder, classpath, metadataVersion);
  }

  /** With another heap for every server, in MB. */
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

  /** In this folder, which is created if missing, must be empty, and is kept. */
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

  /** With other Kafka jars than those of the running JVM. */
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
