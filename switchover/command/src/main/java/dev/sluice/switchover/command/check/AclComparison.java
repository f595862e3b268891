package dev.sluice.switchover.command.check;

import dev.sluice.switchover.command.client.MoveScope;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.internals.SecurityUtils;

/**
 * Finds the principals that gain or lose access to the resources that move. An ACL of one cluster
 * is a difference unless a single ACL of the other cluster is at least as broad. No I/O.
 */
final class AclComparison {

  private static final String EVERYONE = "User:*";

  private final MoveScope scope;

  AclComparison(MoveScope scope) {
    this.scope = scope;
  }

  /**
   * Returns the differences, ordered by ACL.
   *
   * @param mayLose selects the ACLs whose principals need the same access on the target
   * @param mayGain selects the ACLs whose principals must not gain access on the target
   */
  List<Difference> compare(
      Set<AclBinding> source,
      Set<AclBinding> target,
      Predicate<AclBinding> mayLose,
      Predicate<AclBinding> mayGain) {
    var missing =
        findOnlyIn(source, target)
            .filter(acl -> (allows(acl) ? mayLose : mayGain).test(acl))
            .map(acl -> describe(acl, false));
    var surplus =
        findOnlyIn(target, source)
            .filter(acl -> (allows(acl) ? mayGain : mayLose).test(acl))
            .map(acl -> describe(acl, true));
    return Stream.concat(missing, surplus).toList();
  }

  private Stream<AclBinding> findOnlyIn(Set<AclBinding> acls, Set<AclBinding> others) {
    return acls.stream()
        .filter(
            acl ->
                applies(acl)
                    && !others.contains(acl)
                    && others.stream().noneMatch(other -> implies(other, acl)))
        .sorted(Comparator.comparing(AclBinding::toString));
  }

  private static boolean allows(AclBinding acl) {
    return acl.entry().permissionType() == AclPermissionType.ALLOW;
  }

  /**
   * Returns whether an ACL matters to the resources that move, including those that clients have
   * yet to create. Every ACL on the Cluster resource does: Create permits any new topic, and Alter
   * any new ACL.
   */
  private boolean applies(AclBinding acl) {
    return switch (acl.pattern().resourceType()) {
      case TOPIC, GROUP, TRANSACTIONAL_ID ->
          scope.covers(acl.pattern().name()) || covers(acl.pattern(), scope.prefix(), true);
      default -> true;
    };
  }

  /** Returns whether an ACL names one of the users, or everyone. */
  static boolean isFor(AclBinding acl, Set<String> users) {
    return users.contains(acl.entry().principal().replaceFirst("^User:", ""))
        || acl.entry().principal().equals(EVERYONE);
  }

  private boolean implies(AclBinding wider, AclBinding acl) {
    var prefix = scope.prefix();
    var pattern = acl.pattern();
    // Only the part of an ACL that concerns the tenant counts.
    boolean coversResources =
        covers(pattern, prefix, true)
            ? covers(wider.pattern(), prefix, true)
            : covers(
                wider.pattern(), pattern.name(), pattern.patternType() == PatternType.PREFIXED);
    return coversResources
        && wider.pattern().resourceType() == pattern.resourceType()
        && allows(wider) == allows(acl)
        && List.of(EVERYONE, acl.entry().principal()).contains(wider.entry().principal())
        && List.of("*", acl.entry().host()).contains(wider.entry().host())
        && List.of(AclOperation.ALL, acl.entry().operation()).contains(wider.entry().operation());
  }

  /** Returns whether a pattern matches a name, or all names with a prefix. */
  private static boolean covers(ResourcePattern pattern, String name, boolean isPrefix) {
    return pattern.patternType() == PatternType.PREFIXED
        ? name.startsWith(pattern.name())
        : (pattern.name().equals(ResourcePattern.WILDCARD_RESOURCE)
            || (!isPrefix && pattern.name().equals(name)));
  }

  private static Difference describe(AclBinding acl, boolean onTarget) {
    var entry = acl.entry();
    var pattern = acl.pattern();
    var resource =
        pattern.resourceType() == ResourceType.CLUSTER
            ? "--cluster"
            : "--%s '%s' --resource-pattern-type %s"
                .formatted(
                    toOption(pattern.resourceType()),
                    pattern.name(),
                    toOption(pattern.patternType()));
    return new Difference(
        "acls:" + entry.principal(),
        "%s %s access, because only the %s has the ACL %s %s from host %s on %s %s %s."
            .formatted(
                entry.principal(),
                allows(acl) == onTarget ? "gains" : "loses",
                onTarget ? "target" : "source",
                entry.permissionType(),
                entry.operation(),
                entry.host(),
                pattern.patternType(),
                pattern.resourceType(),
                pattern.name()),
        "%7$s the target, run `kafka-acls.sh %1$s --%2$s-principal '%3$s' --%2$s-host '%4$s' --operation %5$s %6$s`"
            .formatted(
                onTarget ? "--remove" : "--add",
                toOption(entry.permissionType()),
                entry.principal(),
                entry.host(),
                SecurityUtils.operationName(entry.operation()),
                resource,
                onTarget && allows(acl)
                    ? "Unless this command or the mirror needs that ACL on"
                    : "On"));
  }

  private static String toOption(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
