// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.audit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.apache.kafka.common.message.ApiMessageType.ListenerType;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

/** Makes whoever updates Kafka decide whether a new API belongs in the audit log. */
class AuditedApisTest {

  /** They change nothing. */
  private static final String READS =
      """
      Fetch ListOffsets OffsetFetch OffsetForLeaderEpoch ApiVersions DescribeGroups ListGroups
      DescribeAcls DescribeConfigs DescribeLogDirs DescribeDelegationToken ListPartitionReassignments
      DescribeClientQuotas DescribeUserScramCredentials DescribeQuorum DescribeCluster
      DescribeProducers DescribeTransactions ListTransactions ConsumerGroupDescribe
      ListConfigResources DescribeTopicPartitions ShareGroupDescribe StreamsGroupDescribe
      DescribeShareGroupOffsets
      """;

  /** Applications send them all the time. The guide names what they can change. */
  private static final String ORDINARY_TRAFFIC =
      """
      Produce Metadata FindCoordinator SaslHandshake SaslAuthenticate JoinGroup SyncGroup Heartbeat
      LeaveGroup ConsumerGroupHeartbeat ShareGroupHeartbeat ShareFetch ShareAcknowledge
      StreamsGroupHeartbeat StreamsGroupTopologyDescriptionUpdate InitProducerId AddPartitionsToTxn
      AddOffsetsToTxn TxnOffsetCommit EndTxn GetTelemetrySubscriptions PushTelemetry
      """;

  /** The proxy does not forward them. */
  private static final String BETWEEN_BROKERS =
      """
      InitializeShareGroupState ReadShareGroupState WriteShareGroupState DeleteShareGroupState
      ReadShareGroupStateSummary
      """;

  @Test
  void shouldAuditEveryApiThatIsNotListedAsHarmless() {
    var harmless = Set.of((READS + ORDINARY_TRAFFIC + BETWEEN_BROKERS).strip().split("\\s+", -1));

    assertThat(ApiKeys.apisForListener(ListenerType.BROKER))
        .filteredOn(api -> api.hasValidVersion() && !harmless.contains(api.name))
        .containsExactlyInAnyOrderElementsOf(AuditLogFilterFactory.DEFAULT_APIS);
  }

  @Test
  void shouldListAuditedApisInGuide() throws IOException {
    var guide = Files.readString(Path.of("../../docs/reference/audit-log.md"));

    assertThat(AuditLogFilterFactory.DEFAULT_APIS)
        .allSatisfy(api -> assertThat(guide).containsPattern("\\| .*\\b" + api.name + "\\b"));
  }
}
