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

  private final Map<String, ClientIncidents> books = new ConcurrentHashMap<>();
  private final ClientIncidents nobody = new ClientIncidents();
  private final String own;

  /**
   * Creates a collector.
   *
   * @param own the client ID prefix of all audits; unregistered IDs with this prefix belong to a
   *     verifier or another audit and are ignored
   */
  public ClientLogCollector(String own) {
    this.own = own;
  }

  /** Registers a client ID. IDs derived from it by adding a suffix also match. */
  public void register(String clientId, ClientIncidents book) {
    books.put(clientId, book);
  }

  /** Returns the incidents that match no client. */
  public ClientIncidents nobody() {
    return nobody;
  }

  @Override
  public void accept(LogLine line) {
    ClientLogEvent reading = ClientLogEvent.of(line);
    if (reading.noticed().isEmpty()) {
      return;
    }
    String who = reading.client().orElse(line.thread());
    Optional<ClientIncidents> book = bookOf(who);
    if (book.isEmpty() && who.contains(own)) {
      return;
    }
    for (ClientLogEvent.Noticed noticed : reading.noticed()) {
      book.orElse(nobody).noticed(noticed.measure(), noticed.kind());
    }
  }

  private Optional<ClientIncidents> bookOf(String who) {
    return books.entrySet().stream()
        .filter(entry -> isOf(who, entry.getKey()))
        .max(Comparator.comparingInt(entry -> entry.getKey().length()))
        .map(Map.Entry::getValue);
  }

  /** Also matches Kafka Streams and producer thread names, which contain the client ID. */
  private static boolean isOf(String who, String clientId) {
    return who.equals(clientId) || who.startsWith(clientId + "-") || who.endsWith("| " + clientId);
  }
}
