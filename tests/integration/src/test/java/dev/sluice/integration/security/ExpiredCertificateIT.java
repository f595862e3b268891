// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.CommandPlatformConfig;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalNode;
import dev.sluice.localcluster.ProcessStatus;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the roller against nodes whose certificates have expired. The nodes can start because their
 * trust store holds the certificate itself, whose dates Java then ignores. Sluice trusts only the
 * CA.
 */
@Tag("acceptance")
class ExpiredCertificateIT {

  @TempDir private Path directory;

  @Test
  void shouldNameExpiredCertificateAndStopNoNode() throws Exception {
    var authority = TestCertificateAuthority.create("ca");
    var certificate = authority.issueExpired("old-node");
    var keyStore = certificate.writeKeyStore(directory.resolve("node.p12"), "PKCS12", "secret");
    var ca = authority.root().writeCertificateChain(directory.resolve("ca.pem"));
    var pinned = certificate.writeCertificateChain(directory.resolve("pinned.pem"));
    var tls =
        Files.write(
            directory.resolve("tls.properties"),
            List.of(
                "security.protocol=SSL",
                "ssl.truststore.type=PEM",
                "ssl.truststore.location=" + ca));
    var config =
        LocalClusterConfig.isolated(1, 1)
            .withListener("CLIENT", "SSL")
            .withProperty("ssl.keystore.location", keyStore.toString())
            .withProperty("ssl.keystore.password", "secret")
            .withProperty("ssl.truststore.type", "PEM")
            .withProperty("ssl.truststore.location", pinned.toString())
            .withProperty("ssl.endpoint.identification.algorithm", "");

    try (var kafka = LocalCluster.start(config)) {
      // The cluster's start waits for the controller without TLS.
      kafka.nodes().forEach(LocalNode::stop);
      for (var node : kafka.nodes().reversed()) {
        node.updateProperties(
            Map.of(
                "listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CLIENT:SSL,CONTROLLER:SSL"));
        node.start();
      }
      kafka.awaitReady(Set.of(1), LocalCluster.START_TIMEOUT);

      var client = kafka.bootstrapServers("CLIENT");
      assertThat(run(kafka, 1, "--bootstrap-server=" + client, "--command-config=" + tls))
          .contains(client, "CN=old-node expired at");

      var plaintext = "--bootstrap-server=" + kafka.bootstrapServers();
      assertThat(run(kafka, 3, plaintext, "--controller-command-config=" + tls))
          .contains("listener CONTROLLER of node 101", "CN=old-node expired at")
          .doesNotContain("Pass --controller-command-config");
      assertThat(kafka.statuses()).extracting(ProcessStatus::startCount).containsOnly(2);
    }
  }

  private String run(LocalCluster kafka, int status, String server, String settings)
      throws Exception {
    var file = directory.resolve("roll.yaml");
    Files.writeString(file, CommandPlatformConfig.yaml(kafka, directory) + "stateDir: state\n");
    try (var roll =
        SluiceProcess.start(
            "roll", "run", "-c", file.toString(), "--reason=test", "--no-lock", server, settings)) {
      assertThat(roll.awaitExit(RollTestHarness.ROLL_TIMEOUT)).as(roll.output()).isEqualTo(status);
      return roll.output();
    }
  }
}
