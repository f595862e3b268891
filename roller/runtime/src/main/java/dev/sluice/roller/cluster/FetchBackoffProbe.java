package dev.sluice.roller.cluster;

import dev.sluice.planner.config.CurrentConfigEntry;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RollPlan;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recommends a shorter {@code replica.fetch.backoff.ms}.
 *
 * <p>A follower can learn of a new leader before the leader does. Its first fetch then fails, and
 * it waits for this backoff, during which no write with {@code acks=all} is acknowledged.
 */
public final class FetchBackoffProbe {

  private static final String KEY = "replica.fetch.backoff.ms";
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Logger LOG = LoggerFactory.getLogger(FetchBackoffProbe.class);

  private FetchBackoffProbe() {}

  /**
   * Returns the advice if the plan restarts a broker, the cluster has other brokers, and that
   * broker uses the default backoff.
   */
  public static Optional<String> advise(Admin admin, RollPlan plan) throws InterruptedException {
    var brokers = plan.nextDecision().nodes().stream().filter(NodeAssessment::isBroker).toList();
    var restarted =
        brokers.stream()
            .filter(broker -> broker.isReady() && restarts(plan, broker.nodeId()))
            .findFirst();
    if (brokers.size() < 2 || restarted.isEmpty()) {
      return Optional.empty();
    }
    try {
      return advise(NodeConfigProbe.describe(admin, restarted.get().nodeId(), TIMEOUT));
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("Cannot read {}", KEY, e);
      return Optional.empty();
    }
  }

  /** Gives no advice if the operator has set the property, to whatever value. */
  static Optional<String> advise(Map<String, CurrentConfigEntry> config) {
    var entry = config.get(KEY);
    if (entry == null || entry.source() != CurrentConfigEntry.Source.DEFAULT) {
      return Optional.empty();
    }
    return Optional.of(
        "Each broker restart can delay sends by about a second. To shorten that, set %s=50 in the brokers' properties."
            .formatted(KEY));
  }

  private static boolean restarts(RollPlan plan, int nodeId) {
    return plan.steps().stream()
        .anyMatch(step -> step.targets().get(nodeId) instanceof RequiredAction.Restart);
  }
}
