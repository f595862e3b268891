// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.belief;

import dev.sluice.integration.fixture.KafkaVersion;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs every belief test on Kafka 3.6, 3.9 and 4.4, or only on the JARs in the directory that the
 * system property {@code kafka.libs} names.
 *
 * <p>A test may stop or pause nodes. It must undo any other change that could affect a later test.
 */
@Tag("acceptance")
@Order(1)
@Execution(ExecutionMode.SAME_THREAD)
@ParameterizedClass
@MethodSource("jarDirectories")
@SuppressWarnings("NullAway.Init")
class KafkaBeliefsIT {
  private static BeliefCluster cluster;

  KafkaBeliefsIT(Path jarDirectory) {}

  static Stream<Path> jarDirectories() {
    String requested = System.getProperty("kafka.libs");
    if (requested != null) {
      return Stream.of(Path.of(requested));
    }
    return Stream.of(KafkaVersion.V3_6, KafkaVersion.V3_9, KafkaVersion.V4_4)
        .map(KafkaVersion::jarDirectory);
  }

  @BeforeParameterizedClassInvocation
  static void startCluster(Path jarDirectory, @TempDir Path directory) throws Exception {
    cluster = new BeliefCluster(jarDirectory, directory);
  }

  @AfterEach
  void recoverCluster() throws InterruptedException {
    cluster.recover();
  }

  @AfterParameterizedClassInvocation
  static void stopCluster() {
    cluster.close();
  }

  @Nested
  class Configs extends ConfigBeliefs {
    Configs() {
      super(cluster);
    }
  }

  @Nested
  class Partitions extends PartitionBeliefs {
    Partitions() {
      super(cluster);
    }
  }

  @Nested
  class Quorum extends QuorumBeliefs {
    Quorum() {
      super(cluster);
    }
  }

  @Nested
  class Brokers extends BrokerBeliefs {
    Brokers() {
      super(cluster);
    }
  }
}
