// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.docs;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Runs the shipped verify command {@code check-lag} with Kafka's own tool. */
@Tag("integration")
@ExtendWith(SharedClusterExtension.class)
class ConsumerLagScriptIT {

  private static final String SCRIPT = "../../deploy/checks/check-lag";
  private static final int NOT_YET = 75;
  private static final String MAX_LAG = "10";

  private final String group = "billing-" + UUID.randomUUID();
  @TempDir private Path dir;

  private record Answer(int exitStatus, String lastLine) {}

  @BeforeEach
  void installKafkaTool() throws IOException {
    Subprocess.assumeInstalled("timeout", "awk");
    var tool =
        new ArrayList<>(
            Subprocess.javaCommand(
                System.getProperty("java.class.path"),
                "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand"));
    // Logback would report the duplicate configurations on the test class path.
    tool.add(1, "-Dlogback.statusListenerClass=ch.qos.logback.core.status.NopStatusListener");
    install(
        "kafka-consumer-groups.sh", "#!/bin/sh\nexec '" + String.join("' '", tool) + "' \"$@\"\n");
  }

  @Test
  void shouldPassOnlyOnceGroupHasCaughtUp(LocalCluster kafka) throws Exception {
    var clients = new JavaClients(kafka.bootstrapServers());
    var partition = new TopicPartition(clients.createTopic(1, 3), 0);
    try (var producer = clients.producer(Map.of())) {
      JavaClients.produce(producer, partition.topic(), 100);
    }

    commit(clients, partition, 1);
    assertThat(awaitKnownLag(kafka))
        .isEqualTo(new Answer(NOT_YET, "group " + group + " is 99 records behind"));

    commit(clients, partition, 100);
    assertThat(awaitKnownLag(kafka))
        .isEqualTo(new Answer(0, "group " + group + " is 0 records behind"));
  }

  /** Kafka's tool reports a negative lag if the committed offset is past the end of the log. */
  @Test
  void shouldNotLetNegativeLagHideRealLag(LocalCluster kafka) throws Exception {
    var clients = new JavaClients(kafka.bootstrapServers());
    var behind = new TopicPartition(clients.createTopic(1, 3), 0);
    try (var producer = clients.producer(Map.of())) {
      JavaClients.produce(producer, behind.topic(), 100);
    }
    commit(clients, behind, 1);
    commit(clients, new TopicPartition(clients.createTopic(1, 3), 0), 9_000);

    assertThat(checkLag(kafka.bootstrapServers())).isEqualTo(unreadable());
  }

  @Test
  void shouldRejectLimitThatIsNoNumber() throws Exception {
    var result = Subprocess.run(List.of(SCRIPT, group, "10k"), "");

    assertThat(result.exitStatus()).isEqualTo(2);
    assertThat(result.output()).contains("MAX_LAG is a number");
  }

  @Test
  void shouldSayNotYetForMistypedGroup(LocalCluster kafka) throws Exception {
    assertThat(checkLag(kafka.bootstrapServers())).isEqualTo(unreadable());
  }

  @Test
  void shouldSayNotYetIfBrokerIsUnreachable() throws Exception {
    assertThat(checkLag("localhost:" + FreePorts.allocate())).isEqualTo(unreadable());
  }

  private Answer unreadable() {
    return new Answer(NOT_YET, "cannot read the lag of group " + group);
  }

  /** Repeats the script as a roll does, because its query can time out on a busy machine. */
  private Answer awaitKnownLag(LocalCluster kafka) {
    return await()
        .atMost(Duration.ofMinutes(10))
        .until(() -> checkLag(kafka.bootstrapServers()), answer -> !answer.equals(unreadable()));
  }

  private Answer checkLag(String bootstrapServers) throws InterruptedException {
    String path = "PATH=" + dir + ":" + System.getenv("PATH");
    var result =
        Subprocess.run(
            List.of("env", path, SCRIPT, group, MAX_LAG, "--bootstrap-server", bootstrapServers),
            "");
    return new Answer(result.exitStatus(), result.output().lines().toList().getLast());
  }

  private void commit(JavaClients clients, TopicPartition partition, long offset) throws Exception {
    try (var admin = clients.admin()) {
      var offsets = Map.of(partition, new OffsetAndMetadata(offset));
      getResult(admin.alterConsumerGroupOffsets(group, offsets).all());
    }
  }

  private void install(String name, String text) throws IOException {
    Path file = Files.writeString(dir.resolve(name), text);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
  }
}
