// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.KafkaStatefulSets;
import dev.sluice.integration.fixture.PodRollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import dev.sluice.roller.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.roller.kubernetes.cluster.TestKubernetes;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that {@code roll serve} stays alive, but is not ready, while it cannot work. */
@RequiresKubernetes
class RollerProbesIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Pattern ADDRESS = Pattern.compile("Readiness probe: (http://\\S+)/readyz");

  @TempDir private Path dir;

  @Test
  void shouldBeLiveButNotReadyWithoutPermissionsOrKafka() throws Exception {
    try (var kubernetes = new TestKubernetes();
        var kafka = KafkaStatefulSets.combined(kubernetes, 1)) {
      var harness = new PodRollTestHarness(kubernetes, kafka, dir);
      var certificate = TestCertificateAuthority.create("webhook").issue("webhook");

      kubernetes.kubectl("delete", "rolebindings", "--all");
      try (var webhook =
          harness.startRoller(
              "serve",
              "--port=0",
              "--no-roll",
              "--webhook-port=0",
              "--webhook-secret-file="
                  + Files.writeString(dir.resolve("secret"), "0123456789abcdef"),
              "--webhook-cert-file=" + certificate.writeCertificateChain(dir.resolve("tls.crt")),
              "--webhook-key-file=" + certificate.writePrivateKey(dir.resolve("tls.key")))) {
        awaitLiveWithReadiness(webhook, 503, "Missing permission to list ");
        harness.grantPermissions();
        awaitLiveWithReadiness(webhook, 200, "");

        kubernetes.refuseNewPods(TestKubernetes.WORKERS);
        kubernetes.kubectl("delete", "pod", "combined-0");
        awaitLiveWithReadiness(webhook, 503, "No broker responds");
      }

      try (var roller = harness.startRoller("serve", "--port=0")) {
        awaitLiveWithReadiness(
            roller, 503, "waiting for the cluster: Cannot fetch the cluster ID from ");
        kubernetes.restoreWorkers();
        awaitLiveWithReadiness(roller, 200, "idle");
        assertThat(PodRollTestHarness.leaseHolder(kubernetes)).isNotEmpty();
      }
    }
  }

  private static void awaitLiveWithReadiness(SluiceProcess roller, int status, String body)
      throws Exception {
    roller.awaitOutput("Readiness probe: ");
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(
            () -> {
              var ready = get(roller, "/readyz");
              assertThat(ready.statusCode()).as(roller::output).isEqualTo(status);
              assertThat(ready.body()).contains(body);
            });
    assertThat(get(roller, "/livez").statusCode()).isEqualTo(200);
  }

  private static HttpResponse<String> get(SluiceProcess roller, String path) throws Exception {
    String address = ADDRESS.matcher(roller.output()).results().findFirst().orElseThrow().group(1);
    try (var http = HttpClient.newHttpClient()) {
      return http.send(
          HttpRequest.newBuilder(URI.create(address + path)).build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }
}
