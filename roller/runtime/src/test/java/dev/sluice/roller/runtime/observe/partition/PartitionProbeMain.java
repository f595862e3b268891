// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.partition;

import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.client.TestAdminClients;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.Node;

/** Runs the partition probe in a separate JVM so that a test can limit its heap. */
final class PartitionProbeMain {

  private PartitionProbeMain() {}

  public static void main(String[] arguments) throws Exception {
    try (AdminClients adminClients = TestAdminClients.plaintext(arguments[0], Optional.empty())) {
      var brokers = adminClients.brokers().describeCluster().nodes().get();
      var scope =
          new PartitionProbe.Scope(
              brokers,
              brokers.stream().map(Node::id).collect(Collectors.toSet()),
              Set.of(),
              Optional.empty(),
              Map.of(0, new ReplicationProbe()));
      for (int iteration = 1; iteration <= 2; iteration++) {
        var table = PartitionProbe.describe(adminClients, scope, Duration.ofSeconds(60));
        System.out.printf(
            "probe %d: %d partitions, %d bytes%n", iteration, table.count(), table.sizeInBytes());
      }
    }
  }
}
