// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.lock;

import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.AlterClientQuotasOptions;
import org.apache.kafka.clients.admin.DescribeClientQuotasOptions;
import org.apache.kafka.clients.admin.DescribeMetadataQuorumOptions;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.quota.ClientQuotaFilterComponent;

/**
 * Stores lock entries as client quotas (KIP-546) of a user that does not exist: the client ID is
 * the owner, and the value is the expiry.
 *
 * <p>Unlike a topic or a consumer group, a quota needs only the metadata quorum. It stays available
 * while partitions are not, which is when a broker must be repaired. Thread-safe.
 */
public record QuotaLockEntries(AdminClients clients, Duration timeout, String user)
    implements KafkaRollLock.Entries {
  public static final String ACLS =
      "AlterConfigs and DescribeConfigs on Cluster, for the roll's lock (or pass --no-lock if no other roller can run)";

  static final String USER = "sluice-roll-lock";

  /** Unlike the other quotas, this one adds no work to produce and fetch requests. */
  private static final String QUOTA = "controller_mutation_rate";

  /** Returns the entries of the lock. */
  public QuotaLockEntries(AdminClients clients, Duration timeout) {
    this(clients, timeout, USER);
  }

  /** Returns the entries of the {@link RollMark}s, which the lock must not take for its own. */
  public static QuotaLockEntries ofMarks(AdminClients clients, Duration timeout) {
    return new QuotaLockEntries(clients, timeout, "sluice-roll-mark");
  }

  @Override
  public long now() throws IOException, InterruptedException {
    var options = new DescribeMetadataQuorumOptions().timeoutMs((int) timeout.toMillis());
    QuorumInfo quorum = get(clients.brokers().describeMetadataQuorum(options).quorumInfo());
    // The leader reports its current time as the moment at which it was last caught up
    // (RaftUtil.toReplicaState).
    return quorum.voters().stream()
        .flatMapToLong(voter -> voter.lastCaughtUpTimestamp().stream())
        .max()
        .orElseThrow(() -> new IOException("the metadata quorum has no leader"));
  }

  @Override
  public Map<String, Long> read() throws IOException, InterruptedException {
    var filter =
        ClientQuotaFilter.containsOnly(
            List.of(
                ClientQuotaFilterComponent.ofEntity(ClientQuotaEntity.USER, user),
                ClientQuotaFilterComponent.ofEntityType(ClientQuotaEntity.CLIENT_ID)));
    var options = new DescribeClientQuotasOptions().timeoutMs((int) timeout.toMillis());
    Map<String, Long> expiries = new TreeMap<>();
    var quotasByEntity = get(clients.brokers().describeClientQuotas(filter, options).entities());
    for (var entry : quotasByEntity.entrySet()) {
      String owner = String.valueOf(entry.getKey().entries().get(ClientQuotaEntity.CLIENT_ID));
      long expiry = entry.getValue().getOrDefault(QUOTA, 0.0).longValue();
      expiries.put(owner, expiry);
    }
    return expiries;
  }

  @Override
  public void write(String owner, OptionalLong expiry) throws IOException, InterruptedException {
    var entity =
        new ClientQuotaEntity(
            Map.of(ClientQuotaEntity.USER, user, ClientQuotaEntity.CLIENT_ID, owner));
    var operation =
        new ClientQuotaAlteration.Op(
            QUOTA, expiry.isPresent() ? Double.valueOf((double) expiry.getAsLong()) : null);
    var options = new AlterClientQuotasOptions().timeoutMs((int) timeout.toMillis());
    var alteration = new ClientQuotaAlteration(entity, List.of(operation));
    get(clients.brokers().alterClientQuotas(List.of(alteration), options).all());
  }

  private <T> T get(KafkaFuture<T> future) throws IOException, InterruptedException {
    try {
      return AdminClients.get(future, timeout);
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException(
          AdminClients.isTimeout(e)
              ? "Kafka does not respond (a roll can go without the lock, with --no-lock)"
              : ParallelProbeRunner.errorMessage(e),
          e.getCause());
    }
  }
}
