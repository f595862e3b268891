// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.guide.MarkdownCodeBlock;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.FreePorts;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts a proxy with each configuration of the filter guide, and sends a record through it.
 *
 * <p>The example host names resolve to loopback; only the ports are replaced.
 */
@Tag("acceptance")
class GuideConfigsIT {

  private static final String PAGE = "docs/proxy/filters.md";
  private static final int PORTS = 65;

  /** Appended to examples that define no virtual cluster. */
  private static final String DEFAULT_VIRTUAL_CLUSTER =
      """
      virtualClusters:
        - name: any
          targetCluster: { bootstrapServers: "kafka-1:9092" }
          gateways: [ { name: local, portIdentifiesNode: { bootstrapAddress: "localhost:9192" } } ]
      """;

  @TempDir private Path dir;
  private final int port = FreePorts.allocateRange(PORTS);

  @Test
  void shouldServeClientsWithEveryDocumentedConfig() throws Exception {
    Subprocess.assumeInstalled("kcat");
    var hostsShell = GuideShell.create(dir).withHosts("kafka-1");
    try (var kafka = LocalCluster.start(LocalClusterConfig.combined(1))) {
      var bootstrapServers = kafka.bootstrapServers();
      var brokerPortSuffix = bootstrapServers.substring(bootstrapServers.lastIndexOf(':'));
      var shell =
          hostsShell
              .withReplacement(":9092", brokerPortSuffix)
              .withReplacement("localhost:9192", "localhost:" + port);
      int configCount = 0;
      for (var block : GuidePage.blocks(PAGE)) {
        if (block.language().equals("yaml")) {
          verifyConfig(shell, block, "t" + configCount++, bootstrapServers);
        }
      }
      assertThat(configCount).as("configurations").isGreaterThanOrEqualTo(3);
    }
  }

  private void verifyConfig(
      GuideShell shell, MarkdownCodeBlock block, String topic, String bootstrapServers)
      throws Exception {
    var text = block.text();
    var withCluster = text.contains("virtualClusters:") ? text : text + DEFAULT_VIRTUAL_CLUSTER;
    try (var proxy = shell.startProxy("management: { port: 0 }\n" + withCluster)) {
      proxy.awaitAnyOutput("to=\"serving\"");
      var kcatOptions = "-b localhost:" + port + " -t " + topic;
      var produced = shell.run("echo hello | kcat -P -k key -H trace-id=1 " + kcatOptions);
      assertThat(shell.run("kcat -C -e -q " + kcatOptions))
          .as(block + ": " + produced)
          .contains("hello\n");
      assertThat(shell.run("kcat -L -b " + bootstrapServers))
          .as("broker topics for " + block)
          .contains((text.contains("TopicPrefix") ? "\"team-a." : "\"") + topic + "\"");
    }
  }
}
