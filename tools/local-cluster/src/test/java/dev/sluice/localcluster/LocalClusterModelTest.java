// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.localcluster.config.KafkaClasspath;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.config.LocalNodeConfig;
import dev.sluice.localcluster.config.ProcessRole;
import dev.sluice.localcluster.ports.ClusterPorts;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.ports.PortAllocator;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator;
import org.junit.jupiter.api.Test;

@DisplayNameGeneration(DisplayNameGenerator.ReplaceUnderscores.class)
class LocalClusterModelTest {

  @Test
  void shouldRoundTripProcessStatus() {
    var neverStarted =
        new ProcessStatus(
            3, 0, false, false, OptionalInt.empty(), Instant.EPOCH, Instant.EPOCH, 0, "", "a");
    var exited =
        new ProcessStatus(
            4,
            99,
            false,
            false,
            OptionalInt.of(137),
            Instant.ofEpochMilli(1_234),
            Instant.ofEpochMilli(5_678),
            7,
            "a",
            "b");

    assertThat(ProcessStatus.parse(neverStarted.serialize())).isEqualTo(neverStarted);
    assertThat(ProcessStatus.parse(exited.serialize())).isEqualTo(exited);
  }

  @Test
  void shouldRoundTripSupervisorRequest() {
    var request = new SupervisorRequest(SupervisorCommand.RESTART, 3, 1_500);

    assertThat(SupervisorRequest.parse(request.serialize())).isEqualTo(request);
    assertThatThrownBy(() -> SupervisorRequest.parse("stop 3"))
        .hasMessage("Malformed supervisor request: stop 3");
  }

  @Test
  void shouldOmitTokenFromToString() {
    assertThat(new SupervisorAddress(1, "secret", 2).toString()).doesNotContain("secret");
  }

  @Test
  void shouldAllocateDistinctPortsBelowEphemeralRange() {
    List<Integer> ports = PortAllocator.random().allocate(20);

    assertThat(new HashSet<>(ports)).hasSize(20);
    assertThat(ports).allMatch(port -> port < 32_768);
  }

  @Test
  void shouldNotAllocateOverlappingPortRanges() {
    var first = FreePorts.allocateRange(3);
    var others = IntStream.range(0, 20).map(_ -> FreePorts.allocateRange(3));

    assertThat(others.boxed()).noneMatch(other -> Math.abs(other - first) < 3);
  }

  @Test
  void shouldRequireBothRolesAndUniqueNodeIds() {
    var broker = new LocalNodeConfig(1, Set.of(ProcessRole.BROKER));
    var combined = new LocalNodeConfig(1, Set.of(ProcessRole.values()));

    assertThatThrownBy(() -> LocalClusterConfig.of(List.of(broker)))
        .hasMessageStartingWith("A cluster needs at least one controller");
    assertThatThrownBy(() -> LocalClusterConfig.of(List.of(broker, combined)))
        .hasMessageStartingWith("Node IDs must be unique");
  }

  @Test
  void shouldPreferNodePropertiesOverClusterPropertiesAndDefaults() {
    var config =
        LocalClusterConfig.combined(2)
            .withProperty("num.io.threads", "5")
            .withProperty("num.network.threads", "6")
            .withNodeProperty(2, "num.io.threads", "7");
    var ports = new ClusterPorts(Map.of(1, 11, 2, 12), Map.of(1, 21, 2, 22));
    var properties = new NodePropertiesFactory(config, ports);

    assertThat(properties.create(config.nodes().get(0), Path.of("data")))
        .containsEntry("num.io.threads", "5")
        .containsEntry("num.network.threads", "6")
        .containsEntry("min.insync.replicas", "1")
        .containsEntry("listeners", "PLAINTEXT://127.0.0.1:11,CONTROLLER://127.0.0.1:21");
    assertThat(properties.create(config.nodes().get(1), Path.of("data")))
        .containsEntry("num.io.threads", "7")
        .containsEntry("controller.quorum.bootstrap.servers", "127.0.0.1:21,127.0.0.1:22");
  }

  @Test
  void shouldExcludeCertificateLibrariesFromNodeClasspath() {
    assertThat(System.getProperty("java.class.path")).contains("netty-pkitesting", "bcprov");
    assertThat(KafkaClasspath.ofCurrentJvm().entries().toString())
        .contains("kafka_2.")
        .doesNotContain("netty-pkitesting", "bouncycastle");
  }
}
