package dev.sluice.switchover.proxy.login;

import dev.sluice.proxy.upstream.Permission;
import dev.sluice.proxy.upstream.PermissionProbe;
import dev.sluice.switchover.protocol.LoginReport;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AclOperation;

/**
 * Works out from a source's ACLs what a user may do with the resources that move. A permission that
 * the ACLs do not rule out counts as allowed. Immutable; too slow for an event loop.
 */
final class SourceAccess {

  /**
   * Permissions that a client's login needs on the target.
   *
   * @param doubt why the client is only assumed to have these permissions on the source, and the
   *     remedy; empty if the client is known to have them
   */
  record Need(Set<Permission> permissions, Optional<String> doubt) {}

  private static final String REMEDY =
      ". To require fewer permissions, add logins to targetCluster, so that Sluice can probe them, or add ACLs on the source for ";

  private final Set<String> aclOnlyUsers;
  private final List<LoginReport.Acl> acls;
  private final Set<Permission> all;
  private final Set<Permission> withoutAcl;

  SourceAccess(LoginReport.Request source) {
    aclOnlyUsers = Set.copyOf(source.aclOnlyUsers());
    acls = source.acls();
    all =
        PermissionProbe.permissionsOn(source.topics(), source.groups(), source.transactionalIds());
    withoutAcl =
        source.deniesByDefault()
            ? Set.of()
            : select(it -> acls.stream().noneMatch(acl -> covers(acl, it)));
  }

  Set<Permission> all() {
    return all;
  }

  List<Need> unknown(String doubt) {
    return List.of(new Need(all, Optional.of(doubt)));
  }

  List<Need> ofUser(String name) {
    var principal = "User:" + name;
    if (acls.stream().noneMatch(acl -> acl.allow() && acl.principal().equals(principal))) {
      return unknown(
          "the source lists no ACL that allows "
              + principal
              + " anything, as for a super user or without an authorizer"
              + REMEDY
              + "that user");
    }
    if (!aclOnlyUsers.contains(name)) {
      return unknown(
          "Kafka does not show who is a super user. If the source's brokers do not have %s in super.users, and only ACLs give it access, add %s to aclOnlyUsers"
              .formatted(principal, name));
    }
    var own = acls.stream().filter(acl -> appliesTo(acl, principal)).toList();
    return List.of(
        new Need(select(it -> allows(own, it) && allows(own, it.toDescribe())), Optional.empty()),
        new Need(
            withoutAcl,
            Optional.of(
                "the source has no ACL for those resources, and the command cannot rule out allow.everyone.if.no.acl.found with DescribeConfigs on Cluster"
                    + REMEDY
                    + "everyone who uses those resources")));
  }

  private Set<Permission> select(Predicate<Permission> condition) {
    return all.stream().filter(condition).collect(Collectors.toSet());
  }

  /**
   * The client's address and the members of a group principal are unknown. So an ALLOW counts for
   * any host and any group, and a DENY counts only if it covers this user on all hosts.
   */
  private static boolean appliesTo(LoginReport.Acl acl, String principal) {
    boolean named = acl.principal().equals(principal) || acl.principal().equals("User:*");
    return acl.allow()
        ? (named || !acl.principal().startsWith("User:"))
        : (named && acl.host().equals("*"));
  }

  private static boolean allows(List<LoginReport.Acl> own, Permission permission) {
    var matching =
        own.stream()
            .filter(acl -> covers(acl, permission) && decides(acl, permission.operation()))
            .toList();
    return !matching.isEmpty() && matching.stream().allMatch(LoginReport.Acl::allow);
  }

  private static boolean covers(LoginReport.Acl acl, Permission permission) {
    return acl.type().equals(permission.type().name())
        && (acl.prefixed()
            ? permission.name().startsWith(acl.name())
            : (acl.name().equals("*") || acl.name().equals(permission.name())));
  }

  private static boolean decides(LoginReport.Acl acl, AclOperation operation) {
    return acl.operation().equals(operation.name())
        || switch (acl.operation()) {
          case "ALL" -> true;
          case "READ", "WRITE", "DELETE", "ALTER" ->
              acl.allow() && operation == AclOperation.DESCRIBE;
          case "ALTER_CONFIGS" -> acl.allow() && operation == AclOperation.DESCRIBE_CONFIGS;
          default -> false;
        };
  }
}
