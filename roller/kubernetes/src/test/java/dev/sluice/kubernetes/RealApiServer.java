package dev.sluice.kubernetes;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.NamespaceBuilder;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Runs etcd and kube-apiserver as child processes, without a kubelet. */
public final class RealApiServer implements AutoCloseable {

  private static final Duration STARTUP_TIMEOUT = Duration.ofSeconds(90);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
  private static final int MAX_ATTEMPTS = 5;

  /** The etcd client port, the etcd peer port and the API server port. */
  private static final int PORT_COUNT = 3;

  private static final String CERT_DIR = "certificates";
  private static final int PEM_WIDTH = 64;
  private static final int RSA_BITS = 2_048;

  private final List<Process> processes = new ArrayList<>();
  private final Path dir;
  private final int port;

  private RealApiServer(Path dir, int port) {
    this.dir = dir;
    this.port = port;
  }

  /** Returns the directory in which {@code control-plane/build} installs the binaries. */
  public static Path binariesDir() {
    String configuredDir = System.getenv("SLUICE_CONTROL_PLANE");
    return configuredDir == null
        ? Path.of(System.getProperty("user.home"), ".cache", "sluice", "control-plane")
        : Path.of(configuredDir);
  }

  public static boolean isAvailable() {
    return Stream.of("etcd", "kube-apiserver", "kubectl")
        .allMatch(program -> Files.isExecutable(binariesDir().resolve(program)));
  }

  /**
   * Starts both processes and waits until they are ready.
   *
   * @param dir the directory for data and logs
   */
  public static RealApiServer start(Path dir) throws Exception {
    return start(dir, RealApiServer::freePorts);
  }

  /**
   * Starts both processes, retrying with new ports after a bind conflict.
   *
   * @param portSupplier supplies three free ports per attempt
   */
  static RealApiServer start(Path dir, Callable<List<Integer>> portSupplier) throws Exception {
    for (int attempt = 1; ; attempt++) {
      Path attemptDir = Files.createDirectories(dir.resolve("attempt-" + attempt));
      List<Integer> chosenPorts = portSupplier.call();
      var server = new RealApiServer(attemptDir, chosenPorts.get(2));
      try {
        server.startEtcd(chosenPorts.get(0), chosenPorts.get(1));
        server.startApiServer(chosenPorts.get(0));
        server.awaitReady();
        return server;
      } catch (Exception | AssertionError e) {
        server.close();
        if (attempt == MAX_ATTEMPTS || !server.hasPortConflict()) {
          throw e;
        }
      }
    }
  }

  private boolean hasPortConflict() throws IOException {
    for (String program : List.of("etcd", "kube-apiserver")) {
      Path logFile = logFile(program);
      if (Files.exists(logFile) && Files.readString(logFile).contains("address already in use")) {
        return true;
      }
    }
    return false;
  }

  private Path logFile(String program) {
    return dir.resolve(program + ".log");
  }

  /**
   * Creates a client.
   *
   * @param token {@code admin} for full access, or {@code roller} for only what a Role grants
   */
  public KubernetesClient client(String token) {
    return client(token, port);
  }

  public int port() {
    return port;
  }

  /** Requests a ServiceAccount token, as the kubelet does for a pod. */
  public static String createToken(KubernetesClient admin, String account) {
    var request = new GenericKubernetesResource();
    request.setApiVersion("authentication.k8s.io/v1");
    request.setKind("TokenRequest");
    request.setAdditionalProperty("spec", Map.of());
    String response =
        admin.raw(
            "/api/v1/namespaces/%s/serviceaccounts/%s/token"
                .formatted(SimKubelet.NAMESPACE, account),
            "POST",
            request);
    GenericKubernetesResource granted =
        admin.getKubernetesSerialization().unmarshal(response, GenericKubernetesResource.class);
    return granted.get("status", "token");
  }

  /** Returns the path of the server's self-signed certificate. */
  public Path caCertificate() {
    return dir.resolve(CERT_DIR).resolve("apiserver.crt");
  }

  /**
   * Returns a kubeconfig for this server.
   *
   * @param token as for {@link #client(String)}
   */
  public String kubeconfig(String token) {
    return """
        apiVersion: v1
        kind: Config
        current-context: real
        clusters: [ { name: real, cluster: { server: "https://127.0.0.1:%d", certificate-authority: "%s" } } ]
        users: [ { name: real, user: { token: %s } } ]
        contexts: [ { name: real, context: { cluster: real, user: real, namespace: %s } } ]
        """
        .formatted(port, caCertificate().toAbsolutePath(), token, SimKubelet.NAMESPACE);
  }

  /** Creates a client that connects through another local port. */
  KubernetesClient client(String token, int localPort) {
    Config config =
        new ConfigBuilder(Config.empty())
            .withMasterUrl("https://127.0.0.1:" + localPort)
            .withTrustCerts(true)
            .withDisableHostnameVerification(true)
            .withOauthToken(token)
            .withNamespace(SimKubelet.NAMESPACE)
            .withRequestTimeout(4_000)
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

  private void startEtcd(int clientPort, int peerPort) throws IOException {
    String clientUrl = "http://127.0.0.1:" + clientPort;
    String peerUrl = "http://127.0.0.1:" + peerPort;
    start(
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
    Path key = dir.resolve("account.key");
    Path publicKey = dir.resolve("account.pub");
    var generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(RSA_BITS);
    var pair = generator.generateKeyPair();
    writePem(key, "PRIVATE KEY", pair.getPrivate().getEncoded());
    writePem(publicKey, "PUBLIC KEY", pair.getPublic().getEncoded());
    Path tokens = dir.resolve("tokens.csv");
    Files.writeString(
        tokens, "admin,admin,admin,\"system:masters\"\nroller,roller,roller,\"rollers\"\n");
    start(
        "kube-apiserver",
        "--etcd-servers=http://127.0.0.1:" + etcdPort,
        "--bind-address=127.0.0.1",
        "--advertise-address=127.0.0.1",
        "--endpoint-reconciler-type=none",
        "--secure-port=" + port,
        "--cert-dir=" + dir.resolve(CERT_DIR),
        "--token-auth-file=" + tokens,
        "--authorization-mode=RBAC",
        "--disable-admission-plugins=ServiceAccount",
        "--service-cluster-ip-range=10.0.0.0/24",
        "--service-account-issuer=https://sluice.invalid",
        "--service-account-key-file=" + publicKey,
        "--service-account-signing-key-file=" + key);
  }

  private static void writePem(Path file, String label, byte[] der) throws IOException {
    String text = Base64.getMimeEncoder(PEM_WIDTH, new byte[] {'\n'}).encodeToString(der);
    Files.writeString(
        file, "-----BEGIN %s-----\n%s\n-----END %s-----\n".formatted(label, text, label));
  }

  private void start(String program, String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of(binariesDir().resolve(program).toString()));
    command.addAll(List.of(arguments));
    processes.add(
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(logFile(program).toFile())
            .start());
  }

  private void awaitReady() throws Exception {
    long deadline = System.nanoTime() + STARTUP_TIMEOUT.toNanos();
    String lastError = "no response";
    try (KubernetesClient admin = client("admin")) {
      while (System.nanoTime() < deadline && processes.stream().allMatch(Process::isAlive)) {
        try {
          if ("ok".equals(admin.raw("/readyz"))) {
            admin
                .namespaces()
                .resource(
                    new NamespaceBuilder()
                        .withNewMetadata()
                        .withName(SimKubelet.NAMESPACE)
                        .endMetadata()
                        .build())
                .create();
            return;
          }
        } catch (RuntimeException e) {
          lastError = String.valueOf(e.getMessage());
        }
        Thread.sleep(POLL_INTERVAL);
      }
    }
    throw new AssertionError(
        "kube-apiserver did not become ready: " + lastError + "; see the logs in " + dir);
  }

  @Override
  public void close() {
    for (Process process : processes.reversed()) {
      process.destroy();
    }
    for (Process process : processes) {
      try {
        if (!process.waitFor(10, TimeUnit.SECONDS)) {
          process.destroyForcibly();
        }
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        process.destroyForcibly();
      }
    }
  }
}
