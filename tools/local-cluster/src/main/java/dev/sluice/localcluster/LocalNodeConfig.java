package dev.sluice.localcluster;

import java.util.EnumSet;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A server that a cluster is to have.
 *
 * @param id Kafka's {@code node.id}, not negative
 * @param roles at least one
 * @param classpath the Kafka jars of this node, or null to use {@link
 *     LocalClusterConfig#classpath()}
 */
public record LocalNodeConfig(int id, Set<ProcessRole> roles, @Nullable KafkaClasspath classpath) {

  /** Creates a node that runs the cluster's default Kafka version. */
  public LocalNodeConfig(int id, Set<ProcessRole> roles) {
    this(id, roles, null);
  }

  public LocalNodeConfig {
    if (id < 0 || roles.isEmpty()) {
      throw new IllegalArgumentException(
          "Expected a server id of 0 or more and at least one role, found " + id + " and " + roles);
    }
    roles = Set.copyOf(roles);
  }

  boolean is(ProcessRole role) {
    return roles.contains(role);
  }

  /** Kafka's {@code process.roles}. */
  String processRoles() {
    return EnumSet.copyOf(roles).stream()
        .map(ProcessRole::kafkaName)
        .collect(Collectors.joining(","));
  }
}
