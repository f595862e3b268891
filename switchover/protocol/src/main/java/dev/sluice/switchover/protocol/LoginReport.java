package dev.sluice.switchover.protocol;

import java.util.List;
import java.util.Map;

/**
 * The result of one instance's check of the broker logins for a switchover's target. Contains no
 * secret.
 */
public record LoginReport(List<String> refusals, List<String> warnings, List<Login> logins) {

  /**
   * What the instance needs to know about the source.
   *
   * @param topics the topics that move. The groups and transactional IDs are also those that move.
   * @param scramUsers the SCRAM mechanisms for which each user has credentials on the source
   * @param acls the source's ACLs, or none if the source refuses to list them or has no authorizer
   * @param deniesByDefault whether the source is known to deny access to a resource without any ACL
   * @param aclOnlyUsers the users who, according to the operator, have no access beyond their ACLs
   */
  public record Request(
      List<String> topics,
      List<String> groups,
      List<String> transactionalIds,
      Map<String, List<String>> scramUsers,
      List<Acl> acls,
      boolean deniesByDefault,
      List<String> aclOnlyUsers) {}

  /** An ACL, with Kafka's names for the resource type and the operation. */
  public record Acl(
      String type,
      String name,
      boolean prefixed,
      String principal,
      String host,
      String operation,
      boolean allow) {}

  /**
   * A login that every live broker of the target has accepted.
   *
   * @param name the login's principal if it is known, and otherwise the login's file
   * @param samePrincipal whether a client of this login has the same principal on the source
   * @param needed how many permissions the login's clients need. A permission is one operation on
   *     one resource.
   * @param granted how many of the needed permissions the target has confirmed
   */
  public record Login(String name, boolean samePrincipal, int needed, int granted) {}

  public static LoginReport refused(String reason) {
    return new LoginReport(List.of(reason), List.of(), List.of());
  }
}
