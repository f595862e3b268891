package dev.sluice.kubernetes.cluster;

import static dev.sluice.kubernetes.cluster.TestKubernetes.NAMESPACE;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.api.model.NamespaceBuilder;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.TerminalFailureException;

/** Runs etcd, kube-apiserver, kube-controller-manager and kube-scheduler as child processes. */
final class ControlPlane implements AutoCloseable {

  static final String ADMIN_TOKEN = "admin";

  private static final Duration STARTUP_TIMEOUT = Duration.ofMinutes(3);
  private static final int MAX_ATTEMPTS = 5;
  private static final int MAX_LOG_CHARS = 2_000;

  /** The etcd client port, the etcd peer port and the API server port. */
  private static final int PORT_COUNT = 3;

  private static final int PEM_WIDTH = 64;
  private static final int RSA_BITS = 2_048;

  /** Leaves out the controllers that expect node heartbeats or routable pod addresses. */
  private static final String CONTROLLERS =
      "statefulset,deployment,replicaset,disruption,serviceaccount,root-ca-cert-publisher,"
          + "garbagecollector,namespace";

  private static final Queue<ControlPlane> IDLE = new ConcurrentLinkedQueue<>();

  private final List<Command> processes = new ArrayList<>();
  private final Path dir;
  private final int port;

  private ControlPlane(Path dir, int port) {
    this.dir = dir;
    this.port = port;
  }

  /** Returns a control plane that no test is using, or starts one that runs until the JVM exits. */
  static ControlPlane acquire() throws Exception {
    ControlPlane controlPlane = IDLE.poll();
    if (controlPlane == null) {
      controlPlane = start(ControlPlane::freePorts);
      Runtime.getRuntime().addShutdownHook(new Thread(controlPlane::close));
    }
    return controlPlane;
  }

  /** Offers this control plane, which must be empty, to the next test. */
  void release() {
    IDLE.add(this);
  }

  /**
   * Starts the processes and waits until they are ready, with new ports after a bind conflict.
   *
   * @param portSupplier supplies three free ports per attempt
   */
  static ControlPlane start(Callable<List<Integer>> portSupplier) throws Exception {
    for (int attempt = 1; ; attempt++) {
      List<Integer> ports = portSupplier.call();
      var controlPlane = new ControlPlane(Files.createTempDirectory("control-plane"), ports.get(2));
      try {
        controlPlane.startEtcd(ports.get(0), ports.get(1));
        controlPlane.startApiServer(ports.get(0));
        controlPlane.startControllers();
        return controlPlane;
      } catch (IOException
          | UncheckedIOException
          | ConditionTimeoutException
          | TerminalFailureException e) {
        String logs = controlPlane.logTails();
        controlPlane.close();
        if (attempt == MAX_ATTEMPTS || !logs.contains("address already in use")) {
          throw new IllegalStateException("The control plane did not start:\n" + logs, e);
        }
      }
    }
  }

  int port() {
    return port;
  }

  /** Returns the API server's self-signed certificate. */
  Path caCertificate() {
    return dir.resolve("certificates").resolve("apiserver.crt");
  }

  /** Returns an administrator's kubeconfig. */
  Path kubeconfig() {
    return dir.resolve("kubeconfig");
  }

  /** Returns the Unix socket through which the API server connects to Services. */
  Path egressSocket() {
    return dir.resolve("egress.sock");
  }

  static KubernetesClient client(String token, int port, Duration requestTimeout) {
    Config config =
        new ConfigBuilder(Config.empty())
            .withMasterUrl("https://127.0.0.1:" + port)
            .withTrustCerts(true)
            .withDisableHostnameVerification(true)
            .withOauthToken(token)
            .withNamespace(NAMESPACE)
            .withRequestTimeout((int) requestTimeout.toMillis())
            .withRequestRetryBackoffLimit(1)
            .withHttp2Disable(true)
            .build();
    return new KubernetesClientBuilder().withConfig(config).build();
  }

  static List<Integer> freePorts() throws IOException {
    List<ServerSocket> sockets = new ArrayList<>();
    List<Integer> ports = new ArrayList<>();
    for (int i = 0; i < PORT_COUNT; i++) {
      ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
      sockets.add(socket);
      ports.add(socket.getLocalPort());
    }
    for (ServerSocket socket : sockets) {
      socket.close();
    }
    return ports;
  }

  private void startEtcd(int clientPort, int peerPort) {
    String clientUrl = "http://127.0.0.1:" + clientPort;
    String peerUrl = "http://127.0.0.1:" + peerPort;
    run(
        "etcd",
        "--data-dir=" + dir.resolve("etcd"),
        "--listen-client-urls=" + clientUrl,
        "--advertise-client-urls=" + clientUrl,
        "--listen-peer-urls=" + peerUrl,
        "--initial-advertise-peer-urls=" + peerUrl,
        "--initial-cluster=default=" + peerUrl,
        "--unsafe-no-fsync");
  }

  private void startApiServer(int etcdPort) throws IOException, GeneralSecurityException {
    var generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(RSA_BITS);
    var pair = generator.generateKeyPair();
    Path key = writePem("account.key", "PRIVATE KEY", pair.getPrivate().getEncoded());
    Path publicKey = writePem("account.pub", "PUBLIC KEY", pair.getPublic().getEncoded());
    Path tokens =
        Files.writeString(dir.resolve("tokens.csv"), ADMIN_TOKEN + ",admin,admin,system:masters\n");
    Path egress =
        Files.writeString(
            dir.resolve("egress.yaml"),
            """
            apiVersion: apiserver.k8s.io/v1beta1
            kind: EgressSelectorConfiguration
            egressSelections:
              - name: cluster
                connection: { proxyProtocol: HTTPConnect, transport: { uds: { udsName: "%s" } } }
            """
                .formatted(egressSocket()));
    run(
        "kube-apiserver",
        "--etcd-servers=http://127.0.0.1:" + etcdPort,
        "--bind-address=127.0.0.1",
        "--advertise-address=127.0.0.1",
        "--endpoint-reconciler-type=none",
        "--secure-port=" + port,
        "--cert-dir=" + caCertificate().getParent(),
        "--token-auth-file=" + tokens,
        "--authorization-mode=RBAC",
        // Only the node lifecycle controller would remove the taint from a new Node.
        "--disable-admission-plugins=TaintNodesByCondition",
        "--egress-selector-config-file=" + egress,
        "--service-cluster-ip-range=10.0.0.0/24",
        "--service-account-issuer=https://sluice.invalid",
        "--service-account-key-file=" + publicKey,
        "--service-account-signing-key-file=" + key);
  }

  private void startControllers() throws IOException {
    Files.writeString(
        kubeconfig(),
        """
        apiVersion: v1
        kind: Config
        current-context: test
        clusters: [ { name: test, cluster: { server: "https://127.0.0.1:%d", certificate-authority: "%s" } } ]
        users: [ { name: test, user: { token: %s } } ]
        contexts: [ { name: test, context: { cluster: test, user: test, namespace: %s } } ]
        """
            .formatted(port, caCertificate(), ADMIN_TOKEN, NAMESPACE));
    try (KubernetesClient admin = client(ADMIN_TOKEN, port, STARTUP_TIMEOUT)) {
      awaitStartup("the API server is ready", () -> "ok".equals(admin.raw("/readyz")));
      run(
          "kube-controller-manager",
          "--kubeconfig=" + kubeconfig(),
          "--leader-elect=false",
          "--secure-port=0",
          "--kube-api-qps=200",
          "--kube-api-burst=200",
          "--root-ca-file=" + caCertificate(),
          "--controllers=" + CONTROLLERS);
      run(
          "kube-scheduler",
          "--kubeconfig=" + kubeconfig(),
          "--leader-elect=false",
          "--secure-port=0");
      admin
          .resource(
              new NamespaceBuilder().withNewMetadata().withName(NAMESPACE).endMetadata().build())
          .create();
      awaitStartup(
          "the controller manager has created the default service account",
          () -> admin.serviceAccounts().withName("default").get() != null);
    }
  }

  private void awaitStartup(String description, Callable<Boolean> condition) {
    await(description)
        .atMost(STARTUP_TIMEOUT)
        .pollInterval(Duration.ofMillis(200))
        .failFast(() -> !processes.stream().allMatch(Command::isAlive))
        .ignoreExceptions()
        .until(condition);
  }

  private Path writePem(String name, String label, byte[] der) throws IOException {
    String text = Base64.getMimeEncoder(PEM_WIDTH, new byte[] {'\n'}).encodeToString(der);
    return Files.writeString(
        dir.resolve(name),
        "-----BEGIN %s-----\n%s\n-----END %s-----\n".formatted(label, text, label));
  }

  private void run(String... command) {
    processes.add(new Command(new ProcessBuilder(command), dir.resolve(command[0] + ".log")));
  }

  private String logTails() {
    return processes.stream()
        .map(Command::output)
        .map(log -> log.substring(Math.max(0, log.length() - MAX_LOG_CHARS)))
        .collect(Collectors.joining("\n"));
  }

  @Override
  public void close() {
    processes.reversed().forEach(Command::close);
    deleteRecursively(dir);
  }

  static void deleteRecursively(Path dir) {
    try (var files = Files.walk(dir)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
