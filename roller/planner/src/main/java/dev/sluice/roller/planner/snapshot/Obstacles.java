// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Conditions outside the nodes that keep a roll from proceeding or completing.
 *
 * @param concurrentRoll why another tool or operator appears to be restarting nodes
 * @param lockFailure why the roller does not hold the cluster's lock now
 * @param missingAcls missing cluster ACLs that make requests fail, so that retrying is futile
 * @param permanentErrors authentication, authorization and version errors that have persisted
 * @param expiredCertificates those that keep a restarted node from connecting to the others
 * @param unmanagedNodes by node ID, why a member of the cluster is not among the nodes
 * @param pause whether the operator has paused the roll
 * @param otherRolls empty for a roll, which has taken the lock and has read the marks itself
 */
public record Obstacles(
    Optional<String> concurrentRoll,
    Optional<String> lockFailure,
    List<String> missingAcls,
    List<String> permanentErrors,
    List<ExpiredCertificate> expiredCertificates,
    Map<Integer, String> unmanagedNodes,
    Pause pause,
    List<OtherRoll> otherRolls) {

  public static final Obstacles NONE =
      new Obstacles(
          Optional.empty(),
          Optional.empty(),
          List.of(),
          List.of(),
          List.of(),
          Map.of(),
          Pause.NONE,
          List.of());

  public Obstacles {
    missingAcls = List.copyOf(missingAcls);
    permanentErrors = List.copyOf(permanentErrors);
    expiredCertificates = List.copyOf(expiredCertificates);
    unmanagedNodes = Collections.unmodifiableMap(new TreeMap<>(unmanagedNodes));
  }

  public Obstacles withConcurrentRoll(Optional<String> description) {
    return new Obstacles(
        description,
        lockFailure,
        missingAcls,
        permanentErrors,
        expiredCertificates,
        unmanagedNodes,
        pause,
        otherRolls);
  }

  public Obstacles withLockFailure(String reason) {
    return new Obstacles(
        concurrentRoll,
        Optional.of(reason),
        missingAcls,
        permanentErrors,
        expiredCertificates,
        unmanagedNodes,
        pause,
        otherRolls);
  }

  public Obstacles withUnmanagedNodes(Map<Integer, String> reasons) {
    return new Obstacles(
        concurrentRoll,
        lockFailure,
        missingAcls,
        permanentErrors,
        expiredCertificates,
        reasons,
        pause,
        otherRolls);
  }

  public Obstacles withExpiredCertificates(List<ExpiredCertificate> certificates) {
    return new Obstacles(
        concurrentRoll,
        lockFailure,
        missingAcls,
        permanentErrors,
        certificates,
        unmanagedNodes,
        pause,
        otherRolls);
  }

  public Obstacles withPause(Pause newPause) {
    return new Obstacles(
        concurrentRoll,
        lockFailure,
        missingAcls,
        permanentErrors,
        expiredCertificates,
        unmanagedNodes,
        newPause,
        otherRolls);
  }

  public Obstacles withOtherRolls(List<OtherRoll> rolls) {
    return new Obstacles(
        concurrentRoll,
        lockFailure,
        missingAcls,
        permanentErrors,
        expiredCertificates,
        unmanagedNodes,
        pause,
        rolls);
  }

  /** Returns a copy that also has the given missing ACLs and permanent errors. */
  public Obstacles plusErrors(List<String> acls, List<String> errors) {
    return new Obstacles(
        concurrentRoll,
        lockFailure,
        Stream.concat(missingAcls.stream(), acls.stream()).toList(),
        Stream.concat(permanentErrors.stream(), errors.stream()).toList(),
        expiredCertificates,
        unmanagedNodes,
        pause,
        otherRolls);
  }
}
