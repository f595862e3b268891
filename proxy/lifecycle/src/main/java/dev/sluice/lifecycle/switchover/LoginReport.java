package dev.sluice.lifecycle.switchover;

import java.util.List;
import java.util.Map;

/**
 * What one instance has found out about the logins of a switchover's target. Contains no secret.
 *
 * @param trialMs how long it took to try them, which an attempt does again
 */
public record LoginReport(
    List<String> refusals, List<String> warnings, List<Login> logins, long trialMs) {

  /**
   * What the instance needs to know.
   *
   * @param topics those that move
   * @param scramUsers the mechanisms of each user of the source
   */
  public record Request(List<String> topics, Map<String, List<String>> scramUsers) {}

  /**
   * A login that every live broker of the target has accepted.
   *
   * @param name its principal if that is known, and otherwise its file
   * @param samePrincipal whether one of its clients has that principal on the source too
   * @param inUse whether one of its clients is connected
   * @param operations for each ACL operation, on how many of the topics it is allowed
   */
  public record Login(
      String name, boolean samePrincipal, boolean inUse, Map<String, Integer> operations) {}

  public static LoginReport refused(String reason) {
    return new LoginReport(List.of(reason), List.of(), List.of(), 0);
  }
}
