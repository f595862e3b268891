// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.model.PodNodeMapping;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.kubernetes.model.PodRollSettings.RestartMethod;
import dev.sluice.roller.planner.snapshot.NodeRole;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;

/** Tests in-cluster authentication. */
@ResourceLock(Resources.SYSTEM_PROPERTIES)
@Tag("integration")
class ServiceAccountTest {

  private static final String LIST_PODS = "GET /api/v1/namespaces/kafka/pods?";

  @TempDir private Path dir;

  private final SimApiServer apiServer = new SimApiServer();
  private final KubernetesClient admin = apiServer.client();
  private final SimKubelet kubelet = new SimKubelet(admin);

  @AfterEach
  void tearDown() {
    kubelet.close();
    admin.close();
    apiServer.close();
  }

  @Test
  void shouldReloadRotatedTokenWhenUnauthorized() throws Exception {
    kubelet.createStatefulSet("kafka", 1, "broker");
    try (var environment =
            new InClusterEnvironment(dir, "first", "127.0.0.1", 1)
                .withPlaintextUrl(apiServer.url());
        var cluster = KubernetesRollContext.open(settings())) {
      cluster.restartForbiddenReason();
      assertThat(apiServer.requestsOf("first")).anyMatch(request -> request.startsWith(LIST_PODS));
      environment.rotateToken("second");
      apiServer.enqueueResponse(
          LIST_PODS,
          KubernetesApiException.UNAUTHORIZED,
          Map.of(),
          SimApiServer.failureBody(401, "expired"));
      cluster.readOwners();

      assertThat(apiServer.requestsOf("second")).anyMatch(request -> request.startsWith(LIST_PODS));
    }
  }

  private static PodRollSettings settings() {
    var brokers =
        new PodNodeMapping(
            new TreeMap<>(Map.of("app", "kafka")),
            Set.of(NodeRole.BROKER),
            new PodNodeMapping.NodeIdSource.Ordinal(0));
    return new PodRollSettings(
        Optional.empty(),
        Optional.empty(),
        List.of(brokers),
        "kafka",
        RestartMethod.EVICT,
        Optional.empty());
  }
}
