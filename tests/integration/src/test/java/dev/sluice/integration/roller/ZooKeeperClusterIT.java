package dev.sluice.integration.roller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.FreePorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the roller against a broker in ZooKeeper mode. */
@Tag("acceptance")
class ZooKeeperClusterIT {
  private final List<Process> processes = new ArrayList<>();

  @TempDir private Path directory;

  @AfterEach
  void stopProcesses() throws InterruptedException {
    for (var process : processes) {
      process.destroyForcibly().waitFor();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"V2_8", "V3_9"})
  void shouldRejectZooKeeperCluster(KafkaVersion version) throws Exception {
    var zooKeeperPort = Integer.toString(FreePorts.allocate());
    var address = "127.0.0.1:" + FreePorts.allocate();
    Files.writeString(
        directory.resolve("server.properties"),
        """
        broker.id=1
        listeners=PLAINTEXT://%s
        log.dirs=data
        log.cleaner.enable=false
        zookeeper.connect=127.0.0.1:%s
        """
            .formatted(address, zooKeeperPort));
    start(version, "org.apache.zookeeper.server.ZooKeeperServerMain", zooKeeperPort, "zookeeper");
    start(version, "kafka.Kafka", "server.properties");
    try (var admin = Admin.create(Map.of("bootstrap.servers", address))) {
      assertThat(JavaClients.getResult(admin.describeCluster().nodes())).hasSize(1);
    }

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

  private static void assertRejected(String... arguments) throws Exception {
    try (var roll = SluiceProcess.start(arguments)) {
      assertThat(roll.awaitExit()).as(roll.output()).isEqualTo(1);
      assertThat(roll.output()).contains("Broker 1 runs in ZooKeeper mode", "only KRaft clusters");
    }
  }

  private void start(KafkaVersion version, String mainClass, String... arguments)
      throws IOException {
    var command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:TieredStopAtLevel=1",
                "-Dzookeeper.admin.enableServer=false",
                "--class-path",
                version.classpath().entries().stream()
                    .map(Path::toString)
                    .collect(Collectors.joining(File.pathSeparator)),
                mainClass));
    command.addAll(List.of(arguments));
    processes.add(
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve(mainClass + ".log").toFile())
            .start());
  }
}
