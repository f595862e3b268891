package dev.sluice.planner.verify;

import dev.sluice.planner.change.Change;
import dev.sluice.planner.change.Check;
import dev.sluice.planner.change.Restart;
import dev.sluice.planner.config.SecurityConfigs;
import dev.sluice.planner.model.SafetyRule;
import dev.sluice.planner.observe.CanaryStatus;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.observe.ListenerProperty;
import dev.sluice.planner.observe.ListenerReport;
import dev.sluice.planner.observe.NodeChecks;
import dev.sluice.planner.observe.NodeStatus;
import dev.sluice.planner.observe.Observed.Known;
import dev.sluice.planner.observe.Observed.Missing;
import dev.sluice.planner.observe.PlatformStatus;
import dev.sluice.planner.policy.RollPolicy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Checks that clients can use a changed node as before. */
public final class ClientChecks {

  /** A leader change disturbs a round trip or two. */
  private static final int MIN_CANARY_ERRORS = 3;

  private static final int MIN_CANARY_ROUND_TRIPS = 20;
  private static final double CANARY_RATE_FACTOR = 2;
  private static final double CANARY_RATE_MARGIN = 0.05;

  /** Clients may need other nodes that are still down. */
  private static final CheckResult WAS_DOWN =
      new CheckResult.NotVerifiable("it was not serving before the change");

  private final NodeStatus node;
  private final Change change;
  private final RollPolicy policy;

  ClientChecks(NodeStatus node, Change change, RollPolicy policy) {
    this.node = node;
    this.change = change;
    this.policy = policy;
  }

  CheckResult listeners() {
    List<ListenerProperty> expected =
        change.baseline().listeners().stream()
            .filter(property -> !policy.verify().ignoredListeners().contains(property.listener()))
            .toList();
    if (expected.isEmpty()) {
      return CheckResult.passed(); // UnverifiedChecks lists what could not be confirmed before.
    }
    return switch (node.checks().listeners()) {
      case Missing<ListenerReport>(String reason) ->
          new CheckResult.Failing("its listeners cannot be listed: " + reason);
      case Known<ListenerReport>(ListenerReport report, Instant at) when isFresh(at) ->
          report
              .findLost(expected)
              .<CheckResult>map(CheckResult.Failing::new)
              .orElse(CheckResult.passed());
      case Known<ListenerReport> _ ->
          new CheckResult.Pending("its listeners are not verified yet", 0);
    };
  }

  /** Runs after {@link #listeners}, whose report it uses. */
  CheckResult security() {
    Map<String, String> before = change.baseline().security();
    if (before.isEmpty()) {
      // UnverifiedChecks says so if the settings could not be read.
      return servedBefore() ? CheckResult.passed() : WAS_DOWN;
    }
    if (!(node.checks().listeners() instanceof Known<ListenerReport>(var report, Instant at))
        || !isFresh(at)
        || report.security().isEmpty()) {
      return new CheckResult.Unconfirmed("its security settings have not been read yet");
    }
    Map<String, String> now = report.security();
    List<String> keys = new ArrayList<>(SecurityConfigs.findWeakened(before, now));
    keys.removeIf(policy.configApprovals()::allowsDestructive);
    if (keys.isEmpty()) {
      List<String> hidden = SecurityConfigs.findHidden(now);
      return hidden.isEmpty()
          ? CheckResult.passed()
          : new CheckResult.NotVerifiable("Kafka hides the value of " + String.join(", ", hidden));
    }
    return CheckResult.defect(
        "it may protect less than before: %s. If you intend that, pass --allow-destructive-config %s"
            .formatted(
                keys.stream()
                    .map(
                        key ->
                            "%s changed from %s to %s"
                                .formatted(key, describe(before.get(key)), describe(now.get(key))))
                    .collect(Collectors.joining(", ")),
                String.join(",", keys)));
  }

  private static String describe(@Nullable String value) {
    return value == null || value.isBlank() ? "unset" : value;
  }

  CheckResult coordinators() {
    return switch (node.checks().coordinatorsLoaded()) {
      case Missing<Boolean>(String reason) ->
          new CheckResult.Unconfirmed("its coordinators cannot be checked: " + reason);
      case Known<Boolean>(Boolean loaded, _) ->
          loaded
              ? CheckResult.passed()
              : new CheckResult.Unconfirmed("its group or transaction coordinators are loading");
    };
  }

  /**
   * Checks the latest round trip of each canary, and its error rate since the given counts.
   *
   * @param start by name; empty until the node has served the canaries
   */
  CheckResult canary(Map<String, CanaryStatus.Counts> start) {
    if (!servedBefore()) {
      return node.checks().canaries().isEmpty() ? CheckResult.passed() : WAS_DOWN;
    }
    boolean mustLead = !policy.isExempt(node.id(), SafetyRule.LEADERSHIP);
    CheckResult result = CheckResult.passed();
    for (CanaryStatus canary : node.checks().canaries()) {
      CanaryStatus.Counts before = before(canary);
      CanaryStatus.Counts since =
          canary.counts().minus(start.getOrDefault(canary.name(), canary.counts()));
      if (since.disturbed() >= MIN_CANARY_ERRORS && isWorse(since, before)) {
        return CheckResult.defect(
            "%d of its %d round trips with the canary %s failed or needed a retry, against %d of %d before the change"
                .formatted(
                    since.disturbed(),
                    since.total(),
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
            "it is cordoned, so the canary's topic has no partition on it");
      }
      if (!isFresh(canary.connectedAt())
          || (mustLead && canary.route() != CanaryStatus.Route.OWN_BROKER)) {
        result = new CheckResult.Pending("it has not served the canary as a leader yet", 0);
      } else if (since.needsKey() && !before.needsKey()) {
        return CheckResult.defect(
            "it now rejects the canary's records without a key; check log.cleanup.policy");
      }
    }
    return result;
  }

  /** Returns whether enough round trips show that the error rates are no worse than before. */
  boolean hasCanarySample(Map<String, CanaryStatus.Counts> start) {
    return !servedBefore()
        || node.checks().canaries().stream()
            .allMatch(
                canary -> {
                  var since =
                      canary.counts().minus(start.getOrDefault(canary.name(), canary.counts()));
                  return since.total() >= MIN_CANARY_ROUND_TRIPS && !isWorse(since, before(canary));
                });
  }

  /**
   * A canary that the change did not begin with is held to no errors, and to its own kind of
   * record.
   */
  private CanaryStatus.Counts before(CanaryStatus canary) {
    return change
        .baseline()
        .canaries()
        .getOrDefault(canary.name(), new CanaryStatus.Counts(0, 0, canary.counts().needsKey()));
  }

  private static boolean isWorse(CanaryStatus.Counts since, CanaryStatus.Counts before) {
    return since.errorRate() > CANARY_RATE_FACTOR * before.errorRate() + CANARY_RATE_MARGIN;
  }

  CheckResult hook() {
    if (node.checks().hook().isEmpty()) {
      return CheckResult.passed();
    }
    if (!servedBefore()) {
      return WAS_DOWN;
    }
    if (node.checks().hook().get() instanceof Known<NodeChecks.HookResult>(var run, Instant at)
        && isFresh(at)) {
      return run.failure().isEmpty()
          ? CheckResult.passed()
          : new CheckResult.Failing("its verify hook fails: " + run.failure().get());
    }
    return new CheckResult.Pending("the verify hook has not passed yet", 0);
  }

  /** Names the checks that the change began with or failed, and that this run lacks. */
  SortedMap<Check, String> findMissing() {
    SortedMap<Check, String> missing = new TreeMap<>();
    Set<String> canaries = new TreeSet<>(change.baseline().canaries().keySet());
    node.checks().canaries().forEach(canary -> canaries.remove(canary.name()));
    if (servedBefore() && !canaries.isEmpty()) {
      missing.put(Check.CANARY, "--canary " + String.join(" and ", canaries));
    }
    if (servedBefore() && change.baseline().hasHook() && node.checks().hook().isEmpty()) {
      missing.put(Check.HOOK, "--verify-command");
    }
    if (policy.expectedVersion().isEmpty()
        && change.failure().filter(failure -> failure.check() == Check.VERSION).isPresent()) {
      missing.put(Check.VERSION, "--expect-version");
    }
    missing.keySet().removeAll(change.waived());
    return missing;
  }

  /** Describes a canary that has failed for at least the given time, on any broker's partition. */
  public static Optional<String> findCanaryFailure(ClusterSnapshot snapshot, Duration duration) {
    return snapshot.nodes().values().stream()
        .flatMap(
            node ->
                node.checks().canaries().stream()
                    .filter(canary -> canary.hasFailedFor(duration, snapshot.now()))
                    .map(canary -> describe(canary, node.id())))
        .findFirst();
  }

  static String describe(CanaryStatus canary, int brokerId) {
    return "the canary %s fails on the partition of node %d: %s"
        .formatted(canary.name(), brokerId, canary.error().orElseThrow());
  }

  private boolean servedBefore() {
    return change.restart().map(Restart::interruptedService).orElse(true);
  }

  /** Returns whether a check began after both the change and the node's process. */
  private boolean isFresh(Instant startedAt) {
    return !startedAt.isBefore(change.since())
        && !(node.platform() instanceof Known<PlatformStatus>(var process, _)
            && startedAt.isBefore(process.localSince()));
  }
}
