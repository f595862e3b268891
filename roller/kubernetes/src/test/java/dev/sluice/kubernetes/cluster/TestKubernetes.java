package dev.sluice.kubernetes.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.readiness.Readiness;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.awaitility.core.ConditionTimeoutException;

/**
 * An empty Kubernetes cluster for one test, which must be annotated with {@link
 * RequiresKubernetes}.
 *
 * <p>The API server, controller manager and scheduler are real. Concurrent tests have one set each,
 * which later tests reuse. Only the kubelet and kube-proxy are replaced. A pod runs as a local
 * process that its {@link Image} starts, with its own loopback address in place of {@code 0.0.0.0}.
 * There is no cluster DNS, and liveness probes, security contexts and resource limits have no
 * effect.
 *
 * <p>Names refer to the namespace {@value #NAMESPACE}. Thread-safe.
 */
public final class TestKubernetes implements AutoCloseable {

  public static final String NAMESPACE = "kafka";

  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Duration REQUEST_TIMEOUT = Duration.ofMinutes(1);
  private static final int MAX_LOG_CHARS = 3_000;

  /** The collections that {@link #close} empties, owners before the objects that they create. */
  private static final List<String> COLLECTIONS =
      List.of(
          "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations",
          "/apis/apps/v1/namespaces/%s/deployments",
          "/apis/apps/v1/namespaces/%s/replicasets",
          "/apis/apps/v1/namespaces/%s/statefulsets",
          "/apis/apps/v1/namespaces/%s/controllerrevisions",
          "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
          "/apis/policy/v1/namespaces/%s/poddisruptionbudgets",
          "/apis/networking.k8s.io/v1/namespaces/%s/networkpolicies",
          "/apis/rbac.authorization.k8s.io/v1/namespaces/%s/rolebindings",
          "/apis/rbac.authorization.k8s.io/v1/namespaces/%s/roles",
          "/apis/coordination.k8s.io/v1/namespaces/%s/leases",
          "/api/v1/namespaces/%s/pods",
          "/api/v1/namespaces/%s/services",
          "/api/v1/namespaces/%s/secrets",
          "/api/v1/namespaces/%s/configmaps?fieldSelector=metadata.name!=kube-root-ca.crt",
          "/api/v1/namespaces/%s/serviceaccounts?fieldSelector=metadata.name!=default",
          "/api/v1/nodes",
          "/api/v1/namespaces/%s/events");

  private final ControlPlane controlPlane;
  private final Path dir;
  private final KubernetesClient client;
  private final Kubelet kubelet;
  private final ServiceProxy serviceProxy;
  private final Map<String, String> serviceAddresses = new ConcurrentHashMap<>();
  private final AtomicInteger fileCount = new AtomicInteger();
  private final AtomicBoolean closed = new AtomicBoolean();

  private TestKubernetes(ControlPlane controlPlane) throws IOException {
    this.controlPlane = controlPlane;
    this.dir = Files.createTempDirectory("kubelet");
    this.client =
        ControlPlane.client(ControlPlane.ADMIN_TOKEN, controlPlane.port(), REQUEST_TIMEOUT);
    this.kubelet = new Kubelet(client, dir);
    this.serviceProxy = new ServiceProxy(client, kubelet, controlPlane.egressSocket());
  }

  /** Starts a cluster with the Nodes {@code node-1} to {@code node-<nodeCount>}. */
  public static TestKubernetes start(int nodeCount) throws Exception {
    var cluster = new TestKubernetes(ControlPlane.acquire());
    for (int i = 1; i <= nodeCount; i++) {
      cluster.kubelet.registerNode("node-" + i);
    }
    return cluster;
  }

  // Access to the API server

  /** Returns an administrator's client, which is closed with the cluster. */
  public KubernetesClient client() {
    return client;
  }

  /**
   * Creates a client that connects to the API server's port, or to a proxy in front of it. A proxy
   * may stall connections, so requests through it time out quickly.
   */
  public KubernetesClient createClient(String token, int port) {
    return ControlPlane.client(
        token, port, port == apiServerPort() ? REQUEST_TIMEOUT : Duration.ofSeconds(4));
  }

  public int apiServerPort() {
    return controlPlane.port();
  }

  public Path caCertificate() {
    return controlPlane.caCertificate();
  }

  /** Returns an administrator's kubeconfig. */
  public Path kubeconfig() {
    return controlPlane.kubeconfig();
  }

  public String createToken(String serviceAccount) {
    return createToken(client, NAMESPACE, serviceAccount);
  }

  static String createToken(KubernetesClient client, String namespace, String serviceAccount) {
    String response =
        client.raw(
            "/api/v1/namespaces/%s/serviceaccounts/%s/token".formatted(namespace, serviceAccount),
            "POST",
            Map.of(
                "apiVersion",
                "authentication.k8s.io/v1",
                "kind",
                "TokenRequest",
                "spec",
                Map.of()));
    return parse(client, response).get("status", "token");
  }

  /** Returns the variables with which a process outside a pod acts as a service account. */
  public Map<String, String> serviceAccountEnvironment(String serviceAccount) throws IOException {
    Path mount = Files.createDirectory(newFile("account"));
    Files.writeString(mount.resolve("token"), createToken(serviceAccount));
    Files.writeString(mount.resolve("namespace"), NAMESPACE);
    Files.copy(caCertificate(), mount.resolve("ca.crt"));
    return inClusterEnvironment(client, mount);
  }

  /** Points the Fabric8 client at the API server and at a service account volume. */
  static Map<String, String> inClusterEnvironment(KubernetesClient client, Path mount) {
    return Map.of(
        "KUBERNETES_AUTH_TRYKUBECONFIG", "false",
        "KUBERNETES_SERVICE_HOST", client.getMasterUrl().getHost(),
        "KUBERNETES_SERVICE_PORT", Integer.toString(client.getMasterUrl().getPort()),
        "KUBERNETES_AUTH_SERVICEACCOUNT_TOKEN", mount.resolve("token").toString(),
        "KUBERNETES_CERTS_CA_FILE", mount.resolve("ca.crt").toString(),
        "KUBENAMESPACE", mount.resolve("namespace").toString());
  }

  // kubectl and helm

  /** Runs kubectl and returns its output. Fails the test unless it succeeds. */
  public String kubectl(String... arguments) {
    return awaitSuccess(startKubectl(arguments));
  }

  public Command startKubectl(String... arguments) {
    return startCommand("kubectl", arguments);
  }

  /** Runs helm and returns its output. Fails the test unless it succeeds. */
  public String helm(String... arguments) {
    return awaitSuccess(startCommand("helm", arguments));
  }

  /** Runs {@code kubectl apply} on the given manifests. */
  public String apply(String yaml) {
    try {
      return kubectl("apply", "-f", Files.writeString(newFile("manifest"), yaml).toString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Creates or replaces a claim, and binds it to a new volume, because no controller does. */
  public void provisionClaim(String name) {
    var old = client().persistentVolumeClaims().withName(name);
    if (old.get() != null) {
      // No controller removes the finalizer that protects a claim either.
      old.patch(PatchContext.of(PatchType.JSON_MERGE), "{\"metadata\":{\"finalizers\":null}}");
      old.delete();
    }
    String volume =
        """
        apiVersion: v1
        kind: PersistentVolume
        metadata: { name: %2$s }
        spec: { accessModes: [ReadWriteOnce], capacity: { storage: 1Gi }, hostPath: { path: /unused } }
        """;
    String claim =
        """
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: { name: %1$s, annotations: { pv.kubernetes.io/bind-completed: "yes" } }
        spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } }, volumeName: %2$s }
        """;
    String volumeName = "volume-" + UUID.randomUUID();
    for (String manifest : List.of(volume, claim)) {
      // A StatefulSet may have recreated the claim in the meantime.
      client().resource(manifest.formatted(name, volumeName)).forceConflicts().serverSideApply();
    }
  }

  private Command startCommand(String program, String... arguments) {
    List<String> command = new ArrayList<>(List.of(program));
    command.addAll(List.of(arguments));
    var builder = new ProcessBuilder(command);
    builder.environment().put("KUBECONFIG", kubeconfig().toString());
    // Keeps caches out of the user's home directory.
    builder.environment().put("HOME", dir.toString());
    return new Command(builder, newFile(program));
  }

  private String awaitSuccess(Command command) {
    try (command) {
      assertThat(command.awaitExit(TIMEOUT)).as(command::output).isZero();
      return command.output();
    } catch (AssertionError e) {
      throw new AssertionError(e.getMessage() + "\n" + describePods(), e);
    }
  }

  private Path newFile(String prefix) {
    return dir.resolve(prefix + "-" + fileCount.incrementAndGet());
  }

  // Pods

  /**
   * Makes an image available. The image {@code pause} always is; pods with an unknown image report
   * {@code ImagePullBackOff}.
   *
   * @param name the image's name without registry, path and tag
   */
  public void registerImage(String name, Image image) {
    kubelet.registerImage(name, image);
  }

  /** Waits until the selector matches exactly this many pods, all ready and not terminating. */
  public List<Pod> awaitReadyPods(String labelSelector, int count) {
    try {
      return await(count + " ready pods with " + labelSelector)
          .atMost(TIMEOUT)
          .until(
              () -> client.pods().withLabelSelector(labelSelector).list().getItems(),
              pods -> pods.size() == count && pods.stream().allMatch(TestKubernetes::isReady));
    } catch (ConditionTimeoutException _) {
      throw new AssertionError(
          "Expected %d ready pods with %s:%n%s".formatted(count, labelSelector, describePods()));
    }
  }

  /** Returns whether a pod is ready and not terminating. */
  public static boolean isReady(Pod pod) {
    return Readiness.isPodReady(pod) && pod.getMetadata().getDeletionTimestamp() == null;
  }

  /** Returns how many pods with this name have been created. */
  public int creationCount(String podName) {
    return kubelet.creationCount(podName);
  }

  /** Returns the output of a pod's latest container, even if the pod has been deleted. */
  public String logs(String podName) {
    return workerOf(podName).container().map(Container::output).orElse("");
  }

  /** Sends SIGKILL to a pod's process, which the kubelet then restarts. */
  public void killContainer(String podName) {
    workerOf(podName).container().orElseThrow().stop(Duration.ZERO);
  }

  private PodWorker workerOf(String podName) {
    return kubelet.workers().reversed().stream()
        .filter(worker -> worker.pod().getMetadata().getName().equals(podName))
        .findFirst()
        .orElseThrow(() -> new AssertionError("Pod " + podName + " was never scheduled"));
  }

  /** Returns the status of every pod and the end of the logs of those that are not ready. */
  public String describePods() {
    return client.pods().list().getItems().stream()
        .map(this::describe)
        .collect(Collectors.joining("\n"));
  }

  private String describe(Pod pod) {
    String name = pod.getMetadata().getName();
    if (isReady(pod)) {
      return name + " is ready on " + pod.getSpec().getNodeName();
    }
    String log = pod.getSpec().getNodeName() == null ? "" : logs(name);
    return "%s is not ready: %s%n%s"
        .formatted(
            name,
            client.getKubernetesSerialization().asJson(pod.getStatus()),
            log.substring(Math.max(0, log.length() - MAX_LOG_CHARS)));
  }

  // Services

  /** Returns the loopback address that {@link #exposeService} uses. The Service need not exist. */
  public String serviceAddress(String name) {
    return serviceAddresses.computeIfAbsent(name, _ -> Kubelet.allocateAddress());
  }

  /**
   * Makes the unprivileged ports of a Service reachable, and returns its address. The API server
   * reaches webhooks without this.
   */
  public String exposeService(String name) throws IOException {
    var service = requireNonNull(client.services().withName(name).get(), "No Service " + name);
    serviceProxy.expose(service, serviceAddress(name));
    return serviceAddress(name);
  }

  /** Kills all pods and deletes the test's objects. Namespaces and cluster roles remain. */
  @Override
  public void close() {
    if (closed.getAndSet(true)) {
      return;
    }
    try (client;
        serviceProxy) {
      kubelet.close();
      List<String> collections =
          client.namespaces().list().getItems().stream()
              .map(namespace -> namespace.getMetadata().getName())
              .filter(name -> !name.startsWith("kube-") && !name.equals("default"))
              .flatMap(name -> COLLECTIONS.stream().map(path -> path.replace("%s", name)))
              .toList();
      // A controller can still create a pod for an owner that was just deleted.
      await("the test's objects are deleted")
          .atMost(TIMEOUT)
          .pollDelay(Duration.ZERO)
          .until(() -> collections.stream().mapToInt(this::deleteAll).sum() == 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      ControlPlane.deleteRecursively(dir);
    }
    controlPlane.release();
  }

  /** Deletes the objects of a collection and returns their number. */
  private int deleteAll(String path) {
    List<?> items = parse(client, client.raw(path)).get("items");
    if (items == null || items.isEmpty()) {
      return 0;
    }
    client.raw(path, "DELETE", Map.of("gracePeriodSeconds", 0));
    return items.size();
  }

  private static GenericKubernetesResource parse(KubernetesClient client, String json) {
    return client.getKubernetesSerialization().unmarshal(json, GenericKubernetesResource.class);
  }
}
