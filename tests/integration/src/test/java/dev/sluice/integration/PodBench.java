package dev.sluice.integration;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.kubernetes.RealApiServer;
import dev.sluice.kubernetes.SimApiServer;
import dev.sluice.kubernetes.SimKubelet;
import dev.sluice.localcluster.EmbeddedCluster;
import dev.sluice.localcluster.EmbeddedServer;
import dev.sluice.localcluster.LocalClusterConfig;
import dev.sluice.localcluster.ProcessRole;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Presents the nodes of a local Kafka cluster as pods in a simulated or real Kubernetes API server.
 */
final class PodBench implements AutoCloseable {

  /** The policy of {@link RollBench} with a shorter restart timeout. */
  static final String POLICY = RollBench.POLICY.replace("returnBudget: 90s", "returnBudget: 60s");

  /** Allows a controlled shutdown on a busy machine; a killed node would need log recovery. */
  private static final Duration STOP_LIMIT = Duration.ofSeconds(60);

  private static final int CONNECT_MILLIS = 500;

  /** Covers only the creation of pod objects, because the nodes are already running. */
  private static final Duration PODS_LIMIT = Duration.ofSeconds(60);

  private static final Path MANIFESTS = Path.of("../..", "deploy", "kubernetes", "base");
  private static final String ACCOUNT = "sluice-roll";

  private final EmbeddedCluster kafka;
  private final Api api;
  private final KubernetesClient client;
  private final SimKubelet kubelet;
  private final Map<String, EmbeddedServer> servers = new TreeMap<>();
  private final Path file;

  /**
   * A running API server.
   *
   * @param environment the variables with which the roller connects to it
   * @param sim the simulator, or empty for a real API server
   * @param kubeconfig an administrator's kubeconfig
   */
  private record Api(
      KubernetesClient client,
      Map<String, String> environment,
      Runnable closing,
      Optional<SimApiServer> sim,
      Path kubeconfig) {

    /** Starts a simulated API server that the roller accesses with a kubeconfig. */
    static Api mock(Path folder) throws IOException {
      var server = new SimApiServer();
      var kubeconfig =
          Files.writeString(
              folder.resolve("kubeconfig"),
              """
              apiVersion: v1
              kind: Config
              current-context: test
              clusters: [ { name: test, cluster: { server: "%s" } } ]
              users: [ { name: test, user: { token: none } } ]
              contexts: [ { name: test, context: { cluster: test, user: test, namespace: kafka } } ]
              """
                  .formatted(server.url()));
      return new Api(
          server.client(),
          Map.of("KUBECONFIG", kubeconfig.toString()),
          server::close,
          Optional.of(server),
          kubeconfig);
    }

    /**
     * Starts a kube-apiserver that the roller accesses with the service account and role from the
     * manifests.
     */
    static Api real(Path folder) throws Exception {
      var server = RealApiServer.start(folder);
      var client = server.client("admin");
      for (var file : List.of("service-account", "role", "role-binding")) {
        try (var manifest = Files.newInputStream(MANIFESTS.resolve(file + ".yaml"))) {
          client.load(manifest).inNamespace(SimKubelet.NAMESPACE).create();
        }
      }
      var token = RealApiServer.token(client, ACCOUNT);
      return new Api(
          client,
          Map.of(
              "KUBERNETES_AUTH_TRYKUBECONFIG",
              "false",
              "KUBERNETES_SERVICE_HOST",
              "127.0.0.1",
              "KUBERNETES_SERVICE_PORT",
              Integer.toString(server.port()),
              "KUBERNETES_AUTH_SERVICEACCOUNT_TOKEN",
              Files.writeString(folder.resolve("token"), token).toString(),
              "KUBERNETES_CERTS_CA_FILE",
              server.certificates().toString(),
              "KUBENAMESPACE",
              Files.writeString(folder.resolve("namespace"), SimKubelet.NAMESPACE).toString()),
          server::close,
          Optional.empty(),
          Files.writeString(folder.resolve("kubeconfig"), server.kubeconfig("admin")));
    }
  }

  private PodBench(EmbeddedCluster kafka, Api api, Path folder) {
    this.kafka = kafka;
    this.api = api;
    this.client = api.client();
    this.kubelet = new SimKubelet(client, new Servers());
    this.file = folder.resolve("roll.yaml");
  }

  /** Starts a cluster with a simulated API server. */
  static PodBench start(LocalClusterConfig plan, Path folder) throws Exception {
    return start(plan, Api.mock(folder), folder);
  }

  /** Starts a cluster with a real kube-apiserver and in-cluster authentication. */
  static PodBench startReal(LocalClusterConfig plan, Path folder) throws Exception {
    return start(plan, Api.real(Files.createDirectory(folder.resolve("control-plane"))), folder);
  }

  private static PodBench start(LocalClusterConfig plan, Api api, Path folder) throws Exception {
    var bench = new PodBench(EmbeddedCluster.start(RollBench.quick(plan)), api, folder);
    try {
      bench.configure();
      bench.awaitPods();
      return bench;
    } catch (Exception | AssertionError e) {
      bench.close();
      throw e;
    }
  }

  private void configure() throws IOException {
    var sets = new ArrayList<String>();
    set("combined", Set.of(ProcessRole.BROKER, ProcessRole.CONTROLLER)).ifPresent(sets::add);
    set("broker", Set.of(ProcessRole.BROKER)).ifPresent(sets::add);
    set("controller", Set.of(ProcessRole.CONTROLLER)).ifPresent(sets::add);
    Files.writeString(
        file,
        """
        platform:
          kubernetes:
            pods: [ %s ]
        kafka: { bootstrapServers: "%s", bootstrapControllers: "%s" }
        %s"""
            .formatted(
                String.join(", ", sets),
                kafka.bootstrapServers(),
                kafka.controllerBootstrapServers(),
                POLICY));
  }

  /** Waits for the initial pods; an earlier revision update would leave nothing to roll. */
  private void awaitPods() {
    await("every pod is made, and ready")
        .atMost(PODS_LIMIT)
        .untilAsserted(
            () ->
                assertThat(pods())
                    .as(String.valueOf(kubelet.problem()))
                    .allSatisfy(pod -> assertThat(well(pod, "one")).isTrue()));
  }

  boolean well(String pod, String revision) {
    var found = client.pods().inNamespace(SimKubelet.NAMESPACE).withName(pod).get();
    return found != null
        && found
            .getMetadata()
            .getLabels()
            .getOrDefault("controller-revision-hash", "")
            .endsWith(revision)
        && found.getStatus() != null
        && found.getStatus().getConditions().stream()
            .anyMatch(each -> each.getType().equals("Ready") && each.getStatus().equals("True"));
  }

  /**
   * Creates a StatefulSet for the nodes with these roles, if any, and returns its entry in the roll
   * configuration.
   */
  private Optional<String> set(String name, Set<ProcessRole> roles) {
    var mine = kafka.servers().stream().filter(server -> server.roles().equals(roles)).toList();
    if (mine.isEmpty()) {
      return Optional.empty();
    }
    int first = mine.getFirst().id();
    mine.forEach(server -> servers.put(name + "-" + (server.id() - first), server));
    kubelet.set(name, mine.size(), name);
    return Optional.of(
        "{ labels: { app: kafka, role: %s }, roles: [%s], nodeIdOffset: %d }"
            .formatted(
                name,
                String.join(
                    ", ",
                    roles.stream().map(role -> role.name().toLowerCase(Locale.ROOT)).toList()),
                first));
  }

  EmbeddedCluster kafka() {
    return kafka;
  }

  SimApiServer api() {
    return api.sim().orElseThrow();
  }

  KubernetesClient client() {
    return client;
  }

  /** Returns an administrator's kubeconfig. */
  Path kubeconfig() {
    return api.kubeconfig();
  }

  SimKubelet kubelet() {
    return kubelet;
  }

  /** Sets the update revision of every StatefulSet. */
  void revise(String revision) {
    servers.keySet().stream()
        .map(pod -> pod.substring(0, pod.lastIndexOf('-')))
        .distinct()
        .forEach(set -> kubelet.revise(set, revision));
  }

  Set<String> pods() {
    return servers.keySet();
  }

  EmbeddedServer serverOf(String pod) {
    return requireNonNull(servers.get(pod));
  }

  /** Starts a {@code sluice roll} subcommand. */
  SluiceProcess sluice(String verb, String... more) throws IOException {
    var arguments = new ArrayList<>(List.of("roll", verb, "-c", file.toString()));
    arguments.addAll(List.of(more));
    return SluiceProcess.start(api.environment(), arguments.toArray(String[]::new));
  }

  @Override
  public void close() {
    kubelet.close();
    client.close();
    api.closing().run();
    kafka.close();
  }

  /** Backs each pod with a local Kafka process. */
  private final class Servers implements SimKubelet.Processes {

    private final Map<String, InetSocketAddress> addresses = new ConcurrentHashMap<>();

    @Override
    public void start(String pod) {
      serverOf(pod).start();
    }

    @Override
    public void stop(String pod) {
      serverOf(pod).stop(STOP_LIMIT);
    }

    @Override
    public boolean ready(String pod) {
      var address =
          addresses.computeIfAbsent(
              pod,
              _ -> {
                var server = serverOf(pod);
                var text = server.brokerAddress().or(server::controllerAddress).orElseThrow();
                int colon = text.lastIndexOf(':');
                return new InetSocketAddress(
                    text.substring(0, colon), Integer.parseInt(text.substring(colon + 1)));
              });
      try (var socket = new Socket()) {
        socket.connect(address, CONNECT_MILLIS);
        return true;
      } catch (IOException _) {
        return false;
      }
    }
  }
}
