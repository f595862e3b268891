package dev.sluice.integration.roller;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.localcluster.LocalClusterConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that the roller restarts a broker that does not apply a dynamic update. */
@Tag("acceptance")
class RollRestartFallbackIT {

  private static final Duration ROLL_TIMEOUT = Duration.ofMinutes(8);

  /** A broker rejects an update that more than doubles its thread count. */
  private static final String KEY = "num.io.threads";

  private static final String DESIRED_VALUE = "8";
  private static final int REJECTING_NODE_ID = 2;

  @TempDir private Path dir;

  @Test
  void shouldRestartOnlyTheNodeThatRejectsAnUpdate() throws Exception {
    var clusterConfig =
        LocalClusterConfig.isolated(1, 3).withNodeProperty(REJECTING_NODE_ID, KEY, "2");
    try (var harness = RollTestHarness.start(clusterConfig, dir)) {

      for (var node : harness.kafka().nodes()) {
        node.updateProperties(Map.of(KEY, DESIRED_VALUE));
      }
      try (var roll = harness.startRoll()) {
        assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
        System.out.println(roll.output());
        assertThat(roll.output())
            .contains("action on node " + REJECTING_NODE_ID + " failed: ", "had no effect: " + KEY);
      }
      for (int broker = 1; broker <= 3; broker++) {
        assertThat(configValue(harness, broker)).as("at broker " + broker).isEqualTo(DESIRED_VALUE);
      }
      assertThat(harness.startCounts())
          .containsEntry(1, 1)
          .containsEntry(REJECTING_NODE_ID, 2)
          .containsEntry(3, 1);
    }
  }

  private static String configValue(RollTestHarness harness, int broker) throws Exception {
    var resource = new ConfigResource(ConfigResource.Type.BROKER, "" + broker);
    try (var admin =
        Admin.create(Map.of("bootstrap.servers", harness.kafka().bootstrapServers()))) {
      var configs = admin.describeConfigs(List.of(resource)).all().get(30, TimeUnit.SECONDS);
      return requireNonNull(configs.get(resource)).get(KEY).value();
    }
  }
}
