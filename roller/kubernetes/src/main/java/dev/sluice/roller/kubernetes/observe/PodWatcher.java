// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodNodeMapping;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.informers.ResourceEventHandler;
import io.fabric8.kubernetes.client.informers.SharedIndexInformer;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches pods and passes every change to a callback, including a deleted pod's last state.
 *
 * <p>An informer reconnects when its watch closes, but cannot distinguish a dead connection from an
 * idle one. This class periodically compares each informer's cache with a fresh listing and
 * replaces informers that have missed a change.
 */
public final class PodWatcher implements AutoCloseable {

  private static final Duration RESYNC_INTERVAL = Duration.ofMinutes(5);

  private static final Logger LOG = LoggerFactory.getLogger(PodWatcher.class);

  private final NamespacedApi api;
  private final Consumer<Pod> onChange;
  private final Timing timing;
  private final List<SelectionWatch> watches;
  private final Thread checkThread;
  private volatile boolean closed;

  /**
   * Controls how quickly a stalled watch is detected.
   *
   * @param checkInterval the interval between checks
   * @param maxLag how long a healthy watch may lag behind a listing
   */
  public record Timing(Duration checkInterval, Duration maxLag) {
    public static final Timing DEFAULT = new Timing(Duration.ofSeconds(30), Duration.ofSeconds(5));
  }

  private PodWatcher(
      NamespacedApi api, PodRollSettings settings, Consumer<PodInfo> onChange, Timing timing) {
    this.api = api;
    this.onChange = pod -> onChange.accept(ResourceMapper.toPodInfo(pod, settings.container()));
    this.timing = timing;
    this.watches = settings.selections().stream().map(SelectionWatch::new).toList();
    this.checkThread = Thread.ofVirtual().name("pod-watch").unstarted(this::runChecks);
  }

  public static PodWatcher start(
      NamespacedApi api, PodRollSettings settings, Consumer<PodInfo> onChange, Timing timing) {
    var watcher = new PodWatcher(api, settings, onChange, timing);
    watcher.watches.forEach(SelectionWatch::start);
    watcher.checkThread.start();
    return watcher;
  }

  private void runChecks() {
    try {
      while (!closed) {
        Thread.sleep(timing.checkInterval());
        for (SelectionWatch watch : watches) {
          checkWatch(watch);
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt(); // Interrupted by close().
    }
  }

  private static void checkWatch(SelectionWatch watch) throws InterruptedException {
    try {
      watch.restartIfStale();
    } catch (RuntimeException e) {
      LOG.atWarn().setCause(e).log("Failed to check the pod watch; will retry");
    }
  }

  @Override
  public void close() {
    closed = true;
    checkThread.interrupt();
    watches.forEach(SelectionWatch::stop);
  }

  /** Watches the pods of one selection. */
  private final class SelectionWatch {

    private final PodNodeMapping selection;
    private SharedIndexInformer<Pod> informer;

    SelectionWatch(PodNodeMapping selection) {
      this.selection = selection;
      this.informer = createInformer();
    }

    private SharedIndexInformer<Pod> createInformer() {
      return api.client()
          .pods()
          .inNamespace(api.namespace())
          .withLabels(selection.labels())
          .runnableInformer(RESYNC_INTERVAL.toMillis())
          .addEventHandler(new ChangeNotifier(onChange))
          .exceptionHandler((_, failure) -> onWatchFailure(failure));
    }

    synchronized void start() {
      var _ = informer.start();
    }

    synchronized void stop() {
      informer.stop();
    }

    private synchronized Map<String, String> cachedVersions() {
      return versions(informer.getStore().list());
    }

    private synchronized void restart() {
      if (!closed) {
        informer.stop();
        informer = createInformer();
        start();
      }
    }

    void restartIfStale() throws InterruptedException {
      Map<String, String> cached = cachedVersions();
      if (cached.equals(listVersions(cached))) {
        return;
      }
      Thread.sleep(timing.maxLag());
      if (cachedVersions().equals(cached)) {
        LOG.atWarn()
            .addKeyValue("pods", selection.labelSelector())
            .log("Restarting the pod watch because it missed an update");
        restart();
      }
    }

    /** Lists the current resource versions by pod UID, or returns the fallback on failure. */
    private Map<String, String> listVersions(Map<String, String> fallback) {
      try {
        return versions(api.list(Pod.class, selection.labelSelector()));
      } catch (KubernetesApiException _) {
        return fallback; // Polling and the informer already report API failures.
      } catch (RuntimeException e) {
        LOG.atWarn().setCause(e).log("Unexpected error while listing the pods");
        return fallback;
      }
    }

    private static Map<String, String> versions(Collection<Pod> pods) {
      Map<String, String> versions = new TreeMap<>();
      pods.forEach(
          pod -> versions.put(pod.getMetadata().getUid(), pod.getMetadata().getResourceVersion()));
      return versions;
    }
  }

  private boolean onWatchFailure(Throwable failure) {
    LOG.atWarn()
        .addKeyValue("reason", NamespacedApi.describeWatchFailure(failure, api.namespace()))
        .log("Pod watch failed; polling continues while it reconnects");
    return true;
  }

  private record ChangeNotifier(Consumer<Pod> onChange) implements ResourceEventHandler<Pod> {
    @Override
    public void onAdd(Pod pod) {
      onChange.accept(pod);
    }

    @Override
    public void onUpdate(Pod oldPod, Pod pod) {
      onChange.accept(pod);
    }

    @Override
    public void onDelete(Pod pod, boolean finalStateUnknown) {
      onChange.accept(pod);
    }
  }
}
