package dev.sluice.app.proxy.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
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
    void publish(String type, ObjectNode event);
  }

  private final Proxy proxy;
  private final EventSink sink;
  private final Map<String, ObjectNode> lastProgress = new HashMap<>();
  private final Map<String, ObjectNode> lastReports = new HashMap<>();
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
    var drain =
        status.drain().map(progress -> DrainJson.put(VirtualClusterJson.object(), progress));
    if (drain.isEmpty()) {
      lastProgress.remove(name);
    } else if (!drain.get().equals(lastProgress.put(name, drain.get()))) {
      publish("drain", name, "drain", drain.get());
    }
    updateLastReport(status, true);
  }

  private void updateLastReport(VirtualClusterStatus status, boolean publishChange) {
    var name = status.lifecycle().name();
    status
        .lastDrain()
        .map(DrainJson::of)
        .filter(report -> !report.equals(lastReports.put(name, report)) && publishChange)
        .ifPresent(report -> publish("drained", name, "lastDrain", report));
  }

  private void publish(String type, String name, String key, ObjectNode value) {
    var event = VirtualClusterJson.object().put("virtualCluster", name);
    event.set(key, value);
    sink.publish(type, event);
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
