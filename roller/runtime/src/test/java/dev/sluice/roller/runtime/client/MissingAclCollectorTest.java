// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.model.RollNode;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.junit.jupiter.api.Test;

class MissingAclCollectorTest {

  @Test
  void shouldNameControllerConnectionOnlyForDedicatedController() {
    assertThat(aclsAfterDenialBy(NodeRole.BROKER, NodeRole.CONTROLLER))
        .containsExactly("DescribeConfigs on Cluster");
    assertThat(aclsAfterDenialBy(NodeRole.CONTROLLER))
        .containsExactly("DescribeConfigs on Cluster, for the connection to the controllers");
  }

  private static List<String> aclsAfterDenialBy(NodeRole... roles) {
    var collector = new MissingAclCollector();
    collector.onClusterRequestFailed(
        MissingAclCollector.DESCRIBE_CONFIGS,
        new RollNode(1, Set.of(roles), Optional.empty()).requestRole(),
        new ExecutionException(new ClusterAuthorizationException("denied")));
    return collector.drain();
  }
}
