// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.runtime.config.TruncatedListFormat;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;

/** An operation on a topic or a group. */
public record Permission(ResourceType type, String name, AclOperation operation) {

  /** Returns the permission without which a client cannot even find the resource's broker. */
  public Permission toDescribe() {
    return new Permission(type, name, AclOperation.DESCRIBE);
  }

  /**
   * Formats permissions for a message, such as "READ, WRITE on TOPIC a, TOPIC b; READ on GROUP c".
   */
  public static String describe(Collection<Permission> permissions) {
    var operationsByResource = new TreeMap<String, Set<AclOperation>>();
    for (var permission : permissions) {
      operationsByResource
          .computeIfAbsent(
              permission.type + " " + permission.name, _ -> EnumSet.noneOf(AclOperation.class))
          .add(permission.operation);
    }
    var resourcesByOperations = new TreeMap<String, List<String>>();
    operationsByResource.forEach(
        (resource, operations) ->
            resourcesByOperations
                .computeIfAbsent(
                    operations.stream().map(AclOperation::name).collect(Collectors.joining(", ")),
                    _ -> new ArrayList<>())
                .add(resource));
    return resourcesByOperations.entrySet().stream()
        .map(it -> it.getKey() + " on " + TruncatedListFormat.format(it.getValue()))
        .collect(Collectors.joining("; "));
  }
}
