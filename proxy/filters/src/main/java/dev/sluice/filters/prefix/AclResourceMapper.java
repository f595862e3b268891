package dev.sluice.filters.prefix;

import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * Maps ACL resources between a tenant's names and broker-side names. A tenant's wildcard {@code *}
 * maps to a {@code PREFIXED} pattern for its prefix.
 */
record AclResourceMapper(Prefix prefix) {

  private static final String ALL = "*";

  /** A resource pattern, with the type codes of the wire protocol. */
  record Resource(byte type, String name, byte pattern) {}

  /** Returns whether the names of this resource type carry a tenant prefix. */
  static boolean isNamed(byte type) {
    return switch (ResourceType.fromCode(type)) {
      case TOPIC, GROUP, TRANSACTIONAL_ID -> true;
      // A newer broker may know the type, so it is confined to the prefix.
      case UNKNOWN -> true;
      case ANY, CLUSTER, DELEGATION_TOKEN, USER -> false;
    };
  }

  /** Returns whether an ACL filter for this resource type can match tenant-scoped resources. */
  static boolean mayBeNamed(byte type) {
    return isNamed(type) || ResourceType.fromCode(type) == ResourceType.ANY;
  }

  Resource out(Resource asked) {
    if (!mayBeNamed(asked.type())) {
      return asked;
    }
    boolean all = asked.name().equals(ALL);
    boolean matching = asked.pattern() == PatternType.MATCH.code();
    byte pattern = all && !matching ? PatternType.PREFIXED.code() : asked.pattern();
    return new Resource(asked.type(), all ? prefix.text() : prefix.out(asked.name()), pattern);
  }

  /** Returns the resource as the tenant sees it, or null if the tenant does not own it. */
  @Nullable Resource in(Resource found) {
    if (!isNamed(found.type())) {
      return found;
    }
    if (!prefix.owns(found.name())) {
      return null;
    }
    var name = prefix.in(found.name());
    return name.isEmpty() && found.pattern() == PatternType.PREFIXED.code()
        ? new Resource(found.type(), ALL, PatternType.LITERAL.code())
        : new Resource(found.type(), name, found.pattern());
  }

  /**
   * Returns whether an ACL filter cannot match other tenants' ACLs. A filter without a name matches
   * every tenant, and {@code MATCH} also finds patterns that are broader than the prefix.
   */
  static boolean isWithinTenant(byte type, @Nullable String name, byte pattern) {
    return !mayBeNamed(type) || (name != null && pattern != PatternType.MATCH.code());
  }
}
