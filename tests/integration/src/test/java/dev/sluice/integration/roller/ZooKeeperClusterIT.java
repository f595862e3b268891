// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.integration.fixture.ZooKeeperCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the roller against a broker in ZooKeeper mode. */
@Tag("acceptance")
class ZooKeeperClusterIT {
  @TempDir private Path directory;

  @ParameterizedTest
  @EnumSource(names = {"V2_8", "V3_9"})
  void shouldRejectZooKeeperCluster(KafkaVersion version) throws Exception {
    try (var cluster = ZooKeeperCluster.start(directory, version, 1, List.of(), Map.of())) {
      var address = cluster.bootstrapServers("PLAINTEXT");
      var file =
          Files.writeString(
              directory.resolve("roll.yaml"),
              """
              kafka: { bootstrapServers: '%s' }
              platform: { command: { status: [echo, state=running], restart: ['false'] } }
              nodes: [ { id: 1, roles: [broker] } ]
              stateDir: state
              """
                  .formatted(address));
      assertRejected("roll", "run", "-c", file.toString(), "--reason", "test");
      assertRejected("roll", "plan", "--bootstrap-server", address);
    }
  }

  private static void assertRejected(String... arguments) throws Exception {
    try (var roll = SluiceProcess.start(arguments)) {
      assertThat(roll.awaitExit()).as(roll.output()).isEqualTo(1);
      assertThat(roll.output()).contains("Broker 1 runs in ZooKeeper mode", "only KRaft clusters");
    }
  }
}
