package dev.sluice.kubernetes;

import dev.sluice.kubernetes.NamespacedApi.Kind;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodList;
import io.fabric8.kubernetes.client.informers.ResourceEventHandler;
import io.fabric8.kubernetes.client.informers.SharedIndexInformer;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches pods and runs a callback on every change.
 *
 * <p>An informer reconnects when its watch closes, but cannot distinguish a dead connection from an
 * idle one. This class periodically compares each informer's cache with a fresh listing and
 * replaces informers that have missed a change.
 */
final class PodWatch implements AutoCloseable {

  private static final Duration RESYNC = Duration.ofMinutes(5);

  private static final Logger LOG = LoggerFactory.getLogger(PodWatch.class);

  private final NamespacedApi api;
  private final Runnable changed;
  private final Pace pace;
  private final List<Watched> watched;
  private final Thread checks;
  private volatile boolean closed;

  /**
   * Controls how quickly a stalled watch is detected.
   *
   * @param between the interval between checks
   * @param settling how long a healthy watch may lag behind a listing
   */
  record Pace(Duration between, Duration settling) {
    static final Pace DEFAULT = new Pace(Duration.ofSeconds(30), Duration.ofSeconds(5));
  }

  private PodWatch(NamespacedApi api, List<PodSelection> selections, Runnable changed, Pace pace) {
    this.api = api;
    this.changed = changed;
    this.pace = pace;
    this.watched = selections.stream().map(Watched::new).toList();
    this.checks = Thread.ofVirtual().name("pod-watch").unstarted(this::check);
  }

  static PodWatch begin(
      NamespacedApi api, List<PodSelection> selections, Runnable changed, Pace pace) {
    var watch = new PodWatch(api, selections, changed, pace);
    watch.watched.forEach(Watched::begin);
    watch.checks.start();
    return watch;
  }

  private void check() {
    try {
      while (!closed) {
        Thread.sleep(pace.between());
        for (Watched each : watched) {
          checkOne(each);
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt(); // Interrupted by close().
    }
  }

  private static void checkOne(Watched each) throws InterruptedException {
    try {
      each.check();
    } catch (RuntimeException e) {
      LOG.atWarn().setCause(e).log("A watch of pods could not be checked; it is tried again soon");
    }
  }

  @Override
  public void close() {
    closed = true;
    checks.interrupt();
    watched.forEach(Watched::end);
  }

  /** Watches the pods of one selection. */
  private final class Watched {

    private final PodSelection selection;
    private SharedIndexInformer<Pod> informer;

    Watched(PodSelection selection) {
      this.selection = selection;
      this.informer = informer();
    }

    private SharedIndexInformer<Pod> informer() {
      return api.client()
          .pods()
          .inNamespace(api.namespace())
          .withLabels(selection.labels())
          .runnableInformer(RESYNC.toMillis())
          .addEventHandler(new Waking(changed))
          .exceptionHandler((_, failure) -> watchFailed(failure));
    }

    synchronized void begin() {
      var _ = informer.start();
    }

    synchronized void end() {
      informer.stop();
    }

    private synchronized Map<String, String> known() {
      return versions(informer.getStore().list());
    }

    private synchronized void beginAnew() {
      if (!closed) {
        informer.stop();
        informer = informer();
        begin();
      }
    }

    void check() throws InterruptedException {
      Map<String, String> before = known();
      if (before.equals(listed(before))) {
        return;
      }
      Thread.sleep(pace.settling());
      if (known().equals(before)) {
        LOG.atWarn()
            .addKeyValue("pods", selection.selector())
            .log("A watch of pods missed what a list shows; it is begun again");
        beginAnew();
      }
    }

    /** Lists the current resource versions by pod UID, or returns the fallback on failure. */
    private Map<String, String> listed(Map<String, String> known) {
      try {
        return versions(api.list(Kind.PODS, selection.selector(), PodList.class));
      } catch (ApiException | RuntimeException _) {
        return known; // Polling and the informer already report API failures.
      }
    }

    private static Map<String, String> versions(Collection<Pod> pods) {
      Map<String, String> versions = new TreeMap<>();
      pods.forEach(
          pod -> versions.put(pod.getMetadata().getUid(), pod.getMetadata().getResourceVersion()));
      return versions;
    }
  }

  private boolean watchFailed(Throwable failure) {
    LOG.atWarn()
        .addKeyValue("why", NamespacedApi.watchFailure(failure, api.namespace()))
        .log("Pods are not watched; they are looked at all the same, and watched again soon");
    return true;
  }

  private record Waking(Runnable changed) implements ResourceEventHandler<Pod> {
    @Override
    public void onAdd(Pod pod) {
      changed.run();
    }

    @Override
    public void onUpdate(Pod before, Pod pod) {
      changed.run();
    }

    @Override
    public void onDelete(Pod pod, boolean unknown) {
      changed.run();
    }
  }
}
