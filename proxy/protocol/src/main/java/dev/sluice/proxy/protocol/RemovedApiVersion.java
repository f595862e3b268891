// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * An API version that Kafka 3.9 accepts and Kafka 4.0.0 rejects (KIP-896).
 *
 * @param api the name of the API, such as {@code Fetch}
 * @param minVersion the lowest version of the API that every Kafka 4 release accepts
 */
public record RemovedApiVersion(String api, int version, int minVersion) {

  /** Later releases accept JoinGroup 0 and 1 again, so the message classes do not tell. */
  private static final int MIN_JOIN_GROUP_VERSION = 2;

  private static final RemovedApiVersion[][] BY_KEY_AND_VERSION = buildTable();

  /** Returns the removed version, or null if Kafka 4 has it. Thread-safe, and does not allocate. */
  public static @Nullable RemovedApiVersion find(short apiKey, short version) {
    if (apiKey < 0 || apiKey >= BY_KEY_AND_VERSION.length) {
      return null;
    }
    var removed = BY_KEY_AND_VERSION[apiKey];
    return version >= 0 && version < removed.length ? removed[version] : null;
  }

  private static RemovedApiVersion[][] buildTable() {
    var table = new RemovedApiVersion[ApiKeys.values().length][];
    for (short key = 0; key < table.length; key++) {
      var api = ApiRegistry.name(key);
      int minVersion = minVersion(key);
      table[key] =
          IntStream.range(0, minVersion)
              .mapToObj(version -> new RemovedApiVersion(api, version, minVersion))
              .toArray(RemovedApiVersion[]::new);
    }
    return table;
  }

  private static int minVersion(short key) {
    if (key == ApiKeys.JOIN_GROUP.id) {
      return MIN_JOIN_GROUP_VERSION;
    }
    return ApiRegistry.isVersionSupported(key, (short) 0)
        ? ApiRegistry.minDecodableVersion(key)
        : 0;
  }

  @Override
  public String toString() {
    return api + " v" + version;
  }
}
