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

  Resource toBroker(Resource resource) {
    boolean wildcard = resource.name().equals(WILDCARD);
    boolean matchPattern = resource.patternType() == PatternType.MATCH.code();
    byte patternType =
        wildcard && !matchPattern ? PatternType.PREFIXED.code() : resource.patternType();
    return new Resource(
        resource.type(), wildcard ? prefix.value() : prefix.prepend(resource.name()), patternType);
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
