package dev.sluice.integration;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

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
class RollReadBackIT {

  private static final Duration ROLL_LIMIT = Duration.ofMinutes(8);

  /** A broker rejects an update that more than doubles its thread count. */
  private static final String KEY = "num.io.threads";

  private static final String WANTED = "8";
  private static final int WITH_FEWER = 2;

  @TempDir private Path folder;

  @Test
  void shouldRestartOnlyTheNodeThatRejectsAnUpdate() throws Exception {
    var plan = LocalClusterConfig.separate(1, 3).withServerProperty(WITH_FEWER, KEY, "2");
    try (var bench = RollBench.start(plan, folder)) {

      for (var server : bench.kafka().servers()) {
        server.changeProperties(Map.of(KEY, WANTED));
      }
      try (var roll = bench.run()) {
        assertThat(roll.exitStatus(ROLL_LIMIT)).as(roll.said()).isZero();
        System.out.println(roll.said());
        assertThat(roll.said())
            .contains("server " + WITH_FEWER + " could not: ", "had no effect: " + KEY);
      }
      for (int broker = 1; broker <= 3; broker++) {
        assertThat(configured(bench, broker)).as("at broker " + broker).isEqualTo(WANTED);
      }
      assertThat(bench.starts())
          .containsEntry(1, 1)
          .containsEntry(WITH_FEWER, 2)
          .containsEntry(3, 1);
    }
  }

  private static String configured(RollBench bench, int broker) throws Exception {
    var resource = new ConfigResource(ConfigResource.Type.BROKER, "" + broker);
    try (var admin = Admin.create(Map.of("bootstrap.servers", bench.kafka().bootstrapServers()))) {
      var described = admin.describeConfigs(List.of(resource)).all().get(30, TimeUnit.SECONDS);
      return requireNonNull(described.get(resource)).get(KEY).value();
    }
  }
}
