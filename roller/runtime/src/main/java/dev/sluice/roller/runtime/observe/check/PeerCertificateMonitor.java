// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import dev.sluice.roller.planner.snapshot.ExpiredCertificate;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.client.CertificateExpiry;
import dev.sluice.roller.runtime.client.CertificateProbe;
import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import dev.sluice.roller.runtime.client.ParallelProbeRunner.PendingProbe;
import dev.sluice.roller.runtime.model.RollNode;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.apache.kafka.common.utils.Utils;

/**
 * Finds the expired certificates of {@link PeerListener}s. It connects only to a listener whose
 * certificate is not known to be valid. Use only on the roll thread.
 */
final class PeerCertificateMonitor {

  private static final Duration RETRY_INTERVAL = Duration.ofMinutes(1);

  private final ParallelProbeRunner runner;

  /** By address, the certificate that it last served. A failed probe does not clear an expiry. */
  private final Map<String, CertificateExpiry> lastSeen = new HashMap<>();

  /** By address, when its certificate expires, or when to try again if none was ever seen. */
  private final Map<String, Instant> nextProbes = new HashMap<>();

  PeerCertificateMonitor(ParallelProbeRunner runner) {
    this.runner = runner;
  }

  /**
   * Returns the certificates that have expired and are still served.
   *
   * @param listeners may name an address several times
   * @param ignored the names of the listeners to leave out
   */
  List<ExpiredCertificate> findExpired(
      List<PeerListener> listeners, List<RollNode> nodes, Set<String> ignored, Instant now)
      throws InterruptedException {
    long deadlineNanos = runner.newDeadlineNanos();
    Map<PeerListener, PendingProbe<Optional<CertificateExpiry>>> probes = new LinkedHashMap<>();
    for (PeerListener listener : distinct(listeners)) {
      String address = listener.address();
      Instant due = nextProbes.getOrDefault(address, listener.knownExpiry().orElse(now));
      if (!ignored.contains(listener.name()) && !due.isAfter(now)) {
        String key = "certificate at " + address;
        probes.put(
            listener, runner.submit(key, deadlineNanos, () -> CertificateProbe.read(address)));
      }
    }
    List<ExpiredCertificate> expired = new ArrayList<>();
    for (var probe : probes.entrySet()) {
      PeerListener listener = probe.getKey();
      Optional<CertificateExpiry> served =
          probe.getValue().await().toOptional().flatMap(result -> result);
      served.ifPresent(it -> lastSeen.put(listener.address(), it));
      Optional<CertificateExpiry> expiry = Optional.ofNullable(lastSeen.get(listener.address()));
      nextProbes.put(
          listener.address(), expiry.map(CertificateExpiry::time).orElse(now.plus(RETRY_INTERVAL)));
      if (expiry.isPresent() && expiry.get().time().isBefore(now)) {
        OptionalInt nodeId = findNodeId(listener, nodes);
        String node = nodeId.isPresent() ? "node " + nodeId.getAsInt() : "the controller";
        String description =
            "on listener %s of %s at %s, %s"
                .formatted(listener.name(), node, listener.address(), expiry.get().describe());
        expired.add(new ExpiredCertificate(nodeId, description));
      }
    }
    return expired;
  }

  /** Keeps, for each address, the entry that says most about it. */
  private static List<PeerListener> distinct(List<PeerListener> listeners) {
    Comparator<PeerListener> bestFirst =
        Comparator.comparing((PeerListener listener) -> listener.knownExpiry().isEmpty())
            .thenComparingInt(listener -> listener.nodeId().orElse(Integer.MAX_VALUE));
    Map<String, PeerListener> byAddress = new LinkedHashMap<>();
    listeners.stream().sorted(bestFirst).forEach(it -> byAddress.putIfAbsent(it.address(), it));
    return List.copyOf(byAddress.values());
  }

  /** Identifies a controller's address by its host, if only one controller runs there. */
  private static OptionalInt findNodeId(PeerListener listener, List<RollNode> nodes) {
    if (listener.nodeId().isPresent()) {
      return listener.nodeId();
    }
    Optional<String> host = Optional.ofNullable(Utils.getHost(listener.address()));
    List<RollNode> controllers =
        nodes.stream()
            .filter(node -> node.roles().contains(NodeRole.CONTROLLER) && node.host().equals(host))
            .toList();
    return controllers.size() == 1
        ? OptionalInt.of(controllers.getFirst().id())
        : OptionalInt.empty();
  }
}
