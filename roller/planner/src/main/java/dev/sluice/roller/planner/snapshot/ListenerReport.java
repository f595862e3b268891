// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The result of connecting to each listener that a node advertises.
 *
 * @param checks ordered by listener and then by kind. A property is absent if an earlier failure
 *     kept it from being tested.
 * @param obstacle why the listeners cannot be listed, if trying again will not help
 * @param replicationEndpoint describes the inter-broker listener if Sluice reached the right node
 *     through it, and followers need no certificate, login or ACL that Sluice could not test
 * @param security the settings that {@link SecurityConfigs} compares; empty if they cannot be read
 * @param certificates what each TLS listener presented, if Sluice could reach it
 * @param replicaLagTime the node's {@code replica.lag.time.max.ms}; empty if it cannot be read
 * @param throttles the replication throttles that are set on the node
 */
public record ListenerReport(
    List<Check> checks,
    Optional<String> obstacle,
    Optional<String> replicationEndpoint,
    Map<String, String> security,
    List<ServedCertificate> certificates,
    Optional<Duration> replicaLagTime,
    Set<ReplicationThrottle> throttles) {

  public static final ListenerReport EMPTY =
      new ListenerReport(List.of(), Optional.empty(), Optional.empty());

  /** The report for a dedicated controller if this run has no connection to the controllers. */
  public static final ListenerReport NO_CONNECTION =
      unlisted(
          "access to a dedicated controller needs a connection to its listener (--bootstrap-controller and --controller-command-config), and metadata.version 3.7 or later");

  public ListenerReport {
    checks = List.copyOf(checks);
    certificates = List.copyOf(certificates);
    security = Collections.unmodifiableMap(new TreeMap<>(security));
    throttles = Set.copyOf(throttles);
  }

  /** Creates the report of a node without replication throttles. */
  public ListenerReport(
      List<Check> checks,
      Optional<String> obstacle,
      Optional<String> replicationEndpoint,
      Map<String, String> security,
      List<ServedCertificate> certificates,
      Optional<Duration> replicaLagTime) {
    this(checks, obstacle, replicationEndpoint, security, certificates, replicaLagTime, Set.of());
  }

  /** Creates a report without any of the node's settings or certificates. */
  public ListenerReport(
      List<Check> checks, Optional<String> obstacle, Optional<String> replicationEndpoint) {
    this(checks, obstacle, replicationEndpoint, Map.of(), List.of(), Optional.empty());
  }

  public static ListenerReport unlisted(String obstacle) {
    return new ListenerReport(List.of(), Optional.of(obstacle), Optional.empty());
  }

  /**
   * The test of one property.
   *
   * @param address the advertised {@code host:port}
   * @param failure why the property does not hold or cannot be confirmed
   * @param lacksCredentials whether the test failed because Sluice has no login, certificate or ACL
   *     for the listener
   */
  public record Check(
      ListenerProperty property,
      String address,
      Optional<String> failure,
      boolean lacksCredentials) {

    public Check(ListenerProperty property, String address, Optional<String> failure) {
      this(property, address, failure, false);
    }
  }

  /** Returns the properties that hold. */
  public List<ListenerProperty> confirmed() {
    return checks.stream().filter(check -> check.failure().isEmpty()).map(Check::property).toList();
  }

  /** Describes the first lost property of each listener, in clauses that start with "its". */
  public Set<String> findLost(List<ListenerProperty> expected) {
    Set<String> losses = new LinkedHashSet<>();
    findFirstLost(expected).forEach(property -> losses.add(describeLoss(property)));
    return losses;
  }

  /** Returns the first lost property of each listener, which explains the later ones. */
  public List<ListenerProperty> findFirstLost(List<ListenerProperty> expected) {
    List<ListenerProperty> confirmed = confirmed();
    Set<String> listeners = new HashSet<>();
    List<ListenerProperty> lost = new ArrayList<>();
    for (ListenerProperty property : expected) {
      if (!confirmed.contains(property) && listeners.add(property.listener())) {
        lost.add(property);
      }
    }
    return lost;
  }

  /** Returns those of the properties whose test has failed, or all if Sluice was locked out. */
  public Set<ListenerProperty> findFailed(List<ListenerProperty> properties) {
    if (obstacle.isPresent()) {
      return Set.copyOf(properties);
    }
    Set<ListenerProperty> failed = new HashSet<>();
    for (Check check : checks) {
      if (check.failure().isPresent() && properties.contains(check.property())) {
        failed.add(check.property());
      }
    }
    return failed;
  }

  private String describeLoss(ListenerProperty lost) {
    if (obstacle.isPresent()) {
      return "its listeners cannot be listed: " + obstacle.get();
    }
    List<Check> ofListener =
        checks.stream()
            .filter(check -> check.property().listener().equals(lost.listener()))
            .toList();
    if (ofListener.isEmpty()) {
      return "its listener %s is no longer advertised".formatted(lost.listener());
    }
    String listener = lost.listener() + " at " + ofListener.getFirst().address();
    String loss = "its listener " + listener + " no longer " + lost.predicate();
    for (Check check : ofListener) {
      if (check.property().equals(lost) && check.failure().isPresent()) {
        return loss + " (" + check.failure().get() + ")";
      }
    }
    return loss;
  }
}
