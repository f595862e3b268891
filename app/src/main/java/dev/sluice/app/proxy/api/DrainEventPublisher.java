package dev.sluice.app.proxy.api;

import dev.sluice.proxy.Proxy;
import dev.sluice.proxy.cluster.VirtualClusterStatus;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Publishes a {@code drain} event when a drain or handover progresses and a {@code drained} event
 * when it completes. Polls the proxy on its own thread.
 */
final class DrainEventPublisher implements AutoCloseable {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  interface EventSink {
    void publish(String type, Object event);
  }

  record ProgressEvent(String virtualCluster, DrainJson drain) {}

  record CompletionEvent(String virtualCluster, DrainJson.Report lastDrain) {}

  private final Proxy proxy;
  private final EventSink sink;
  private final Map<String, DrainJson> lastProgress = new HashMap<>();
  private final Map<String, DrainJson.Report> lastReports = new HashMap<>();
  private final Thread thread;

  DrainEventPublisher(Proxy proxy, EventSink sink) {
    this.proxy = proxy;
    this.sink = sink;
    thread = Thread.ofVirtual().name("drain-events").unstarted(this::pollLoop);
  }

  void start() {
    proxy.virtualClusters().forEach(status -> updateLastReport(status, false));
    thread.start();
  }

  private void pollLoop() {
    try {
      while (true) {
        proxy.virtualClusters().forEach(this::poll);
        Thread.sleep(POLL_INTERVAL);
      }
    } catch (InterruptedException _) {
      // Interrupted by close().
    }
  }

  private void poll(VirtualClusterStatus status) {
    var name = status.lifecycle().name();
    var drain = status.drain().map(DrainJson::of);
    if (drain.isEmpty()) {
      lastProgress.remove(name);
    } else if (!drain.get().equals(lastProgress.put(name, drain.get()))) {
      sink.publish("drain", new ProgressEvent(name, drain.get()));
    }
    updateLastReport(status, true);
  }

  private void updateLastReport(VirtualClusterStatus status, boolean publishChange) {
    var name = status.lifecycle().name();
    status
        .lastDrain()
        .map(DrainJson.Report::of)
        .filter(report -> !report.equals(lastReports.put(name, report)) && publishChange)
        .ifPresent(report -> sink.publish("drained", new CompletionEvent(name, report)));
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
