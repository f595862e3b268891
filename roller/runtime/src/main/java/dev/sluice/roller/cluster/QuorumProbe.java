package dev.sluice.roller.cluster;

import dev.sluice.planner.config.CurrentConfigEntry;
import dev.sluice.planner.observe.QuorumStatus;
import dev.sluice.planner.observe.QuorumStatus.Replica;
import dev.sluice.roller.cluster.client.AdminClients;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.DescribeMetadataQuorumOptions;
import org.apache.kafka.clients.admin.QuorumInfo;

/** Describes the metadata quorum. */
final class QuorumProbe {

  private static final String FETCH_TIMEOUT_CONFIG = "controller.quorum.fetch.timeout.ms";

  /** Kafka's default, used if the leader's value cannot be read. */
  private static final Duration DEFAULT_FETCH_TIMEOUT = Duration.ofSeconds(2);

  /** Reading the fetch timeout is optional, so it must not use up the time of the observation. */
  private static final int CONFIG_TIMEOUT_DIVISOR = 4;

  private QuorumProbe() {}

  static QuorumStatus describe(AdminClients adminClients, Duration timeout)
      throws ExecutionException, InterruptedException, TimeoutException {
    var options = new DescribeMetadataQuorumOptions().timeoutMs((int) timeout.toMillis());
    QuorumInfo quorum =
        AdminClients.get(
            adminClients.quorum().describeMetadataQuorum(options).quorumInfo(), timeout);
    if (quorum.leaderId() < 0) {
      // One node's view does not prove that the quorum has no leader.
      throw new ExecutionException(
          new IllegalStateException("the queried node reports no active controller"));
    }
    return new QuorumStatus(
        OptionalInt.of(quorum.leaderId()),
        replicas(quorum.voters()),
        replicas(quorum.observers()),
        fetchTimeout(adminClients, quorum.leaderId(), timeout.dividedBy(CONFIG_TIMEOUT_DIVISOR)));
  }

  private static List<Replica> replicas(List<QuorumInfo.ReplicaState> states) {
    return states.stream()
        .map(
            state ->
                new Replica(
                    state.replicaId(),
                    new UUID(
                        state.replicaDirectoryId().getMostSignificantBits(),
                        state.replicaDirectoryId().getLeastSignificantBits()),
                    state.lastCaughtUpTimestamp().orElse(QuorumStatus.UNKNOWN_TIMESTAMP)))
        .toList();
  }

  private static Duration fetchTimeout(AdminClients adminClients, int leaderId, Duration timeout)
      throws InterruptedException {
    try {
      // The broker client would wait for a dedicated controller to register as a broker.
      if (adminClients.controllers().isEmpty()
          && AdminClients.get(adminClients.brokers().describeCluster().nodes(), timeout).stream()
              .noneMatch(broker -> broker.id() == leaderId)) {
        return DEFAULT_FETCH_TIMEOUT;
      }
      CurrentConfigEntry entry =
          NodeConfigProbe.describe(adminClients.quorum(), leaderId, timeout)
              .get(FETCH_TIMEOUT_CONFIG);
      return entry == null || entry.value() == null
          ? DEFAULT_FETCH_TIMEOUT
          : Duration.ofMillis(Long.parseLong(entry.value()));
    } catch (ExecutionException | TimeoutException | NumberFormatException _) {
      return DEFAULT_FETCH_TIMEOUT;
    }
  }
}
