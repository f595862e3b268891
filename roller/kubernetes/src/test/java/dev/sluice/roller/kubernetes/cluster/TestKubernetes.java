// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.dsl.NonDeletingOperation;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.informers.SharedIndexInformer;
import io.fabric8.kubernetes.client.readiness.Readiness;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.awaitility.core.ConditionTimeoutException;

/**
 * The cluster of {@code tests/kubernetes/cluster}, for a test class that has {@link
 * RequiresKubernetes}. It is empty at the start, and closing it deletes what the test has created.
 *
 * <p>The test runs on the control plane, where it resolves cluster DNS names and reaches pods and
 * Services. Names refer to the namespace {@value #NAMESPACE}. Thread-safe.
 */
public final class TestKubernetes implements AutoCloseable {

  public static final String NAMESPACE = "kafka";

  public static final List<String> WORKERS = List.of("node-1", "node-2", "node-3", "node-4");

  /** The label of a volume that only one worker can attach. */
  public static final String HOSTNAME = "kubernetes.io/hostname";

  /** The last two workers are in {@code zone-3}. */
  public static final String ZONE = "topology.kubernetes.io/zone";

  private static final String WORKER_SCRIPT = "../../tests/kubernetes/worker";

  /** The image of a container that sleeps until it is stopped. */
  public static final String PAUSE_IMAGE = "localhost/pause:test";

  public static final String KAFKA_IMAGE = "localhost/kafka:test";
  public static final String SLUICE_IMAGE = "localhost/sluice:test";

  private static final int API_SERVER_PORT = 6443;
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Duration REQUEST_TIMEOUT = Duration.ofMinutes(1);
  private static final int MAX_LOG_CHARS = 3_000;

  /**
   * The collections that {@link #close} empties. Pods come after their owners, which would replace
   * them.
   */
  private static final List<String> COLLECTIONS =
      List.of(
          "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations",
          "/apis/apps/v1/namespaces/%s/deployments",
          "/apis/apps/v1/namespaces/%s/replicasets",
          "/apis/batch/v1/namespaces/%s/jobs",
          "/apis/apps/v1/namespaces/%s/statefulsets",
          "/api/v1/namespaces/%s/pods",
          "/apis/apps/v1/namespaces/%s/controllerrevisions",
          "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
          "/apis/policy/v1/namespaces/%s/poddisruptionbudgets",
          "/apis/networking.k8s.io/v1/namespaces/%s/networkpolicies",
          "/apis/rbac.authorization.k8s.io/v1/namespaces/%s/rolebindings",
          "/apis/rbac.authorization.k8s.io/v1/namespaces/%s/roles",
          "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings?labelSelector=helm.sh/chart",
          "/apis/rbac.authorization.k8s.io/v1/clusterroles?labelSelector=helm.sh/chart",
          "/apis/coordination.k8s.io/v1/namespaces/%s/leases",
          "/api/v1/namespaces/%s/services",
          "/api/v1/namespaces/%s/secrets",
          "/api/v1/namespaces/%s/configmaps?fieldSelector=metadata.name!=kube-root-ca.crt",
          "/api/v1/namespaces/%s/serviceaccounts?fieldSelector=metadata.name!=default",
          "/api/v1/namespaces/%s/persistentvolumeclaims",
          "/api/v1/persistentvolumes",
          "/api/v1/namespaces/%s/events");

  private final Path clusterDir = Path.of(System.getenv("SLUICE_TEST_CLUSTER"));
  private final Path dir = Files.createTempDirectory(clusterDir, "test");
  private final KubernetesClient client = createClient("test", API_SERVER_PORT);
  private final PodHistory history = new PodHistory(clusterDir);
  private final SharedIndexInformer<Pod> informer = client.pods().inform(history);
  private final AtomicInteger fileCount = new AtomicInteger();

  public TestKubernetes() throws IOException {}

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
    var timeout = port == API_SERVER_PORT ? REQUEST_TIMEOUT : Duration.ofSeconds(4);
    Config config =
        new ConfigBuilder(Config.empty())
            .withMasterUrl("https://127.0.0.1:" + port)
            .withCaCertFile(caCertificate().toString())
            .withOauthToken(token)
            .withNamespace(NAMESPACE)
            .withRequestTimeout((int) timeout.toMillis())
            .withRequestRetryBackoffLimit(1)
            .withHttp2Disable(true)
            .build();
    return new KubernetesClientBuilder().withConfig(config).build();
  }

  public int apiServerPort() {
    return API_SERVER_PORT;
  }

  public Path caCertificate() {
    return clusterDir.resolve("ca.crt");
  }

  public String createToken(String serviceAccount) {
    return kubectl("create", "token", serviceAccount).strip();
  }

  /** Returns the variables with which a process outside a pod acts as a service account. */
  public Map<String, String> serviceAccountEnvironment(String serviceAccount) throws IOException {
    Path mount = Files.createDirectory(newFile("account"));
    Files.writeString(mount.resolve("token"), createToken(serviceAccount));
    Files.writeString(mount.resolve("namespace"), NAMESPACE);
    Files.copy(caCertificate(), mount.resolve("ca.crt"));
    return Map.of(
        "KUBERNETES_AUTH_TRYKUBECONFIG", "false",
        "KUBERNETES_SERVICE_HOST", "127.0.0.1",
        "KUBERNETES_SERVICE_PORT", Integer.toString(API_SERVER_PORT),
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
    return awaitSuccess(startHelm(arguments));
  }

  public Command startHelm(String... arguments) {
    return startCommand("helm", arguments);
  }

  /** Runs {@code kubectl apply} on the given manifests. */
  public String apply(String yaml) {
    try {
      return kubectl("apply", "-f", Files.writeString(newFile("manifest"), yaml).toString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Creates a volume for a claim, which follows its pod to any worker. Returns its directory. */
  public Path provisionVolume(String claim) {
    return provisionVolume(claim, "kubernetes.io/os", "linux");
  }

  /** Creates a volume for a claim, which only the workers that have the label can attach. */
  public Path provisionVolume(String claim, String label, String value) {
    Path directory = dir.resolve("volumes").resolve(claim);
    client
        .resource(
            """
            apiVersion: v1
            kind: PersistentVolume
            metadata: { name: %1$s }
            spec:
              accessModes: [ReadWriteOnce]
              capacity: { storage: 1Gi }
              claimRef: { namespace: %2$s, name: %1$s }
              hostPath: { path: %3$s, type: DirectoryOrCreate }
              nodeAffinity:
                required: { nodeSelectorTerms: [ { matchExpressions: [ { key: %4$s, operator: In, values: [ %5$s ] } ] } ] }
            """
                .formatted(claim, NAMESPACE, directory, label, value))
        .create();
    return directory;
  }

  /** Creates or replaces a Secret. */
  public void writeSecret(String name, Map<String, String> files) {
    var secret =
        new SecretBuilder().withNewMetadata().withName(name).endMetadata().withStringData(files);
    client.resource(secret.build()).createOr(NonDeletingOperation::update);
  }

  private Command startCommand(String program, String... arguments) {
    List<String> command = new ArrayList<>(List.of(program));
    command.addAll(List.of(arguments));
    var builder = new ProcessBuilder(command);

    // Keeps caches out of the user's home directory.
    builder.environment().put("HOME", clusterDir.toString());
    return new Command(builder, newFile("output"));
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

  // Workers

  /** Runs an action of {@code tests/kubernetes/worker}, such as {@code kill}, on a worker. */
  public void worker(String action, String worker) {
    awaitSuccess(startCommand(WORKER_SCRIPT, action, worker));
  }

  /** Returns the worker of a pod. */
  public String workerOf(String pod) {
    return client.pods().withName(pod).require().getSpec().getNodeName();
  }

  /** Keeps new pods off the workers with a taint, which Sluice does not take for a drain. */
  public void refuseNewPods(List<String> workers) {
    workers.forEach(worker -> kubectl("taint", "node", worker, "test:NoSchedule"));
  }

  /** Undoes every cordon, taint and fault. */
  public void restoreWorkers() {
    for (String worker : WORKERS) {
      boolean hasPower = Files.exists(clusterDir.resolve(worker).resolve("pid"));
      worker(hasPower ? "heal" : "start", worker);
      client
          .nodes()
          .withName(worker)
          .patch(
              PatchContext.of(PatchType.JSON_MERGE),
              "{\"spec\":{\"unschedulable\":null,\"taints\":null}}");
    }
  }

  // Pods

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

  /** Returns the name of every pod that has existed, oldest first. */
  public List<String> podNames() {
    return history.names();
  }

  /** Returns how many pods with this name have been created. */
  public int creationCount(String podName) {
    return history.creationCount(podName);
  }

  /** Returns {@code start POD} and {@code stop POD} in the order in which they happened. */
  public List<String> podEvents() {
    return history.events();
  }

  /** Returns the output of every container that has run under this pod name. */
  public String logs(String podName) {
    return history.logs(podName);
  }

  /** Sends a signal such as KILL to a pod's process. The kubelet restarts a process that ends. */
  public void signalContainer(String podName, String signal) {
    var status = client.pods().withName(podName).require().getStatus().getContainerStatuses();
    String id = status.getFirst().getContainerID().replace("containerd://", "");
    awaitSuccess(
        startCommand(
            WORKER_SCRIPT,
            "run",
            workerOf(podName),
            "ctr",
            "--namespace=k8s.io",
            "task",
            "kill",
            "--signal=" + signal,
            id));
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
      return name + " is ready";
    }
    String log = logs(name);
    return "%s is not ready: %s%n%s"
        .formatted(
            name,
            client.getKubernetesSerialization().asJson(pod.getStatus()),
            log.substring(Math.max(0, log.length() - MAX_LOG_CHARS)));
  }

  /** Deletes the test's objects, and saves the pods' logs in {@code target/pod-logs}. */
  @Override
  public void close() throws IOException {
    try (client;
        informer) {
      Path logs = Path.of("target", "pod-logs").resolve(dir.getFileName()).toAbsolutePath();
      history.saveLogs(logs);
      System.out.println("The logs of the pods are in " + logs);
      restoreWorkers();
      // A controller can still create a pod for an owner that was just deleted.
      await("the test's objects are deleted")
          .atMost(TIMEOUT)
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(500))
          .until(() -> COLLECTIONS.stream().mapToInt(this::deleteAll).sum() == 0);
      awaitSuccess(startCommand("rm", "-rf", dir.resolve("volumes").toString()));
    }
  }

  /** Deletes the objects of a collection and returns their number. */
  private int deleteAll(String collection) {
    String path = collection.replace("%s", NAMESPACE);
    var list =
        client
            .getKubernetesSerialization()
            .unmarshal(client.raw(path), GenericKubernetesResource.class);
    List<?> items = list.get("items");
    if (items == null || items.isEmpty()) {
      return 0;
    }
    // The garbage collector would give an owner's pods their whole grace period, which a broker
    // without controllers uses up. Without any grace period, a pod would be gone before its
    // process.
    boolean ownsPods = path.matches(".*/(deployments|replicasets|jobs|statefulsets)");
    String policy = ownsPods ? "Orphan" : "Background";
    client.raw(path, "DELETE", Map.of("gracePeriodSeconds", 1, "propagationPolicy", policy));
    return items.size();
  }
}
