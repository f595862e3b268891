package dev.sluice.filters.prefix;

import org.apache.kafka.common.resource.PatternType;
import org.jspecify.annotations.Nullable;

/**
 * Maps ACL resources between a tenant's names and broker-side names. A tenant's wildcard {@code *}
 * maps to a {@code PREFIXED} pattern for its prefix.
 */
record AclResourceMapper(TenantPrefix prefix) {

  private static final String WILDCARD = "*";

  /** A resource pattern, with the type codes of the wire protocol. */
  record Resource(byte type, String name, byte patternType) {}

  /** As in Kafka, {@code *} is a wildcard only in a {@code LITERAL} pattern. */
  Resource toBroker(byte type, String name, byte patternType) {
    return name.equals(WILDCARD) && patternType == PatternType.LITERAL.code()
        ? new Resource(type, prefix.value(), PatternType.PREFIXED.code())
        : new Resource(type, prefix.prepend(name), patternType);
  }

  /** A filter has only one name, so {@code *} with pattern type ANY selects only the wildcard. */
  Resource filterToBroker(byte type, String name, byte patternType) {
    boolean wildcard = name.equals(WILDCARD) && patternType == PatternType.ANY.code();
    return toBroker(type, name, wildcard ? PatternType.LITERAL.code() : patternType);
  }

  /** Returns the resource as the tenant sees it, or null if the tenant does not own it. */
  @Nullable Resource toClient(Resource resource) {
    if (!TenantAllowList.isTenantAclType(resource.type()) || !prefix.owns(resource.name())) {
      return null;
    }
    var name = prefix.strip(resource.name());
    return name.isEmpty() && resource.patternType() == PatternType.PREFIXED.code()
        ? new Resource(resource.type(), WILDCARD, PatternType.LITERAL.code())
        : new Resource(resource.type(), name, resource.patternType());
  }
}
