package dev.sluice.switchover.protocol;

import java.util.List;
import java.util.Map;

/**
 * What one instance has found out about the logins of a switchover's target. Contains no secret.
 */
public record LoginReport(List<String> refusals, List<String> warnings, List<Login> logins) {

  /**
   * What the instance needs to know about the source.
   *
   * @param topics those that move, as do the groups and transactional IDs
   * @param scramUsers the mechanisms of each user
   * @param acls none if it withholds them or has no authorizer
   * @param deniesByDefault whether a resource without any ACL is known to be closed
   * @param aclOnlyUsers those who, according to the operator, have no access beyond their ACLs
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
   * @param name its principal if that is known, and otherwise its file
   * @param samePrincipal whether one of its clients has that principal on the source too
   * @param needed how many permissions, each for one operation on one resource, its clients need
   * @param granted how many of those the target has confirmed
   */
  public record Login(String name, boolean samePrincipal, int needed, int granted) {}

  public static LoginReport refused(String reason) {
    return new LoginReport(List.of(reason), List.of(), List.of());
  }
}
