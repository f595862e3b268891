// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.client.TestAdminClients;
import dev.sluice.roller.runtime.model.RollNode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;

class CanaryTopicTest {
  @Test
  void shouldPutLeaderFirstAndSpreadReplicasOverRacks() {
    var brokers = brokers("a", "a", "b", "b", "c", "c");

    assertThat(CanaryTopic.assign(brokers.get(0), brokers, 3)).containsExactly(0, 2, 4);
    assertThat(CanaryTopic.assign(brokers.get(5), brokers, 3)).containsExactly(5, 0, 2);
  }

  @Test
  void shouldFillUpWithNextBrokersIfRacksAreFew() {
    var twoRacks = brokers("a", "a", "a", "b");
    var noRacks = brokers("", "", "", "");

    assertThat(CanaryTopic.assign(twoRacks.get(1), twoRacks, 3)).containsExactly(1, 3, 2);
    assertThat(CanaryTopic.assign(noRacks.get(3), noRacks, 3)).containsExactly(3, 0, 1);
  }

  @Test
  void shouldChooseGroupThatBrokerCoordinatesOrElseAny() throws Exception {
    var offsets =
        IntStream.range(0, 50)
            .mapToObj(
                partition -> {
                  var replicas = List.of(new Node(partition % 7, "kafka", 9092));
                  return new TopicPartitionInfo(partition, Node.noNode(), replicas, List.of());
                })
            .toList();
    try (var clients = TestAdminClients.plaintext("127.0.0.1:1", Optional.empty())) {
      var topic = new CanaryTopic("probe", clients, List.of(), Duration.ofMinutes(1));

      for (int brokerId = 0; brokerId < 7; brokerId++) {
        var group = topic.group(brokerId, offsets);
        assertThat(group).startsWith("probe-" + brokerId + "-");
        assertThat(Utils.abs(group.hashCode()) % 50 % 7).as(group).isEqualTo(brokerId);
      }
      assertThat(topic.group(7, offsets)).isEqualTo("probe-7-0");
      assertThat(topic.group(1, List.of())).isEqualTo("probe-1-0");
    }
  }

  private static List<RollNode> brokers(String... racks) {
    return IntStream.range(0, racks.length)
        .mapToObj(
            id ->
                new RollNode(id, Set.of(NodeRole.BROKER), Optional.empty())
                    .withRack(Optional.of(racks[id]).filter(rack -> !rack.isEmpty())))
        .toList();
  }
}
