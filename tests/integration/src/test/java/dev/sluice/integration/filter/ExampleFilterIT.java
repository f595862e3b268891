package dev.sluice.integration.filter;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Loads the example filter into the distribution as a third-party jar and runs it against a real
 * cluster.
 */
@ExtendWith(SharedClusterExtension.class)
@Tag("integration")
class ExampleFilterIT {

  private static final int PORTS = 4;

  @TempDir private Path dir;

  @Test
  void shouldEnforceTopicLimitWhenJarIsInFiltersDirectory(LocalCluster kafka) throws Exception {
    int basePort = FreePorts.allocateRange(2 * PORTS);
    var name = "made-" + UUID.randomUUID();
    try (var _ = startProxy(kafka, basePort);
        var restrictedAdmin = new JavaClients("127.0.0.1:" + basePort).admin();
        var unrestrictedAdmin = new JavaClients("127.0.0.1:" + (basePort + PORTS)).admin()) {
      assertThat(
              restrictedAdmin
                  .createTopics(List.of(new NewTopic(name, 1, (short) 1)))
                  .all()
                  .toCompletionStage()
                  .toCompletableFuture())
          .failsWithin(JavaClients.TIMEOUT)
          .withThrowableThat()
          .havingRootCause()
          .isInstanceOf(PolicyViolationException.class)
          .withMessageStartingWith(
              "Topic limit exceeded: maxTopics is 0 and the cluster already has ");
      getResult(unrestrictedAdmin.createTopics(List.of(new NewTopic(name, 1, (short) 1))).all());
      getResult(unrestrictedAdmin.deleteTopics(List.of(name)).all());
    }
  }

  @Test
  void shouldRejectFilterTypeWhenJarIsMissing(LocalCluster kafka) throws Exception {
    var file = writeConfig(kafka, FreePorts.allocateRange(2 * PORTS));
    try (var validate = SluiceProcess.start("validate", "-c", file)) {
      assertThat(validate.awaitExit()).isEqualTo(1);
      assertThat(validate.output()).contains("unknown filter type 'TopicLimit'");
    }
  }

  @Test
  void shouldFailWhenFiltersDirectoryDoesNotExist() throws Exception {
    try (var validate = startWithFilters("nowhere", "validate", "-c", "x.yaml")) {
      assertThat(validate.awaitExit()).isEqualTo(1);
      assertThat(validate.output()).contains("does not exist. Create it or unset SLUICE_FILTERS");
    }
  }

  private SluiceProcess startProxy(LocalCluster kafka, int basePort) throws IOException {
    var file = writeConfig(kafka, basePort);
    Files.copy(exampleJar(), Files.createDirectory(dir.resolve("jars")).resolve("of-mine.jar"));
    var proxy = startWithFilters("jars", "proxy", "-c", file);
    try {
      await("both virtual clusters are serving")
          .atMost(JavaClients.TIMEOUT)
          .until(() -> isListening(basePort) && isListening(basePort + PORTS));
      return proxy;
    } catch (RuntimeException e) {
      var output = proxy.output();
      proxy.close();
      throw new AssertionError("The proxy did not become ready. Output: " + output, e);
    }
  }

  private static boolean isListening(int port) {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return socket.isConnected();
    } catch (IOException _) {
      return false;
    }
  }

  private SluiceProcess startWithFilters(String filtersDir, String... arguments)
      throws IOException {
    var script = SluiceProcess.home().resolve("bin").resolve("sluice");
    return SluiceProcess.start(
        Map.of("SLUICE_FILTERS", dir.resolve(filtersDir).toString()), script, arguments);
  }

  private static Path exampleJar() {
    var target = Path.of("../..", "proxy", "example-filter", "target");
    try (var jars = Files.newDirectoryStream(target, "topic-limit-*.jar")) {
      return jars.iterator().next();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String writeConfig(LocalCluster kafka, int basePort) throws IOException {
    var yaml =
        """
        filterDefinitions:
          - { name: few, type: TopicLimit, timeout: 60s, config: { maxTopics: 0 } }
          - { name: many, type: TopicLimit, timeout: 60s, config: { maxTopics: 1000000 } }
        management: { port: 0 }
        virtualClusters:
        """
            + virtualClusterYaml("few", kafka, basePort)
            + virtualClusterYaml("many", kafka, basePort + PORTS);
    return Files.writeString(dir.resolve("proxy.yaml"), yaml).toString();
  }

  private static String virtualClusterYaml(String name, LocalCluster kafka, int port) {
    return """
      - name: %s
        targetCluster: { bootstrapServers: "%s" }
        filters: [ %s ]
        gateways:
          - name: local
            portIdentifiesNode:
              bootstrapAddress: "127.0.0.1:%d"
              bindAddress: 127.0.0.1
              nodeIdRanges: [ { name: all, start: 1, end: 3 } ]
    """
        .formatted(name, kafka.bootstrapServers(), name, port);
  }
}
