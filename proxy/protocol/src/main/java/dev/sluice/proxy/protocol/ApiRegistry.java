// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import java.util.EnumSet;
import java.util.Set;
import org.apache.kafka.common.message.ApiMessageType.ListenerType;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * Lists the supported APIs and versions with their header versions and decode modes.
 *
 * <p>The proxy supports the stable versions that brokers expose on a client listener by default,
 * excluding inter-broker APIs. This includes the versions that Kafka 4.0 removed (KIP-896). They
 * contain no broker addresses and can be forwarded, but Kafka's message classes cannot decode them.
 *
 * <p>Lookups are thread-safe and do not allocate.
 */
public final class ApiRegistry {

  /** Returned by version lookups for an unsupported API or version. */
  public static final short NONE = -1;

  /** Exposed on broker listeners but used only by the share state persister (KIP-932). */
  private static final Set<ApiKeys> INTER_BROKER_APIS =
      EnumSet.of(
          ApiKeys.INITIALIZE_SHARE_GROUP_STATE,
          ApiKeys.READ_SHARE_GROUP_STATE,
          ApiKeys.WRITE_SHARE_GROUP_STATE,
          ApiKeys.DELETE_SHARE_GROUP_STATE,
          ApiKeys.READ_SHARE_GROUP_STATE_SUMMARY);

  /** Version 0 of these APIs was never stable, and has addresses that cannot be rewritten. */
  private static final Set<ApiKeys> SHARE_GROUP_APIS =
      EnumSet.of(
          ApiKeys.SHARE_GROUP_HEARTBEAT,
          ApiKeys.SHARE_GROUP_DESCRIBE,
          ApiKeys.SHARE_FETCH,
          ApiKeys.SHARE_ACKNOWLEDGE);

  private static final @Nullable ApiInfo[] APIS_BY_KEY = buildTable();

  private ApiRegistry() {}

  /** Returns whether clients may use this version of the API. */
  public static boolean isVersionSupported(short key, short version) {
    return find(key, version) != null;
  }

  /** Returns whether this version is supported and Kafka's message classes can decode it. */
  public static boolean isDecodable(short key, short version) {
    var api = find(key, version);
    return api != null && version >= api.minDecodableVersion;
  }

  /** Returns whether clients may use any version of the API. */
  public static boolean isApiSupported(short key) {
    return find(key) != null;
  }

  /** Returns the API name for logs and metrics, or {@code unknown} if the API is unsupported. */
  public static String name(short key) {
    var api = find(key);
    return api == null ? "unknown" : api.name;
  }

  /** Returns the lowest supported version, or {@link #NONE} if the API is unsupported. */
  public static short minVersion(short key) {
    var api = find(key);
    return api == null ? NONE : api.minVersion;
  }

  /** Returns the lowest decodable version, or {@link #NONE} if the API is unsupported. */
  public static short minDecodableVersion(short key) {
    var api = find(key);
    return api == null ? NONE : api.minDecodableVersion;
  }

  /** Returns the highest supported version, or {@link #NONE} if the API is unsupported. */
  public static short maxVersion(short key) {
    var api = find(key);
    return api == null ? NONE : api.maxVersion;
  }

  /** Returns the decode mode of a response, or {@code OPAQUE} for an unsupported version. */
  public static DecodeMode responseDecodeMode(short key, short version) {
    var api = find(key, version);
    return api == null ? DecodeMode.OPAQUE : api.responseModes[version];
  }

  /** Returns 1, 2 for a flexible header, or {@link #NONE} for an unsupported version. */
  public static short requestHeaderVersion(short key, short version) {
    var api = find(key, version);
    return api == null ? NONE : api.requestHeaderVersions[version];
  }

  /** Returns 0, 1 for a flexible header, or {@link #NONE} for an unsupported version. */
  public static short responseHeaderVersion(short key, short version) {
    var api = find(key, version);
    return api == null ? NONE : api.responseHeaderVersions[version];
  }

  private static @Nullable ApiInfo find(short key) {
    return key >= 0 && key < APIS_BY_KEY.length ? APIS_BY_KEY[key] : null;
  }

  private static @Nullable ApiInfo find(short key, short version) {
    var api = find(key);
    return api != null && version >= api.minVersion && version <= api.maxVersion ? api : null;
  }

  private static @Nullable ApiInfo[] buildTable() {
    var maxId = 0;
    for (var key : ApiKeys.values()) {
      maxId = Math.max(maxId, key.id);
    }
    var table = new @Nullable ApiInfo[maxId + 1];
    for (var key : ApiKeys.values()) {
      if (key.hasValidVersion()
          && key.inScope(ListenerType.BROKER)
          && !INTER_BROKER_APIS.contains(key)) {
        table[key.id] = new ApiInfo(key);
      }
    }
    return table;
  }

  private static final class ApiInfo {
    final String name;
    final short minVersion;
    final short minDecodableVersion;
    final short maxVersion;
    final short[] requestHeaderVersions;
    final short[] responseHeaderVersions;
    final DecodeMode[] responseModes;

    ApiInfo(ApiKeys key) {
      name = key.name;
      minDecodableVersion = key.oldestVersion();
      minVersion = SHARE_GROUP_APIS.contains(key) ? minDecodableVersion : 0;
      maxVersion = key.latestVersion(false);
      requestHeaderVersions = new short[maxVersion + 1];
      responseHeaderVersions = new short[maxVersion + 1];
      responseModes = new DecodeMode[maxVersion + 1];
      for (var version = minVersion; version <= maxVersion; version++) {
        // All removed versions predate flexible headers (KIP-482).
        boolean removed = version < minDecodableVersion;
        requestHeaderVersions[version] = removed ? 1 : key.requestHeaderVersion(version);
        responseHeaderVersions[version] = removed ? 0 : key.responseHeaderVersion(version);
        responseModes[version] = responseMode(key, version);
      }
    }

    private static DecodeMode responseMode(ApiKeys key, short version) {
      return switch (key) {
        case METADATA, FIND_COORDINATOR, DESCRIBE_CLUSTER, API_VERSIONS -> DecodeMode.DECODED;
        case SHARE_FETCH, SHARE_ACKNOWLEDGE -> DecodeMode.SCANNED;
        case PRODUCE -> version >= 10 ? DecodeMode.SCANNED : DecodeMode.OPAQUE;
        case FETCH -> version >= 16 ? DecodeMode.SCANNED : DecodeMode.OPAQUE;
        default -> DecodeMode.OPAQUE;
      };
    }
  }

  /** Returns whether the API is part of a SASL exchange. */
  public static boolean isAuthentication(short apiKey) {
    return apiKey == ApiKeys.SASL_HANDSHAKE.id || apiKey == ApiKeys.SASL_AUTHENTICATE.id;
  }
}
