package dev.sluice.kubernetes;

import dev.sluice.roller.NodeConfig;
import dev.sluice.roller.Platform;
import dev.sluice.roller.RollListener;
import dev.sluice.roller.cluster.DesiredConfigSource;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Entry point for rolling a Kafka cluster that runs on Kubernetes.
 *
 * <p>Uses the pod's service account inside Kubernetes and a kubeconfig file otherwise. Thread-safe.
 */
public final class KubernetesCluster implements AutoCloseable {

  /** The timeout of a single API request. */
  public static final Duration REQUEST_LIMIT = Duration.ofSeconds(4);

  private static final int RETRIES = 2;
  private static final int RETRY_MILLIS = 200;

  private final KubernetesClient client;
  private final NamespacedApi api;
  private final KubernetesSettings settings;
  private final SnapshotReader reader;
  private final AtomicReference<LeaseGuard> right = new AtomicReference<>(() -> false);
  private final Platform platform;
  private final RestartEventPublisher scribe;

  private KubernetesCluster(KubernetesClient client, KubernetesSettings settings) {
    this.client = client;
    this.settings = settings;
    String namespace =
        settings.namespace().or(() -> Optional.ofNullable(client.getNamespace())).orElse("default");
    this.api = new NamespacedApi(client, namespace);
    this.reader = new SnapshotReader(api, settings);
    this.platform =
        new KubernetesPlatform(api, reader, settings, () -> right.get().held(), Clock.systemUTC());
    this.scribe = new RestartEventPublisher(api, reader, Clock.systemUTC());
  }

  /** Creates the client without contacting the API server. */
  public static KubernetesCluster open(KubernetesSettings settings) {
    Config config =
        new ConfigBuilder(Config.autoConfigure(settings.context().orElse(null)))
            .withConnectionTimeout((int) REQUEST_LIMIT.toMillis())
            .withRequestTimeout((int) REQUEST_LIMIT.toMillis())
            .withRequestRetryBackoffLimit(RETRIES)
            .withRequestRetryBackoffInterval(RETRY_MILLIS)
            .build();
    return new KubernetesCluster(client(config), settings);
  }

  /**
   * Creates an HTTP/1.1 client, so that a request timeout discards a dead connection. With HTTP/2,
   * all requests would share that connection until TCP times out after about 15 minutes.
   */
  static KubernetesClient client(Config config) {
    return new KubernetesClientBuilder()
        .withConfig(new ConfigBuilder(config).withHttp2Disable(true).build())
        .withHttpClientBuilderConsumer(
            http -> http.addOrReplaceInterceptor("throttled", new RetryAfterInterceptor()))
        .build();
  }

  NamespacedApi api() {
    return api;
  }

  static KubernetesCluster of(KubernetesClient client, KubernetesSettings settings) {
    return new KubernetesCluster(client, settings);
  }

  /**
   * Lists all Kafka nodes, including those whose pod is declared by an owner but does not exist.
   *
   * @throws IOException if there are no nodes or the listing fails
   */
  public List<NodeConfig> servers() throws IOException, InterruptedException {
    List<NodeConfig> servers = reader.read().servers();
    if (servers.isEmpty()) {
      throw new IOException(
          "expected pods of servers in namespace %s with %s, found none; see platform.kubernetes"
              .formatted(
                  api.namespace(),
                  settings.selections().stream().map(PodSelection::selector).toList()));
    }
    return servers;
  }

  /**
   * Returns the reason if the owners of all pods forbid restarts. Disruption budgets are not
   * considered because they block only temporarily.
   */
  public Optional<String> refusal() throws IOException, InterruptedException {
    PodSetSnapshot now = reader.read();
    List<String> refusals =
        now.pods().stream()
            .flatMap(pod -> now.ownerOf(pod).flatMap(OwnerInfo::forbidden).stream())
            .toList();
    return !refusals.isEmpty() && refusals.size() == now.pods().size()
        ? Optional.of(refusals.getFirst())
        : Optional.empty();
  }

  public Platform platform() {
    return platform;
  }

  /**
   * Returns the source of the nodes' desired configs.
   *
   * @param ignored the keys to exclude from comparison
   */
  public DesiredConfigSource desired(Set<String> ignored) {
    return new KubernetesConfigSource(api, reader, settings, ignored);
  }

  /**
   * Returns a listener that publishes Kubernetes events and removes completed restart annotations.
   */
  public RollListener scribe() {
    return scribe;
  }

  /** Creates an acquirer that competes for the cluster's lease under the given identity. */
  public LeaseAcquirer lease(String clusterId, String identity) {
    return new LeaseAcquirer(api, clusterId, identity, LeaseAcquirer.DURATION);
  }

  /** Sets the lease that must be held to evict or delete a pod. */
  public void actUnder(RollLease lease) {
    right.set(lease);
  }

  public ConfigMapJournal journal(String clusterId) throws IOException {
    return ConfigMapJournal.open(api, clusterId);
  }

  /** Returns the values of address placeholders other than {@code {id}}. */
  public Map<String, String> places(NodeConfig server) throws IOException {
    try {
      String pod = reader.read().podOf(server.id()).map(PodInfo::name).orElse("");
      return Map.of("pod", pod, "namespace", api.namespace());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  /**
   * Runs a callback whenever a Kafka pod changes. A watch that closes, fails, expires or stalls is
   * restarted indefinitely. The next poll picks up any missed changes.
   */
  public AutoCloseable watch(Runnable changed) {
    return watch(changed, PodWatch.Pace.DEFAULT);
  }

  AutoCloseable watch(Runnable changed, PodWatch.Pace pace) {
    return PodWatch.begin(api, settings.selections(), changed, pace);
  }

  @Override
  public void close() {
    scribe.close();
    client.close();
  }
}
