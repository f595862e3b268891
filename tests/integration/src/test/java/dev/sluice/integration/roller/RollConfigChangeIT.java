// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.localcluster.CommandPlatformConfig;
import dev.sluice.localcluster.config.LocalClusterConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that a config change restarts a broker only if a dynamic update cannot apply it. */
@Tag("acceptance")
class RollConfigChangeIT {

  private static final String RETENTION = "log.retention.ms";
  private static final String READ_ONLY_KEY = "replica.fetch.backoff.ms";

  /** A broker rejects an update that more than doubles its four threads. */
  private static final String THREADS = "num.io.threads";

  @TempDir private Path dir;

  @Test
  void shouldRestartOnlyForReadOnlyConfigOrRejectedUpdate() throws Exception {
    try (var harness = RollTestHarness.start(LocalClusterConfig.isolated(1, 2), dir).withoutLock();
        var admin = new JavaClients(harness.kafka().bootstrapServers()).admin()) {
      var kafka = harness.kafka();
      // The revision command would ask for a restart after every change.
      harness.configure(
          CommandPlatformConfig.yaml(kafka, dir).replaceAll(" +revision:.*\n", "")
              + "configuration: { file: '%s/server-{id}/server.properties' }"
                  .formatted(kafka.dir()),
          RollTestHarness.POLICY);
      var before = harness.startCounts();
      var override =
          new AlterConfigOp(new ConfigEntry(RETENTION, "3600000"), AlterConfigOp.OpType.SET);
      JavaClients.getResult(
          admin.incrementalAlterConfigs(Map.of(broker(2), List.of(override))).all());

      kafka.node(1).updateProperties(Map.of(RETENTION, "7200000", THREADS, "8"));
      kafka.node(2).updateProperties(Map.of(RETENTION, "7200000"));
      harness.roll(
          "--overwrite-dynamic-config", RETENTION, "--allow-destructive-config", RETENTION);
      assertThat(harness.startsSince(before)).isEmpty();
      assertThat(configs(admin, 1)).containsEntry(RETENTION, "7200000").containsEntry(THREADS, "8");
      assertThat(configs(admin, 2)).containsEntry(RETENTION, "7200000");

      kafka.node(1).updateProperties(Map.of(READ_ONLY_KEY, "7"));
      assertThat(RollTestHarness.runSluice(List.of("roll", "plan", "-c", dir + "/roll.yaml")))
          .as("the advice omits the broker whose restart applies it")
          .contains(READ_ONLY_KEY + "=50 in the properties of node 2.");
      harness.roll();
      assertThat(harness.startsSince(before)).isEqualTo(Map.of(1, 1));
      assertThat(configs(admin, 1)).containsEntry(READ_ONLY_KEY, "7");

      kafka.node(2).updateProperties(Map.of(THREADS, "16"));
      assertThat(harness.roll()).contains("action on node 2 failed: ", "had no effect: " + THREADS);
      assertThat(harness.startsSince(before)).isEqualTo(Map.of(1, 1, 2, 1));
      assertThat(configs(admin, 2)).containsEntry(THREADS, "16");
    }
  }

  private static Map<String, String> configs(Admin admin, int brokerId) throws Exception {
    return JavaClients.getResult(admin.describeConfigs(List.of(broker(brokerId))).all())
        .values()
        .stream()
        .flatMap(config -> config.entries().stream())
        .collect(Collectors.toMap(ConfigEntry::name, entry -> String.valueOf(entry.value())));
  }

  private static ConfigResource broker(int id) {
    return new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(id));
  }
}
