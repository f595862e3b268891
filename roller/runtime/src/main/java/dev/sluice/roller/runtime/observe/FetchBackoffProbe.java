// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import dev.sluice.roller.planner.config.CurrentConfigEntry;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.runtime.client.NodeConfigProbe;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recommends a shorter {@code replica.fetch.backoff.ms}.
 *
 * <p>A follower can learn of a new leader before the leader does. Its first fetch then fails, and
 * it waits for this backoff (AbstractFetcherThread.handlePartitionsWithErrors), during which no
 * write with {@code acks=all} is acknowledged.
 */
public final class FetchBackoffProbe {

  private static final String KEY = "replica.fetch.backoff.ms";
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Logger LOG = LoggerFactory.getLogger(FetchBackoffProbe.class);

  private FetchBackoffProbe() {}

  /**
   * Returns the advice if the cluster has several brokers and the plan restarts at least one. The
   * advice names the ready brokers that use the default backoff and have no pending change to it.
   * Returns nothing if there are no such brokers, or if a broker's config cannot be read.
   */
  public static Optional<String> advise(Admin admin, RollPlan plan) throws InterruptedException {
    var brokers = plan.nextDecision().nodes().stream().filter(NodeAssessment::isBroker).toList();
    if (brokers.size() < 2
        || brokers.stream().noneMatch(broker -> restarts(plan, broker.nodeId()))) {
      return Optional.empty();
    }
    Map<Integer, Map<String, CurrentConfigEntry>> configs = new HashMap<>();
    try {
      for (var broker : brokers) {
        if (broker.isReady() && !changesBackoff(broker)) {
          configs.put(broker.nodeId(), NodeConfigProbe.describe(admin, broker.nodeId(), TIMEOUT));
        }
      }
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("Cannot read {}", KEY, e);
      return Optional.empty();
    }
    return advise(configs);
  }

  /** Names the brokers that have no explicit value for the property. */
  static Optional<String> advise(Map<Integer, Map<String, CurrentConfigEntry>> configsByBroker) {
    var ids =
        configsByBroker.entrySet().stream()
            .filter(broker -> isDefault(broker.getValue().get(KEY)))
            .map(Map.Entry::getKey)
            .sorted()
            .toList();
    if (ids.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "Each change of a leader can delay sends by an extra second. To avoid that, set %s=50 in the properties of %s."
            .formatted(KEY, PlannerMessageFormat.nodes(ids)));
  }

  private static boolean changesBackoff(NodeAssessment broker) {
    return broker.configChanges().stream().anyMatch(change -> change.key().equals(KEY));
  }

  private static boolean isDefault(@Nullable CurrentConfigEntry entry) {
    return entry != null && entry.source() == CurrentConfigEntry.Source.DEFAULT;
  }

  private static boolean restarts(RollPlan plan, int nodeId) {
    return plan.steps().stream()
        .anyMatch(step -> step.targets().get(nodeId) instanceof RequiredAction.Restart);
  }
}
