// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster.config;

import java.util.EnumSet;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of one node of a local cluster.
 *
 * @param id the {@code node.id}; not negative
 * @param roles the process roles; not empty
 * @param classpath the Kafka JARs of this node, or null to use {@link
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
          "A node needs a non-negative ID and at least one role: id=" + id + ", roles=" + roles);
    }
    roles = Set.copyOf(roles);
  }

  public boolean hasRole(ProcessRole role) {
    return roles.contains(role);
  }

  /** Returns the value of {@code process.roles}. */
  public String processRoles() {
    return EnumSet.copyOf(roles).stream()
        .map(ProcessRole::configValue)
        .collect(Collectors.joining(","));
  }
}
