package dev.sluice.filters.prefix;

import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * Maps ACL resources between a tenant's names and broker-side names. A tenant's wildcard {@code *}
 * maps to a {@code PREFIXED} pattern for its prefix.
 */
record AclResourceMapper(TenantPrefix prefix) {

  private static final String WILDCARD = "*";

  /** A resource pattern, with the type codes of the wire protocol. */
  record Resource(byte type, String name, byte patternType) {}

  /** Returns whether the names of this resource type carry a tenant prefix. */
  static boolean isTenantScoped(byte type) {
    return switch (ResourceType.fromCode(type)) {
      case TOPIC, GROUP, TRANSACTIONAL_ID -> true;
      // A newer broker may know the type, so it is confined to the prefix.
      case UNKNOWN -> true;
      case ANY, CLUSTER, DELEGATION_TOKEN, USER -> false;
    };
  }

  /** Returns whether an ACL filter for this resource type can match tenant-scoped resources. */
  static boolean mayBeTenantScoped(byte type) {
    return isTenantScoped(type) || ResourceType.fromCode(type) == ResourceType.ANY;
  }

  Resource toBroker(Resource resource) {
    if (!mayBeTenantScoped(resource.type())) {
      return resource;
    }
    boolean wildcard = resource.name().equals(WILDCARD);
    boolean matchPattern = resource.patternType() == PatternType.MATCH.code();
    byte patternType =
        wildcard && !matchPattern ? PatternType.PREFIXED.code() : resource.patternType();
    return new Resource(
        resource.type(), wildcard ? prefix.value() : prefix.prepend(resource.name()), patternType);
  }

  /** Returns the resource as the tenant sees it, or null if the tenant does not own it. */
  @Nullable Resource toClient(Resource resource) {
    if (!isTenantScoped(resource.type())) {
      return resource;
    }
    if (!prefix.owns(resource.name())) {
      return null;
    }
    var name = prefix.strip(resource.name());
    return name.isEmpty() && resource.patternType() == PatternType.PREFIXED.code()
        ? new Resource(resource.type(), WILDCARD, PatternType.LITERAL.code())
        : new Resource(resource.type(), name, resource.patternType());
  }

  /**
   * Returns whether an ACL filter cannot match other tenants' ACLs. A filter without a name matches
   * every tenant, and {@code MATCH} also finds patterns that are broader than the prefix.
   */
  static boolean isWithinTenant(byte type, @Nullable String name, byte patternType) {
    return !mayBeTenantScoped(type) || (name != null && patternType != PatternType.MATCH.code());
  }
}
