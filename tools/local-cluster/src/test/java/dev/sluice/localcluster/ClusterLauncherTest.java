// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.localcluster.config.KafkaClasspath;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.config.ProcessRole;
import dev.sluice.localcluster.ports.PortAllocator;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@DisplayNameGeneration(DisplayNameGenerator.ReplaceUnderscores.class)
@Timeout(value = 4, unit = TimeUnit.MINUTES)
@Tag("integration")
class ClusterLauncherTest {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir private Path dir;

  @Test
  @Tag("acceptance")
  void shouldRetryWithNewPortsWhenPortIsInUse() throws Exception {
    var allocations = new AtomicInteger();
    try (var boundSocket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      PortAllocator conflictingAllocator =
          count -> {
            List<Integer> ports = new ArrayList<>(PortAllocator.random().allocate(count));
            if (allocations.getAndIncrement() == 0) {
              ports.set(0, boundSocket.getLocalPort());
            }
            return ports;
          };

      try (var cluster =
          new ClusterLauncher(LocalClusterConfig.combined(1), conflictingAllocator, TIMEOUT)
              .launch()) {
        assertThat(allocations).hasValue(2);
        assertThat(cluster.bootstrapServers()).doesNotContain(":" + boundSocket.getLocalPort());
        assertThat(TopicFixture.create(cluster, "after-all").produce(1).consume(1)).hasSize(1);
      }
    }
  }

  @Test
  void shouldReportLogTailWhenNodeFailsToStart() {
    var config = LocalClusterConfig.combined(1).withProperty("num.io.threads", "none").withDir(dir);

    assertThatThrownBy(() -> LocalCluster.start(config))
        .isInstanceOf(NodesNotReadyException.class)
        .hasMessageContaining("exited during startup: [1]")
        .hasMessageContaining("Invalid value none for configuration num.io.threads");
    assertThat(dir.resolve("supervisor.properties")).doesNotExist();
  }

  @Test
  void shouldReportLastStatusWhenStartTimesOut() {
    var shortTimeout = Duration.ofMillis(100);
    var launcher =
        new ClusterLauncher(LocalClusterConfig.combined(1), PortAllocator.random(), shortTimeout);

    assertThatThrownBy(launcher::launch)
        .isInstanceOf(NodesNotReadyException.class)
        .hasMessageContaining("within 100ms (no response from [127.0.0.1:");
  }

  @Test
  @Tag("acceptance")
  void shouldRunFromLibDirAndKeepLogsAndData() throws Exception {
    Path libDir = Files.createDirectory(dir.resolve("jars"));
    for (Path jar : KafkaClasspath.ofCurrentJvm().entries()) {
      if (jar.toString().endsWith(".jar")) {
        Files.createSymbolicLink(libDir.resolve(jar.getFileName()), jar);
      }
    }
    Path clusterDir = dir.resolve("kept");
    var config =
        LocalClusterConfig.isolated(1, 1)
            .withHeapMegabytes(300)
            .withClasspath(KafkaClasspath.of(libDir))
            .withDir(clusterDir);
    try (var cluster = LocalCluster.start(config)) {
      assertThat(cluster.node(1).roles()).containsExactly(ProcessRole.BROKER);
      assertThat(cluster.node(101).roles()).containsExactly(ProcessRole.CONTROLLER);
      assertThat(cluster.controllerBootstrapServers())
          .isEqualTo(cluster.node(101).controllerAddress().orElseThrow());
      assertThat(TopicFixture.create(cluster, "kept").produce(5).consume(5))
          .isEqualTo(TopicFixture.expectedValues(5));
    } finally {
      ClusterDirectory.deleteRecursively(libDir);
    }

    assertThat(Files.readString(clusterDir.resolve("server-1/server.log")))
        .contains("shut down completed");
    assertThat(clusterDir.resolve("server-1/data/kept-0")).isDirectory();
  }

  @Test
  void shouldRejectNonEmptyDirectory() throws Exception {
    Files.createFile(dir.resolve("precious"));
    var config = LocalClusterConfig.combined(1).withDir(dir);

    assertThatThrownBy(() -> LocalCluster.start(config))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("Cluster directory is not empty");
    assertThat(dir.resolve("precious")).exists();
  }

  @Test
  void shouldRejectClasspathWithoutKafkaServer() {
    var config = LocalClusterConfig.combined(1).withClasspath(KafkaClasspath.of(dir));

    assertThatThrownBy(() -> LocalCluster.start(config))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageStartingWith("No Kafka server JAR");
  }
}
