package dev.sluice.kubernetes;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.kubernetes.client.NamespacedApi;
import dev.sluice.kubernetes.coordination.LeaseGuard;
import dev.sluice.kubernetes.model.PodNodeMapping;
import dev.sluice.kubernetes.model.PodRollSettings;
import dev.sluice.kubernetes.model.PodRollSettings.RestartMethod;
import dev.sluice.kubernetes.observe.PodSnapshotReader;
import dev.sluice.planner.snapshot.NodeRole;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.roller.RollNode;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.apps.StatefulSetBuilder;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudgetBuilder;
import io.fabric8.kubernetes.api.model.rbac.RoleBindingBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A real API server with two simulated broker pods and a user limited to the manifests'
 * permissions. Requires the binaries from {@code control-plane/build}.
 */
final class RealKubernetesFixture implements AutoCloseable {

  /** Tests need exclusive access because they share one namespace. */
  static final String RESOURCE_LOCK = "the real kube-apiserver";

  static final Path MANIFESTS = Path.of("../../deploy/kubernetes");
  static final Duration TIMEOUT = Duration.ofSeconds(90);
  static final RollNode FIRST_NODE = node(0);

  private final Path dir;
  private final RealApiServer apiServer;
  private final KubernetesClient admin;
  private final KubernetesClient roller;
  private @Nullable SimKubelet kubelet;

  private RealKubernetesFixture(Path dir, RealApiServer apiServer) throws IOException {
    this.dir = dir;
    this.apiServer = apiServer;
    this.admin = apiServer.client("admin");
    this.roller = apiServer.client("roller");
    for (String file : List.of("base/service-account", "base/role", "base/role-binding")) {
      apply(file, "");
    }
    bindRoller();
  }

  static RealKubernetesFixture start() throws Exception {
    Path dir = Files.createTempDirectory("control-plane");
    return new RealKubernetesFixture(dir, RealApiServer.start(dir));
  }

  @Override
  public void close() throws IOException {
    admin.close();
    roller.close();
    apiServer.close();
    try (var files = Files.walk(dir)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  RealApiServer apiServer() {
    return apiServer;
  }

  KubernetesClient admin() {
    return admin;
  }

  SimKubelet kubelet() {
    return requireNonNull(kubelet);
  }

  void startTwoBrokers() {
    kubelet = new SimKubelet(admin, SimKubelet.Processes.NONE);
    kubelet.createStatefulSet("kafka", 2, "broker");
    awaitStatus(FIRST_NODE, PlatformStatus::ready);
    awaitStatus(node(1), PlatformStatus::ready);
  }

  void deleteWorkloads() {
    kubelet().close();
    var statefulSets = admin.apps().statefulSets().inNamespace(SimKubelet.NAMESPACE);
    statefulSets.delete();
    admin.policy().v1().podDisruptionBudget().inNamespace(SimKubelet.NAMESPACE).delete();
    var pods = admin.pods().inNamespace(SimKubelet.NAMESPACE);
    pods.withGracePeriod(0).delete();
    await("all resources are deleted")
        .atMost(TIMEOUT)
        .until(() -> pods.list().getItems().isEmpty() && statefulSets.list().getItems().isEmpty());
  }

  // Operations as the roller

  NamespacedApi api() {
    return new NamespacedApi(roller, SimKubelet.NAMESPACE);
  }

  PodSnapshotReader reader(RestartMethod action) {
    return new PodSnapshotReader(api(), settings(action));
  }

  KubernetesPlatform platform(RestartMethod action) {
    return new KubernetesPlatform(
        api(), reader(action), settings(action), LeaseGuard.ALWAYS_HELD, Clock.systemUTC());
  }

  PlatformStatus awaitStatus(RollNode node, Predicate<PlatformStatus> condition) {
    return await("status of node " + node.id())
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(() -> platform(RestartMethod.EVICT).status(node), condition);
  }

  static PodRollSettings settings(RestartMethod action) {
    var brokers =
        new PodNodeMapping(
            new TreeMap<>(Map.of("app", "kafka")),
            Set.of(NodeRole.BROKER),
            new PodNodeMapping.NodeIdSource.Ordinal(0));
    return new PodRollSettings(
        Optional.empty(), Optional.empty(), List.of(brokers), "kafka", action, Optional.empty());
  }

  static RollNode node(int id) {
    return new RollNode(id, Set.of(NodeRole.BROKER), Optional.empty());
  }

  // Operations as the administrator

  GenericKubernetesResource parseResource(String yaml) {
    return admin.getKubernetesSerialization().unmarshal(yaml, GenericKubernetesResource.class);
  }

  void apply(String file, String extraQuery) throws IOException {
    apply(parseResource(Files.readString(MANIFESTS.resolve(file + ".yaml"))), extraQuery);
  }

  /** Creates or replaces a resource with strict server-side field validation. */
  void apply(GenericKubernetesResource object, String extraQuery) {
    String plural = object.getKind().toLowerCase(Locale.ROOT) + "s";
    String apiPath =
        object.getApiVersion().contains("/")
            ? "/apis/" + object.getApiVersion()
            : "/api/" + object.getApiVersion();
    String path = apiPath + "/namespaces/" + SimKubelet.NAMESPACE + "/" + plural;
    String name = "/" + object.getMetadata().getName();
    boolean exists = admin.raw(path + name) != null;
    String query = "?fieldValidation=Strict" + extraQuery;
    assertThat(
            exists
                ? admin.raw(path + name + query, "PUT", object)
                : admin.raw(path + query, "POST", object))
        .contains(object.getMetadata().getName());
  }

  private void bindRoller() {
    admin
        .rbac()
        .roleBindings()
        .inNamespace(SimKubelet.NAMESPACE)
        .resource(
            new RoleBindingBuilder()
                .withNewMetadata()
                .withName("tests")
                .endMetadata()
                .withNewRoleRef()
                .withApiGroup("rbac.authorization.k8s.io")
                .withKind("Role")
                .withName("sluice-roll")
                .endRoleRef()
                .addNewSubject()
                .withApiGroup("rbac.authorization.k8s.io")
                .withKind("User")
                .withName("roller")
                .endSubject()
                .build())
        .create();
  }

  void createBudget(int allowed) {
    PodDisruptionBudget budget =
        new PodDisruptionBudgetBuilder()
            .withNewMetadata()
            .withName("kafka")
            .endMetadata()
            .withNewSpec()
            .withNewMinAvailable(2)
            .withNewSelector()
            .addToMatchLabels("app", "kafka")
            .endSelector()
            .endSpec()
            .build();
    admin
        .policy()
        .v1()
        .podDisruptionBudget()
        .inNamespace(SimKubelet.NAMESPACE)
        .resource(budget)
        .create();
    admin
        .policy()
        .v1()
        .podDisruptionBudget()
        .inNamespace(SimKubelet.NAMESPACE)
        .withName("kafka")
        .editStatus(
            current ->
                new PodDisruptionBudgetBuilder(current)
                    .withNewStatus()
                    .withDisruptionsAllowed(allowed)
                    .withCurrentHealthy(2)
                    .withDesiredHealthy(2)
                    .withExpectedPods(2)
                    .withObservedGeneration(current.getMetadata().getGeneration())
                    .endStatus()
                    .build());
  }

  void annotate(Map<String, String> annotations) {
    admin
        .apps()
        .statefulSets()
        .inNamespace(SimKubelet.NAMESPACE)
        .withName("kafka")
        .edit(
            set ->
                new StatefulSetBuilder(set)
                    .editMetadata()
                    .withAnnotations(annotations)
                    .endMetadata()
                    .build());
  }

  Map<String, String> annotations() {
    var current =
        admin
            .apps()
            .statefulSets()
            .inNamespace(SimKubelet.NAMESPACE)
            .withName("kafka")
            .get()
            .getMetadata()
            .getAnnotations();
    return current == null ? Map.of() : current;
  }
}
