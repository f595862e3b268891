package dev.sluice.app.management;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.proxy.Proxy;
import dev.sluice.proxy.VirtualClusterStatus;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Publishes a {@code drain} event when a drain or handover progresses and a {@code drained} event
 * when it completes. Polls the proxy on its own thread.
 */
final class DrainEvents implements AutoCloseable {

  private static final Duration BETWEEN_LOOKS = Duration.ofMillis(250);

  interface Audience {
    void tell(String kind, ObjectNode event);
  }

  private final Proxy proxy;
  private final Audience audience;
  private final Map<String, ObjectNode> told = new HashMap<>();
  private final Map<String, ObjectNode> reported = new HashMap<>();
  private final Thread thread;

  DrainEvents(Proxy proxy, Audience audience) {
    this.proxy = proxy;
    this.audience = audience;
    thread = Thread.ofVirtual().name("drain-events").unstarted(this::watch);
  }

  void start() {
    proxy.virtualClusters().forEach(view -> lastOf(view, false));
    thread.start();
  }

  private void watch() {
    try {
      while (true) {
        proxy.virtualClusters().forEach(this::look);
        Thread.sleep(BETWEEN_LOOKS);
      }
    } catch (InterruptedException _) {
      // Interrupted by close().
    }
  }

  private void look(VirtualClusterStatus view) {
    var name = view.life().name();
    var drain = view.drain().map(progress -> DrainJson.put(VirtualClusterJson.object(), progress));
    if (drain.isEmpty()) {
      told.remove(name);
    } else if (!drain.get().equals(told.put(name, drain.get()))) {
      tell("drain", name, "drain", drain.get());
    }
    lastOf(view, true);
  }

  private void lastOf(VirtualClusterStatus view, boolean isNews) {
    var name = view.life().name();
    view.lastDrain()
        .map(DrainJson::of)
        .filter(report -> !report.equals(reported.put(name, report)) && isNews)
        .ifPresent(report -> tell("drained", name, "lastDrain", report));
  }

  private void tell(String kind, String name, String key, ObjectNode value) {
    var event = VirtualClusterJson.object().put("virtualCluster", name);
    event.set(key, value);
    audience.tell(kind, event);
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
