// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.client.RetryAfterInterceptor;
import dev.sluice.roller.kubernetes.coordination.ConfigMapJournal;
import dev.sluice.roller.kubernetes.coordination.EvictionApprovalStore;
import dev.sluice.roller.kubernetes.coordination.LeaseAcquirer;
import dev.sluice.roller.kubernetes.coordination.LeaseGuard;
import dev.sluice.roller.kubernetes.coordination.RollLease;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodNodeMapping;
import dev.sluice.roller.kubernetes.model.PodOwnerInfo;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.kubernetes.model.PodSetSnapshot;
import dev.sluice.roller.kubernetes.model.ResourceNames;
import dev.sluice.roller.kubernetes.observe.DesiredStateReader;
import dev.sluice.roller.kubernetes.observe.KubernetesDesiredConfigSource;
import dev.sluice.roller.kubernetes.observe.PodSnapshotReader;
import dev.sluice.roller.kubernetes.observe.PodWatcher;
import dev.sluice.roller.kubernetes.restart.RestartApprover;
import dev.sluice.roller.kubernetes.restart.RollEventPublisher;
import dev.sluice.roller.kubernetes.status.OutdatedPods;
import dev.sluice.roller.kubernetes.status.ServeStatusReader;
import dev.sluice.roller.kubernetes.status.StatusRecorder;
import dev.sluice.roller.runtime.RemedyFormat;
import dev.sluice.roller.runtime.RollListener;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.observe.DesiredConfigSource;
import dev.sluice.roller.runtime.platform.Platform;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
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
public final class KubernetesRollContext implements AutoCloseable {

  /** The timeout of a single API request. */
  public static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(4);

  /** The last check before a batch always looks for cordons. */
  private static final Duration CORDON_CHECK_INTERVAL = Duration.ofSeconds(15);

  private static final int MAX_RETRIES = 2;
  private static final int RETRY_BACKOFF_MS = 200;

  private final KubernetesClient client;
  private final NamespacedApi api;
  private final PodRollSettings settings;
  private final PodSnapshotReader reader;
  private final AtomicReference<LeaseGuard> leaseGuard = new AtomicReference<>(() -> false);
  private volatile String leaseUid = "";
  private final KubernetesPlatform platform;
  private final RollEventPublisher eventPublisher;

  KubernetesRollContext(KubernetesClient client, PodRollSettings settings) {
    this.client = client;
    this.settings = settings;
    this.api = inNamespace(client, settings.namespace());
    this.reader = new PodSnapshotReader(api, settings, CORDON_CHECK_INTERVAL);
    this.platform =
        new KubernetesPlatform(
            api, reader, settings, () -> leaseGuard.get().isHeld(), Clock.systemUTC());
    this.eventPublisher = new RollEventPublisher(api, reader, Clock.systemUTC());
  }

  /** Creates the client without contacting the API server. */
  public static KubernetesRollContext open(PodRollSettings settings) {
    return new KubernetesRollContext(createClient(clientConfig(settings)), settings);
  }

  /**
   * Creates a reader of the status of {@code roll serve}, without contacting the API server.
   *
   * @param settings empty for the context and the namespace of the kubeconfig
   */
  public static ServeStatusReader openStatusReader(
      Optional<PodRollSettings> settings, Optional<String> clusterId) {
    KubernetesClient client =
        createClient(clientConfig(settings.flatMap(PodRollSettings::context)));
    NamespacedApi api = inNamespace(client, settings.flatMap(PodRollSettings::namespace));
    return new ServeStatusReader(api, clusterId, Clock.systemUTC());
  }

  private static NamespacedApi inNamespace(KubernetesClient client, Optional<String> namespace) {
    return new NamespacedApi(
        client, namespace.or(() -> Optional.ofNullable(client.getNamespace())).orElse("default"));
  }

  static Config clientConfig(PodRollSettings settings) {
    return clientConfig(settings.context());
  }

  private static Config clientConfig(Optional<String> context) {
    return new ConfigBuilder(Config.autoConfigure(context.orElse(null)))
        .withConnectionTimeout((int) REQUEST_TIMEOUT.toMillis())
        .withRequestTimeout((int) REQUEST_TIMEOUT.toMillis())
        .withRequestRetryBackoffLimit(MAX_RETRIES)
        .withRequestRetryBackoffInterval(RETRY_BACKOFF_MS)
        .build();
  }

  /**
   * Creates an HTTP/1.1 client, so that a request timeout discards a dead connection. With HTTP/2,
   * all requests would share that connection until TCP times out after about 15 minutes.
   */
  static KubernetesClient createClient(Config config) {
    return new KubernetesClientBuilder()
        .withConfig(new ConfigBuilder(config).withHttp2Disable(true).build())
        .withHttpClientBuilderConsumer(
            http -> http.addOrReplaceInterceptor("throttled", new RetryAfterInterceptor()))
        .build();
  }

  /**
   * Lists all Kafka nodes, including those whose pod is declared by an owner but does not exist.
   *
   * @throws IOException if there are no nodes or the listing fails
   */
  public List<RollNode> listNodes() throws IOException, InterruptedException {
    List<RollNode> nodes = reader.read().nodes();
    if (nodes.isEmpty()) {
      throw new IOException(
          "No Kafka pods in namespace %s match %s. Check platform.kubernetes."
              .formatted(
                  api.namespace(),
                  settings.selections().stream().map(PodNodeMapping::labelSelector).toList()));
    }
    return nodes;
  }

  /**
   * Returns the reason if the owners of all pods forbid restarts. Disruption budgets are not
   * considered because they block only temporarily.
   */
  public Optional<String> restartForbiddenReason() throws IOException, InterruptedException {
    PodSetSnapshot snapshot = reader.read();
    List<String> reasons = new ArrayList<>();
    for (PodInfo pod : snapshot.pods()) {
      Optional<String> reason = snapshot.ownerOf(pod).flatMap(PodOwnerInfo::forbiddenReason);
      if (reason.isEmpty()) {
        return Optional.empty();
      }
      reasons.add(reason.get());
    }
    return reasons.stream().findFirst();
  }

  /** Reads the StatefulSets or pod sets by UID. */
  Map<String, PodOwnerInfo> readOwners() throws IOException {
    return reader.readPodsAndOwners().owners();
  }

  /** Reads the desired state, and makes sure that no later observation uses an older one. */
  StatusRecorder newStatusRecorder(ConfigMapJournal journal, String clusterId, RollLease lease)
      throws IOException, InterruptedException {
    var source =
        new StatusRecorder.Source(
            clusterId,
            lease.identity(),
            settings.selections(),
            new DesiredStateReader(api, settings)::read);
    var recorder = new StatusRecorder(journal, source);
    reader.invalidate();
    return recorder;
  }

  public OutdatedPods outdatedPods() {
    return new OutdatedPods(reader);
  }

  public Platform platform() {
    return platform;
  }

  /**
   * Returns the source of the nodes' desired configs.
   *
   * @param ignoredKeys the keys to exclude from comparison
   */
  public DesiredConfigSource desiredConfigSource(Set<String> ignoredKeys) {
    return new KubernetesDesiredConfigSource(api, reader, settings, ignoredKeys);
  }

  /**
   * Returns a listener that publishes Kubernetes events and removes completed restart annotations.
   */
  public RollListener eventPublisher() {
    return eventPublisher;
  }

  /** Creates an acquirer that competes for the cluster's lease under the given identity. */
  public LeaseAcquirer leaseAcquirer(String clusterId, String identity) {
    return new LeaseAcquirer(
        api, clusterId, identity, LeaseAcquirer.LEASE_DURATION, LeaseAcquirer.RENEW_INTERVAL);
  }

  /** Creates a reviewer for the eviction webhook, which the caller must close. */
  public EvictionReviewer newEvictionReviewer() {
    return new EvictionReviewer(
        api, settings, Clock.systemUTC(), System::nanoTime, EvictionReviewer.REVIEW_TIMEOUT);
  }

  /** Sets the lease that must be held to evict or delete a pod of the given Kafka cluster. */
  public void setLease(String clusterId, RollLease lease) {
    platform.setApprover(new RestartApprover(new EvictionApprovalStore(api, clusterId)));
    leaseGuard.set(lease);
    leaseUid = lease.uid();
  }

  boolean holdsLease() {
    return leaseGuard.get().isHeld();
  }

  /** The Lease's UID tells apart namespaces of the same name in different Kubernetes clusters. */
  String kafkaLockOwner() {
    return kafkaLockOwnerPrefix() + leaseUid;
  }

  /**
   * Returns the prefix of the names under which this namespace's rollers take the lock in Kafka.
   */
  public String kafkaLockOwnerPrefix() {
    return "kubernetes/" + api.namespace() + "/";
  }

  String describeJournal(String clusterId) {
    return "the ConfigMap " + api.namespace() + "/" + ResourceNames.forCluster(clusterId);
  }

  public ConfigMapJournal openJournal(String clusterId) throws IOException {
    return ConfigMapJournal.open(api, clusterId);
  }

  /** Returns the remedies of a halt as commands for this namespace and its present pods. */
  RemedyFormat remedies(String clusterId) throws IOException, InterruptedException {
    PodSetSnapshot pods = reader.read();
    Map<Integer, String> names = new HashMap<>();
    for (RollNode node : pods.nodes()) {
      pods.podNameOf(node.id()).ifPresent(name -> names.put(node.id(), name));
    }
    return new KubectlRemedies(
        api.namespace(), ResourceNames.forCluster(clusterId), id -> names.getOrDefault(id, "POD"));
  }

  /** Returns the values of address placeholders other than {@code {id}}. */
  public Map<String, String> templateVariables(RollNode node) throws IOException {
    try {
      String pod = reader.read().podNameOf(node.id()).orElse("");
      return Map.of("pod", pod, "namespace", api.namespace());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  /**
   * Runs a callback whenever a Kafka pod changes. A watch that closes, fails, expires or stalls is
   * restarted indefinitely. The next poll picks up any missed changes. The watch also tells the
   * platform how containers have ended.
   */
  public AutoCloseable watch(Runnable onChange) {
    return watch(onChange, PodWatcher.Timing.DEFAULT);
  }

  PodWatcher watch(Runnable onChange, PodWatcher.Timing timing) {
    return PodWatcher.start(
        api,
        settings,
        pod -> {
          platform.recordExits(pod);
          onChange.run();
        },
        timing);
  }

  @Override
  public void close() {
    eventPublisher.close();
    client.close();
  }
}
