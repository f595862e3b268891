// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.config.ConfigApprovals;
import dev.sluice.roller.planner.config.DestructiveValue;
import dev.sluice.roller.planner.config.SecurityConfigs;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.CanaryStatus;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.ListenerProperty;
import dev.sluice.roller.planner.snapshot.ListenerReport;
import dev.sluice.roller.planner.snapshot.NodeChecks;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.Observed.Missing;
import dev.sluice.roller.planner.snapshot.VerificationGap;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks that clients can use a changed node as before. A <em>canary</em> is a client that the
 * roller runs, which keeps producing and consuming records on one partition for each broker.
 */
public record ClientChecks(NodeStatus node, Change change, RollPolicy policy) {

  /**
   * The fewest canary errors that can fail a node. Even a normal leader change makes one or two of
   * the canary's round trips fail.
   */
  private static final int MIN_CANARY_ERRORS = 3;

  private static final int MIN_CANARY_ROUND_TRIPS = 20;
  private static final double CANARY_RATE_FACTOR = 2;
  private static final double CANARY_RATE_MARGIN = 0.05;

  /** With a higher error rate before a change, a node could fail half its round trips and pass. */
  private static final double MAX_CANARY_RATE_BEFORE_CHANGE = 0.2;

  /**
   * The result for a node that was down before its change. Other nodes may still be down, so a
   * client's errors cannot be blamed on this node.
   */
  private static final CheckResult WAS_DOWN =
      new CheckResult.NotVerifiable("it was not serving before the change");

  /** Returns whether the run that changed a controller could connect to it, and this run cannot. */
  private static boolean hasLostConnection(NodeStatus node, Change change) {
    Optional<ListenerReport> report = node.checks().listeners().toOptional();
    return !change.baseline().listeners().isEmpty()
        && report.equals(Optional.of(ListenerReport.NO_CONNECTION));
  }

  /** Returns the properties that the node's listeners must still have. */
  public List<ListenerProperty> expectedListeners() {
    List<ListenerProperty> expected = new ArrayList<>(change.baseline().listeners());
    expected.removeIf(property -> policy.verify().ignoredListeners().contains(property.listener()));
    return expected;
  }

  /** Checks that every listener still does what it was confirmed to do before the change. */
  CheckResult listeners() {
    List<ListenerProperty> expected = expectedListeners();
    if (expected.isEmpty()) {
      // There is nothing to compare. UnverifiedChecks reports the listeners that were unreachable.
      return CheckResult.passed();
    }
    if (node.checks().listeners() instanceof Missing<ListenerReport>(String reason)) {
      return new CheckResult.Failing("its listeners cannot be listed: " + reason);
    }
    Optional<ListenerReport> report = observedAfterChange(node.checks().listeners());
    if (report.isEmpty()) {
      return new CheckResult.Pending("its listeners are not verified yet", 0);
    }
    Set<String> lost = report.get().findLost(expected);
    return lost.isEmpty() ? CheckResult.passed() : new CheckResult.Failing(String.join("; ", lost));
  }

  /** Checks that no security setting is weaker than before, unless the operator has approved it. */
  CheckResult security() {
    Map<String, String> before = change.baseline().security();
    if (before.isEmpty()) {
      // There is nothing to compare. UnverifiedChecks reports settings that could not be read.
      return change.nodeServedBefore() ? CheckResult.passed() : WAS_DOWN;
    }
    Optional<ListenerReport> report = observedAfterChange(node.checks().listeners());
    if (report.isEmpty() || report.get().security().isEmpty()) {
      return new CheckResult.Unconfirmed("its security settings have not been read yet");
    }
    Map<String, String> after = report.get().security();
    Optional<String> weakening = findWeakening(before, after, policy);
    if (weakening.isPresent()) {
      return CheckResult.defect(weakening.get());
    }
    Optional<String> hidden = SecurityConfigs.describeHidden(after);
    if (hidden.isPresent()) {
      return new CheckResult.NotVerifiable(VerificationGap.limit(hidden.get()));
    }
    return CheckResult.passed();
  }

  /** Describes the security settings that protect less than before, unless they are approved. */
  public static Optional<String> findWeakening(
      Map<String, String> before, Map<String, String> after, RollPolicy policy) {
    List<String> weakenedKeys = new ArrayList<>(SecurityConfigs.findWeakened(before, after));
    weakenedKeys.removeIf(key -> isApproved(newValue(key, after), policy.configApprovals()));
    if (weakenedKeys.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(describeWeakening(weakenedKeys, before, after));
  }

  private static DestructiveValue newValue(String key, Map<String, String> configs) {
    String value = configs.getOrDefault(key, "");
    return new DestructiveValue(key, value, value.equals(SecurityConfigs.HIDDEN));
  }

  private static boolean isApproved(DestructiveValue value, ConfigApprovals approvals) {
    return value.secret() ? approvals.allowsHiddenValue(value.key()) : approvals.allows(value);
  }

  private static String describeWeakening(
      List<String> keys, Map<String, String> before, Map<String, String> after) {
    var changes = new StringJoiner(", ");
    List<DestructiveValue> values = new ArrayList<>();
    for (String key : keys) {
      values.add(newValue(key, after));
      String from = describeValue(before.get(key));
      String to = describeValue(after.get(key));
      changes.add(key + " changed from " + from + " to " + to);
    }
    return "it is running with settings that may protect less than before: %s. Undo that change or, if you intend it, pass %s"
        .formatted(changes, DestructiveValue.option(values));
  }

  private static String describeValue(@Nullable String value) {
    return value == null || value.isBlank() ? "unset" : value;
  }

  /**
   * Checks the latest round trip and the error rate of every canary. The caller must consider
   * whether other brokers have caused a failure.
   *
   * @param startCounts each canary's counts from when the changed node first served it, by name
   */
  CheckResult canary(Map<String, CanaryStatus.Counts> startCounts, Controls controls) {
    if (!change.nodeServedBefore()) {
      return node.checks().canaries().isEmpty() ? CheckResult.passed() : WAS_DOWN;
    }
    CheckResult overall = CheckResult.passed();
    for (CanaryStatus canary : node.checks().canaries()) {
      CheckResult result = checkCanary(canary, countsAfterChange(canary, startCounts));
      Optional<String> sharedCause = controls.compareCanaryLogin(canary.name());
      if (result.failure().isPresent() && sharedCause.isPresent()) {
        overall = new CheckResult.SharedFailure(sharedCause.get(), result.failure().get(), 0);
      } else if (result.failure().isPresent()) {
        return result;
      } else if (overall.allowsNextCheck() && !(result instanceof CheckResult.Passed)) {
        overall = result; // Keep looking, because another canary may already have failed.
      }
    }
    return overall;
  }

  private CheckResult checkCanary(CanaryStatus canary, CanaryStatus.Counts after) {
    CanaryStatus.Counts before = countsBeforeChange(canary);
    if (after.disturbed() >= MIN_CANARY_ERRORS && errorRateRose(before, after)) {
      return CheckResult.defect(
          "%d of its %d round trips with the canary %s failed or needed a retry, against %d of %d before the change"
              .formatted(
                  after.disturbed(),
                  after.total(),
                  canary.name(),
                  before.disturbed(),
                  before.total()));
    }
    if (canary.error().isPresent()) {
      return new CheckResult.Failing(
          "it does not serve the canary " + canary.name() + ": " + canary.error().get());
    }
    if (canary.route() == CanaryStatus.Route.NO_PARTITION) {
      return new CheckResult.NotVerifiable(
          "it is cordoned, or its partition of the canary's topic was reassigned, so the canary does not use it");
    }
    boolean usedOldConnection = !isAfterChange(canary.connectedAt());
    boolean mustLead = !policy.isExempt(node.id(), SafetyRule.LEADERSHIP);
    boolean servedByOtherBroker = canary.route() != CanaryStatus.Route.OWN_BROKER;
    if (usedOldConnection || (mustLead && servedByOtherBroker)) {
      // A reassignment may have made another broker the preferred leader of the partition.
      return new CheckResult.Pending("it has not served the canary as a leader yet", 0);
    }
    if (after.needsKey() && !before.needsKey()) {
      return CheckResult.defect(
          "it now rejects the canary's records without a key; check log.cleanup.policy");
    }
    return CheckResult.passed();
  }

  /** Returns whether enough round trips show that the error rates are no worse than before. */
  boolean hasCanarySample(Map<String, CanaryStatus.Counts> startCounts) {
    if (!change.nodeServedBefore()) {
      return true; // There is no earlier error rate to compare with.
    }
    for (CanaryStatus canary : node.checks().canaries()) {
      CanaryStatus.Counts before = countsBeforeChange(canary);
      CanaryStatus.Counts after = countsAfterChange(canary, startCounts);
      if (after.total() < MIN_CANARY_ROUND_TRIPS || errorRateRose(before, after)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns the canary's counts from before the change. A canary that was added when the roll was
   * resumed has none. It is then assumed to have had no errors, and its topic to have required
   * record keys only if it does now.
   */
  private CanaryStatus.Counts countsBeforeChange(CanaryStatus canary) {
    var assumed = new CanaryStatus.Counts(0, 0, canary.counts().needsKey());
    return change.baseline().canaries().getOrDefault(canary.name(), assumed);
  }

  /** Returns the round trips since the changed node first served the canary; zero until then. */
  private static CanaryStatus.Counts countsAfterChange(
      CanaryStatus canary, Map<String, CanaryStatus.Counts> startCounts) {
    return canary.counts().minus(startCounts.getOrDefault(canary.name(), canary.counts()));
  }

  private static boolean errorRateRose(CanaryStatus.Counts before, CanaryStatus.Counts after) {
    return after.errorRate() > CANARY_RATE_FACTOR * before.errorRate() + CANARY_RATE_MARGIN;
  }

  /** Checks that the operator's verify hook, if there is one, has succeeded since the change. */
  CheckResult hook() {
    if (node.checks().hook().isEmpty()) {
      return CheckResult.passed();
    }
    if (!change.nodeServedBefore()) {
      return WAS_DOWN;
    }
    Optional<NodeChecks.HookResult> run = observedAfterChange(node.checks().hook().get());
    if (run.isEmpty()) {
      return new CheckResult.Pending("the verify hook has not passed yet", 0);
    }
    Optional<String> failure = run.get().failure();
    if (failure.isPresent() && run.get().temporary()) {
      return new CheckResult.Pending("the verify hook has not passed yet: " + failure.get(), 0);
    }
    if (failure.isPresent()) {
      return new CheckResult.Failing("its verify hook fails: " + failure.get());
    }
    return CheckResult.passed();
  }

  /**
   * Returns the command line options that an earlier run used to check this change and that this
   * run lacks, by check. Leaving out an option must not be a way around a failing check.
   */
  SortedMap<Check, String> findMissingOptions() {
    SortedMap<Check, String> missing = new TreeMap<>();
    if (hasLostConnection(node, change)) {
      missing.put(Check.LISTENERS, "a connection to the controllers");
    }
    if (change.nodeServedBefore()) {
      Set<String> missingCanaries = new TreeSet<>(change.baseline().canaries().keySet());
      node.checks().canaries().forEach(canary -> missingCanaries.remove(canary.name()));
      if (!missingCanaries.isEmpty()) {
        missing.put(Check.CANARY, "--canary " + String.join(" and ", missingCanaries));
      }
      if (change.baseline().hasHook() && node.checks().hook().isEmpty()) {
        missing.put(Check.HOOK, "--verify-command");
      }
    }
    Optional<Failure> failure = change.failure();
    boolean failedVersionCheck = failure.isPresent() && failure.get().check() == Check.VERSION;
    if (failedVersionCheck && policy.expectedVersion().isEmpty()) {
      missing.put(Check.VERSION, "--expect-version");
    }
    missing.keySet().removeAll(change.waived());
    return missing;
  }

  /** Describes a canary whose latest round trip has failed, on any broker's partition. */
  public static Optional<String> findCanaryFailure(ClusterSnapshot snapshot) {
    return findCanary(snapshot, canary -> canary.error().isPresent());
  }

  /** Describes a canary whose errors so far would hide those that a change of the node causes. */
  public static Optional<String> findNoisyCanary(NodeChecks checks) {
    for (CanaryStatus canary : checks.canaries()) {
      CanaryStatus.Counts counts = canary.counts();
      if (counts.errorRate() > MAX_CANARY_RATE_BEFORE_CHANGE) {
        return Optional.of(
            "%d of its %d round trips with the canary %s have failed or needed a retry, which is too many to notice a bad change"
                .formatted(counts.disturbed(), counts.total(), canary.name()));
      }
    }
    return Optional.empty();
  }

  /** Describes a canary that has failed for the given time, and has never worked in this run. */
  public static Optional<String> findUnusableCanary(ClusterSnapshot snapshot, Duration duration) {
    return findCanary(
        snapshot,
        canary -> canary.counts().clean() == 0 && canary.hasFailedFor(duration, snapshot.now()));
  }

  private static Optional<String> findCanary(
      ClusterSnapshot snapshot, Predicate<CanaryStatus> fails) {
    for (NodeStatus node : snapshot.nodes().values()) {
      for (CanaryStatus canary : node.checks().canaries()) {
        if (fails.test(canary)) {
          return Optional.of(describeFailure(canary, node.id(), snapshot));
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Describes a canary's error, after the other brokers that may explain it. A write also needs the
   * partition's followers, and a commit needs the group's coordinator.
   */
  public static String describeFailure(
      CanaryStatus canary, int brokerId, ClusterSnapshot snapshot) {
    String failure =
        "the canary %s fails on the partition of node %d: %s"
            .formatted(canary.name(), brokerId, canary.error().orElseThrow());
    Set<Integer> troubledIds = new TreeSet<>();
    for (NodeStatus other : snapshot.nodes().values()) {
      boolean isDown = !other.responds() || other.isFenced();
      boolean lags = snapshot.knownPartitions().outOfSyncCount(other.id()) > 0;
      if (other.id() != brokerId && other.isBroker() && (isDown || lags)) {
        troubledIds.add(other.id());
      }
    }
    if (troubledIds.isEmpty()) {
      return failure;
    }
    return "%s %s down, stalled or out of sync, which may be why %s"
        .formatted(
            PlannerMessageFormat.nodes(troubledIds),
            troubledIds.size() == 1 ? "is" : "are",
            failure);
  }

  /** Returns the value of an observation, unless it is missing or predates the change. */
  private <T> Optional<T> observedAfterChange(Observed<T> observed) {
    if (observed instanceof Known<T>(T value, Instant observedAt) && isAfterChange(observedAt)) {
      return Optional.of(value);
    }
    return Optional.empty();
  }

  /** Returns whether a time precedes neither the change nor the start of the node's process. */
  private boolean isAfterChange(Instant time) {
    return !time.isBefore(change.since()) && !node.processChangedAfter(time);
  }
}
