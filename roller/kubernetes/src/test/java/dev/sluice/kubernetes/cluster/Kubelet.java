package dev.sluice.kubernetes.cluster;

import io.fabric8.kubernetes.api.model.NodeBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.informers.ResourceEventHandler;
import io.fabric8.kubernetes.client.informers.SharedIndexInformer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Acts as the kubelet of every Node, with a {@link PodWorker} for each bound pod. Thread-safe. */
final class Kubelet implements AutoCloseable {

  /** A random network keeps concurrent builds apart. */
  private static final int NETWORK = ThreadLocalRandom.current().nextInt(1, 255);

  private static final AtomicInteger ADDRESS_COUNT = new AtomicInteger();
  private static final Duration CLOSE_TIMEOUT = Duration.ofMinutes(2);

  private final KubernetesClient client;
  private final Path dir;
  private final Map<String, Image> images = new ConcurrentHashMap<>(Map.of("pause", Image.PAUSE));
  private final Map<String, Set<String>> uidsByPodName = new ConcurrentHashMap<>();
  private final Map<String, PodWorker> workersByUid = new ConcurrentHashMap<>();
  private final List<PodWorker> workers = new CopyOnWriteArrayList<>();
  private final Map<String, Thread> lastThreadByPod = new ConcurrentHashMap<>();
  private final SharedIndexInformer<Pod> informer;
  private boolean closed;

  Kubelet(KubernetesClient client, Path dir) {
    this.client = client;
    this.dir = dir;
    this.informer =
        client
            .pods()
            .inAnyNamespace()
            .inform(
                new ResourceEventHandler<>() {
                  @Override
                  public void onAdd(Pod pod) {
                    onPod(pod);
                  }

                  @Override
                  public void onUpdate(Pod previous, Pod pod) {
                    if (!previous.getMetadata().getUid().equals(pod.getMetadata().getUid())) {
                      onDelete(previous, true);
                    }
                    onPod(pod);
                  }

                  @Override
                  public void onDelete(Pod pod, boolean finalStateUnknown) {
                    PodWorker worker = workersByUid.get(pod.getMetadata().getUid());
                    if (worker != null) {
                      worker.onRemove();
                    }
                  }
                });
  }

  /** Returns an unused loopback address. */
  static String allocateAddress() {
    int count = ADDRESS_COUNT.getAndIncrement();
    return "127.%d.%d.%d".formatted(NETWORK, count / 250, count % 250 + 1);
  }

  void registerNode(String name) {
    var resources =
        Map.of(
            "cpu",
            new Quantity("64"),
            "memory",
            new Quantity("256Gi"),
            "pods",
            new Quantity("110"));
    client
        .resource(
            new NodeBuilder()
                .withNewMetadata()
                .withName(name)
                .addToLabels("kubernetes.io/hostname", name)
                .addToLabels("kubernetes.io/os", "linux")
                .endMetadata()
                .withNewStatus()
                .withCapacity(resources)
                .withAllocatable(resources)
                .addNewCondition()
                .withType("Ready")
                .withStatus("True")
                .endCondition()
                .endStatus()
                .build())
        .create();
  }

  void registerImage(String name, Image image) {
    images.put(name, image);
  }

  int creationCount(String podName) {
    return uidsByPodName.getOrDefault(podName, Set.of()).size();
  }

  /** Returns the workers of all pods, including deleted ones, oldest first. */
  List<PodWorker> workers() {
    return List.copyOf(workers);
  }

  private @Nullable Image findImage(String reference) {
    return images.get(reference.replaceAll(".*/|[:@].*", ""));
  }

  private synchronized void onPod(Pod pod) {
    String uid = pod.getMetadata().getUid();
    String name = pod.getMetadata().getName();
    uidsByPodName.computeIfAbsent(name, _ -> ConcurrentHashMap.newKeySet()).add(uid);
    PodWorker existing = workersByUid.get(uid);
    if (existing != null) {
      existing.onUpdate(pod);
    } else if (pod.getSpec().getNodeName() != null && !closed) {
      var worker = new PodWorker(client, this::findImage, pod, allocateAddress(), dir.resolve(uid));
      workersByUid.put(uid, worker);
      workers.add(worker);
      lastThreadByPod.compute(
          pod.getMetadata().getNamespace() + "/" + name,
          (key, previous) ->
              Thread.ofPlatform().daemon().name("pod " + key).start(() -> run(worker, previous)));
    }
  }

  /** Pods with the same name share a Kafka node, so a replacement waits for its predecessor. */
  private static void run(PodWorker worker, @Nullable Thread predecessor) {
    try {
      if (predecessor != null) {
        predecessor.join();
      }
      worker.run();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /** Kills all containers. */
  @Override
  public void close() {
    informer.close();
    synchronized (this) {
      closed = true;
    }
    workers.forEach(PodWorker::onRemove);
    // Ends the wait of the workers that are within a grace period.
    workers.stream()
        .filter(worker -> worker.pod().getMetadata().getDeletionTimestamp() != null)
        .forEach(
            worker -> worker.container().ifPresent(container -> container.stop(Duration.ZERO)));
    try {
      for (Thread thread : lastThreadByPod.values()) {
        thread.join(CLOSE_TIMEOUT);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
