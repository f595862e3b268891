package dev.sluice.proxy.upstream;

import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;

/** An operation on a topic, a group or a transactional ID. */
public record Permission(ResourceType type, String name, AclOperation operation) {

  /** Returns the permission without which a client cannot even find the resource's broker. */
  public Permission toDescribe() {
    return new Permission(type, name, AclOperation.DESCRIBE);
  }
}
