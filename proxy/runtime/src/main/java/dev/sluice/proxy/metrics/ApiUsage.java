package dev.sluice.proxy.metrics;

import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the API versions that clients use, with the first client of each, while that is
 * enabled. Thread-safe.
 */
public final class ApiUsage {

  /** A version of an API that a client has used. The client ID is untrusted. */
  public record Entry(short apiKey, short version, String clientId) {}

  /** Kafka 4.4 has fewer than 100 APIs, and no version above 20. */
  private static final int API_KEYS = 128;

  private static final int VERSIONS = 32;

  private volatile @Nullable AtomicReferenceArray<String> clientIds;

  /** Disabling forgets what was recorded. Call on one thread. */
  public void setEnabled(boolean enabled) {
    if (enabled != (clientIds != null)) {
      clientIds = enabled ? new AtomicReferenceArray<>(API_KEYS * VERSIONS) : null;
    }
  }

  /** Ignores ApiVersions, which clients try in versions that their broker lacks. */
  public void record(short apiKey, short version, String clientId) {
    var slots = clientIds;
    if (slots != null
        && apiKey != ApiKeys.API_VERSIONS.id
        && apiKey < API_KEYS
        && version < VERSIONS
        && slots.get(apiKey * VERSIONS + version) == null) {
      slots.set(apiKey * VERSIONS + version, clientId);
    }
  }

  /** Returns the entries, ordered by API key and version. */
  public List<Entry> entries() {
    var slots = clientIds;
    return slots == null
        ? List.of()
        : IntStream.range(0, slots.length())
            .filter(slot -> slots.get(slot) != null)
            .mapToObj(
                slot ->
                    new Entry(
                        (short) (slot / VERSIONS), (short) (slot % VERSIONS), slots.get(slot)))
            .toList();
  }
}
