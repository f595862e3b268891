// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.coordination.EvictionApprovalStore;
import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.PodNodeMapping;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.kubernetes.model.PodRollSettings.RestartMethod;
import dev.sluice.roller.kubernetes.observe.PodSnapshotReader;
import dev.sluice.roller.kubernetes.restart.RestartAnnotationCleaner;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.model.RollNode;
import io.fabric8.kubernetes.api.model.apps.StatefulSetBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.utils.Serialization;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that the chart's Role grants exactly the permissions that the roller uses. */
@Tag("integration")
class RbacRoleTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final RollNode FIRST_NODE =
      new RollNode(0, Set.of(NodeRole.BROKER), Optional.empty());
  private static final String ROLLER = "roller";
  private static final String DELETE = "--set=config.platform.kubernetes.action=delete";
  private static final String STRIMZI =
      "--set=config.platform.kubernetes.pods=null,config.platform.kubernetes.strimzi=my-cluster";
  private static final String LONG_AGO = "2020-01-01T00:00:00Z";

  /** Captures the method, API group, resource, name, subresource and query. */
  private static final Pattern REQUEST =
      Pattern.compile(
          "(?<method>[A-Z]+)"
              + " /(?:api/v1|apis/(?<group>[^/]+)/[^/]+)/namespaces/[^/]+/(?<kind>[^/?]+)"
              + "(?:/(?<name>[^/?]+)(?:/(?<below>[^/?]+))?)?(?:\\?(?<query>.*))?");

  private final SimApiServer apiServer = new SimApiServer();
  private final KubernetesClient admin = apiServer.client();
  private final KubernetesClient roller = apiServer.client(ROLLER);
  private final NamespacedApi api = new NamespacedApi(roller, SimKubelet.NAMESPACE);
  private final SimKubelet kubelet = new SimKubelet(admin);

  @BeforeEach
  void setUp() {
    kubelet.createStatefulSet("kafka", 2, "broker");
    await("all pods are ready")
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(
            () ->
                platform(RestartMethod.EVICT).status(FIRST_NODE).ready()
                    && platform(RestartMethod.EVICT)
                        .status(new RollNode(1, Set.of(NodeRole.BROKER), Optional.empty()))
                        .ready());
  }

  @AfterEach
  void tearDown() {
    kubelet.close();
    roller.close();
    admin.close();
    apiServer.close();
  }

  @Test
  void shouldGrantExactlyThePermissionsUsed() throws Exception {
    var granted = grantedPermissions();
    granted.addAll(grantedPermissions(DELETE, STRIMZI));
    var notified = new java.util.concurrent.CountDownLatch(1);
    // Keep the watch open: the mock server hangs for 30 seconds if a watch is closed while
    // starting.
    try (var cluster =
            new KubernetesRollContext(apiServer.client(ROLLER), settings(RestartMethod.EVICT));
        var _ = cluster.watch(notified::countDown)) {
      await("pods are watched")
          .atMost(TIMEOUT)
          .until(() -> usedPermissions().contains("core pods watch") && notified.getCount() == 0);
      annotate();
      kubelet.setUpdateRevision("kafka", "two");
      PodRollHarness.runWithLease("first", api, settings(RestartMethod.EVICT), _ -> {});
      platform(RestartMethod.DELETE).restart(FIRST_NODE, Optional.empty());
      await("the pod is ready")
          .atMost(TIMEOUT)
          .until(() -> platform(RestartMethod.DELETE).status(FIRST_NODE).ready());
      platform(RestartMethod.DELETE).logTail(FIRST_NODE, 10);
      var _ = api.listWarnings("uid");
      PodStorageAndExitTest.createClaim(admin, "data", "volume");
      PodStorageAndExitTest.createPod(admin, "kafka-9");
      platform(RestartMethod.DELETE)
          .storageIds(new RollNode(9, Set.of(NodeRole.BROKER), Optional.empty()), List.of("/data"));
      var strimziResources = new SimStrimzi(admin);
      strimziResources.applyKafka(true);
      strimziResources.createBrokerPodSet();
      new RestartAnnotationCleaner(api, new PodSnapshotReader(api, strimziSettings()))
          .removeCompleted();

      assertThat(usedPermissions()).containsExactlyElementsOf(granted);
    }
  }

  @Test
  void shouldGrantOnlyConfiguredRestartMethodAndPodOwner() {
    assertThat(grantedPermissions())
        .doesNotContain("core pods delete", "core.strimzi.io strimzipodsets update");
    assertThat(grantedPermissions(DELETE, STRIMZI))
        .doesNotContain("core pods/eviction create", "apps statefulsets update");
  }

  @Test
  void shouldLetWebhookUpdateOnlyItsApprovals() {
    var granted =
        grantedPermissions(
            "--set=roll.enabled=false,webhook.enabled=true",
            "--set=webhook.certManager.enabled=true");

    assertThat(granted)
        .filteredOn(permission -> !permission.matches(".* (get|list)"))
        .containsExactly(
            "core configmaps create",
            "core configmaps update [" + EvictionApprovalStore.CONFIG_MAP + "]");
  }

  /** Returns permissions as {@code group resource verb}. */
  private Set<String> usedPermissions() {
    Set<String> permissions = new TreeSet<>();
    for (String line : apiServer.requestsOf(ROLLER)) {
      var request = REQUEST.matcher(line);
      if (request.matches()) { // Other requests are not namespaced.
        String group = request.group("group");
        String subresource = request.group("below");
        permissions.add(
            "%s %s %s"
                .formatted(
                    group == null ? "core" : group,
                    request.group("kind") + (subresource == null ? "" : "/" + subresource),
                    verb(
                        request.group("method"),
                        request.group("name") != null,
                        String.valueOf(request.group("query")))));
      }
    }
    return permissions;
  }

  private static String verb(String method, boolean named, String query) {
    return switch (method) {
      case "GET" -> query.contains("watch=true") ? "watch" : named ? "get" : "list";
      case "POST" -> "create";
      case "PUT" -> "update";
      case "DELETE" -> "delete";
      default -> method;
    };
  }

  private static Set<String> grantedPermissions(String... helmOptions) {
    var role =
        HelmChart.ROLLER.render(HelmChart.STATEFUL_SET_VALUES, helmOptions).stream()
            .filter(resource -> resource.getKind().equals("Role"))
            .map(
                resource ->
                    Serialization.unmarshal(
                        Serialization.asJson(resource),
                        io.fabric8.kubernetes.api.model.rbac.Role.class))
            .findFirst()
            .orElseThrow();
    Set<String> permissions = new TreeSet<>();
    for (var rule : role.getRules()) {
      for (String group : rule.getApiGroups()) {
        for (String kind : rule.getResources()) {
          for (String verb : rule.getVerbs()) {
            String names = rule.getResourceNames().isEmpty() ? "" : " " + rule.getResourceNames();
            permissions.add(
                "%s %s %s%s".formatted(group.isEmpty() ? "core" : group, kind, verb, names));
          }
        }
      }
    }
    return permissions;
  }

  private void annotate() {
    admin
        .apps()
        .statefulSets()
        .inNamespace(SimKubelet.NAMESPACE)
        .withName("kafka")
        .edit(
            set ->
                new StatefulSetBuilder(set)
                    .editMetadata()
                    .addToAnnotations(Annotations.RESTART, LONG_AGO)
                    .endMetadata()
                    .build());
  }

  private KubernetesPlatform platform(RestartMethod action) {
    var settings = settings(action);
    return new KubernetesPlatform(
        api, new PodSnapshotReader(api, settings), settings, () -> true, Clock.systemUTC());
  }

  private static PodRollSettings settings(RestartMethod action) {
    return settings(
        action,
        new PodNodeMapping(
            new TreeMap<>(Map.of("app", "kafka")),
            Set.of(NodeRole.BROKER),
            new PodNodeMapping.NodeIdSource.Ordinal(0)));
  }

  private static PodRollSettings strimziSettings() {
    return settings(RestartMethod.EVICT, PodNodeMapping.strimzi(SimStrimzi.CLUSTER));
  }

  private static PodRollSettings settings(RestartMethod action, PodNodeMapping pods) {
    return new PodRollSettings(
        Optional.empty(), Optional.empty(), List.of(pods), "kafka", action, Optional.empty());
  }
}
