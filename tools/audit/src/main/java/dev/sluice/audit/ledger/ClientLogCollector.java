// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Attributes the log messages of the Kafka clients in this JVM to the audited clients. Thread-safe.
 */
public final class ClientLogCollector implements Consumer<LogLine> {

  private final Map<String, ClientIncidents> incidentsByClientId = new ConcurrentHashMap<>();
  private final ClientIncidents unattributed = new ClientIncidents();
  private final String auditClientIdPrefix;

  /**
   * Creates a collector.
   *
   * @param auditClientIdPrefix the client ID prefix of all audits; unregistered IDs with this
   *     prefix belong to a verifier or another audit and are ignored
   */
  public ClientLogCollector(String auditClientIdPrefix) {
    this.auditClientIdPrefix = auditClientIdPrefix;
  }

  /** Registers a client ID. IDs derived from it by adding a suffix also match. */
  public void register(String clientId, ClientIncidents incidents) {
    incidentsByClientId.put(clientId, incidents);
  }

  /** Returns the incidents that match no client. */
  public ClientIncidents unattributed() {
    return unattributed;
  }

  @Override
  public void accept(LogLine line) {
    ClientLogEvent event = ClientLogEvent.parse(line);
    if (event.incidents().isEmpty()) {
      return;
    }
    String source = event.clientId().orElse(line.thread());
    Optional<ClientIncidents> incidents = findIncidents(source);
    if (incidents.isEmpty() && source.contains(auditClientIdPrefix)) {
      return;
    }
    for (ClientLogEvent.Incident incident : event.incidents()) {
      incidents.orElse(unattributed).record(incident.metric(), incident.message());
    }
  }

  private Optional<ClientIncidents> findIncidents(String source) {
    return incidentsByClientId.entrySet().stream()
        .filter(entry -> belongsToClient(source, entry.getKey()))
        .max(Comparator.comparingInt(entry -> entry.getKey().length()))
        .map(Map.Entry::getValue);
  }

  /** Also matches Kafka Streams and producer thread names, which contain the client ID. */
  private static boolean belongsToClient(String source, String clientId) {
    return source.equals(clientId)
        || source.startsWith(clientId + "-")
        || source.endsWith("| " + clientId);
  }
}
