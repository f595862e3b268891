// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import dev.sluice.roller.planner.snapshot.ServedCertificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Pattern;

/**
 * A TLS listener to which other nodes connect: an inter-broker listener or a controller listener.
 *
 * @param nodeId empty for an address in {@code controller.quorum.bootstrap.servers}
 * @param knownExpiry when its certificate expires, if the probe of its node has seen it
 */
record PeerListener(
    String name, String address, OptionalInt nodeId, Optional<Instant> knownExpiry) {

  private static final Pattern CONTROLLER = Pattern.compile("(?:(\\d{1,9})@)?([^@\\s,]+:\\d+)");

  /**
   * Returns one node's own listeners of this kind, and those of the controllers that its config
   * names. Sluice may have no other way to learn about the controllers.
   */
  static List<PeerListener> find(
      int nodeId,
      Map<String, String> config,
      List<AdvertisedListener> listeners,
      String interBrokerName,
      List<ServedCertificate> certificates) {
    List<PeerListener> peers = new ArrayList<>();
    // Nodes connect only to the first controller listener (KafkaRaftManager.buildNetworkClient).
    String controllerName =
        AdvertisedListener.controllerNames(config).stream().findFirst().orElse("");
    for (AdvertisedListener listener : listeners) {
      String name = listener.name();
      if (listener.usesTls() && (name.equals(controllerName) || name.equals(interBrokerName))) {
        Optional<Instant> expiry =
            certificates.stream()
                .filter(certificate -> certificate.listener().equals(name))
                .map(ServedCertificate::expiresAt)
                .findFirst();
        peers.add(new PeerListener(name, listener.address(), OptionalInt.of(nodeId), expiry));
      }
    }
    if (AdvertisedListener.protocol(config, controllerName).name.endsWith("SSL")) {
      String controllers =
          config.getOrDefault("controller.quorum.voters", "")
              + ","
              + config.getOrDefault("controller.quorum.bootstrap.servers", "");
      for (var entry : CONTROLLER.matcher(controllers).results().toList()) {
        String id = entry.group(1);
        var controllerId = id == null ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(id));
        peers.add(new PeerListener(controllerName, entry.group(2), controllerId, Optional.empty()));
      }
    }
    return peers;
  }
}
