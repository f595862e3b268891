package dev.sluice.protocol;

import java.util.EnumSet;
import java.util.Set;
import org.apache.kafka.common.message.ApiMessageType.ListenerType;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * Lists the supported APIs and versions with their header versions and decode modes.
 *
 * <p>The proxy supports the stable versions that a broker exposes on a client listener by default,
 * excluding inter-broker APIs. Lookups are thread-safe and do not allocate.
 */
public final class ApiRegistry {

  /** Returned by version lookups for an unsupported API or version. */
  public static final short NONE = -1;

  /** Exposed on broker listeners but used only by the share state persister (KIP-932). */
  private static final Set<ApiKeys> BETWEEN_BROKERS =
      EnumSet.of(
          ApiKeys.INITIALIZE_SHARE_GROUP_STATE,
          ApiKeys.READ_SHARE_GROUP_STATE,
          ApiKeys.WRITE_SHARE_GROUP_STATE,
          ApiKeys.DELETE_SHARE_GROUP_STATE,
          ApiKeys.READ_SHARE_GROUP_STATE_SUMMARY);

  private static final @Nullable Api[] BY_KEY = table();

  private ApiRegistry() {}

  /** Returns whether clients may use this version of the API. */
  public static boolean known(short key, short version) {
    return find(key, version) != null;
  }

  /** Returns whether clients may use any version of the API. */
  public static boolean offered(short key) {
    return find(key) != null;
  }

  /** Returns the API name for logs and metrics, or {@code unknown} if the API is unsupported. */
  public static String name(short key) {
    var api = find(key);
    return api == null ? "unknown" : api.name;
  }

  /** Returns the lowest supported version, or {@link #NONE} if the API is unsupported. */
  public static short oldest(short key) {
    var api = find(key);
    return api == null ? NONE : api.oldest;
  }

  /** Returns the highest supported version, or {@link #NONE} if the API is unsupported. */
  public static short newest(short key) {
    var api = find(key);
    return api == null ? NONE : api.newest;
  }

  /**
   * Returns the lowest version to list in an ApiVersions response. For Produce, brokers advertise
   * versions that they reject, because librdkafka would otherwise disable compression
   * (KAFKA-18659).
   */
  static short oldestAnnounced(short key) {
    return key == ApiKeys.PRODUCE.id
        ? ApiKeys.PRODUCE_API_VERSIONS_RESPONSE_MIN_VERSION
        : oldest(key);
  }

  /**
   * Returns whether a broker may delay the response until a client-defined timeout while it waits
   * for records or other group members.
   */
  public static boolean longPoll(short key) {
    return key == ApiKeys.FETCH.id
        || key == ApiKeys.SHARE_FETCH.id
        || key == ApiKeys.JOIN_GROUP.id
        || key == ApiKeys.SYNC_GROUP.id;
  }

  /** Returns the decode mode of a request, or {@code OPAQUE} for an unsupported version. */
  public static DecodeMode requestTreatment(short key, short version) {
    return key == ApiKeys.PRODUCE.id && known(key, version)
        ? DecodeMode.SKIMMED
        : DecodeMode.OPAQUE;
  }

  /** Returns the decode mode of a response, or {@code OPAQUE} for an unsupported version. */
  public static DecodeMode responseTreatment(short key, short version) {
    var api = find(key, version);
    return api == null ? DecodeMode.OPAQUE : api.responses[version];
  }

  /** Returns 1, 2 for a flexible header, or {@link #NONE} for an unsupported version. */
  public static short requestHeaderVersion(short key, short version) {
    var api = find(key, version);
    return api == null ? NONE : api.requestHeaders[version];
  }

  /** Returns 0, 1 for a flexible header, or {@link #NONE} for an unsupported version. */
  public static short responseHeaderVersion(short key, short version) {
    var api = find(key, version);
    return api == null ? NONE : api.responseHeaders[version];
  }

  private static @Nullable Api find(short key) {
    return key >= 0 && key < BY_KEY.length ? BY_KEY[key] : null;
  }

  private static @Nullable Api find(short key, short version) {
    var api = find(key);
    return api != null && version >= api.oldest && version <= api.newest ? api : null;
  }

  private static @Nullable Api[] table() {
    var highest = 0;
    for (var key : ApiKeys.values()) {
      highest = Math.max(highest, key.id);
    }
    var table = new @Nullable Api[highest + 1];
    for (var key : ApiKeys.values()) {
      if (key.hasValidVersion()
          && key.inScope(ListenerType.BROKER)
          && !BETWEEN_BROKERS.contains(key)) {
        table[key.id] = new Api(key);
      }
    }
    return table;
  }

  private static final class Api {
    final String name;
    final short oldest;
    final short newest;
    final short[] requestHeaders;
    final short[] responseHeaders;
    final DecodeMode[] responses;

    Api(ApiKeys key) {
      name = key.name;
      oldest = key.oldestVersion();
      newest = key.latestVersion(false);
      requestHeaders = new short[newest + 1];
      responseHeaders = new short[newest + 1];
      responses = new DecodeMode[newest + 1];
      for (var version = oldest; version <= newest; version++) {
        requestHeaders[version] = key.requestHeaderVersion(version);
        responseHeaders[version] = key.responseHeaderVersion(version);
        responses[version] = response(key, version);
      }
    }

    private static DecodeMode response(ApiKeys key, short version) {
      return switch (key) {
        case METADATA, FIND_COORDINATOR, DESCRIBE_CLUSTER, API_VERSIONS -> DecodeMode.DECODED;
        case SHARE_FETCH, SHARE_ACKNOWLEDGE -> DecodeMode.SKIMMED;
        case PRODUCE -> version >= 10 ? DecodeMode.SKIMMED : DecodeMode.OPAQUE;
        case FETCH -> version >= 16 ? DecodeMode.SKIMMED : DecodeMode.OPAQUE;
        default -> DecodeMode.OPAQUE;
      };
    }
  }
}
