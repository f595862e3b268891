// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.rewrite;

import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.scan.ScanPlan;
import dev.sluice.proxy.protocol.scan.ScanPlanCompiler;
import java.util.EnumMap;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * Determines which responses have a {@code throttle_time_ms} field and whether clients honor it
 * (KIP-219). Lookups are thread-safe and do not allocate.
 */
public final class ThrottleSupport {

  private static final String THROTTLE_TIME_FIELD = "throttle_time_ms";

  /**
   * The first version of each API for which Java clients since 2.0 throttle themselves. In older
   * versions the broker delayed the response instead. Unlisted APIs are honored only since Java
   * client 4.4 (KAFKA-20828).
   */
  private static final Map<ApiKeys, Integer> MIN_HONORED_VERSIONS = minHonoredVersions();

  private static final @Nullable ApiInfo[] APIS_BY_KEY = buildTable();

  private ThrottleSupport() {}

  /** Returns whether the response has a throttle time that all Java clients since 2.0 honor. */
  public static boolean shouldClientThrottle(short key, short version) {
    var api = find(key, version);
    return api != null && api.plans[version] != null && version >= api.minHonoredVersion;
  }

  /** Returns the plan that finds the throttle time, or null if the response has none. */
  static @Nullable ScanPlan scanPlan(short key, short version) {
    var api = find(key, version);
    return api == null ? null : api.plans[version];
  }

  private static @Nullable ApiInfo find(short key, short version) {
    return ApiRegistry.isDecodable(key, version) ? APIS_BY_KEY[key] : null;
  }

  private static Map<ApiKeys, Integer> minHonoredVersions() {
    var versions = new EnumMap<ApiKeys, Integer>(ApiKeys.class);
    versions.put(ApiKeys.PRODUCE, 6);
    versions.put(ApiKeys.FETCH, 8);
    versions.put(ApiKeys.LIST_OFFSETS, 3);
    versions.put(ApiKeys.METADATA, 6);
    versions.put(ApiKeys.OFFSET_COMMIT, 4);
    versions.put(ApiKeys.OFFSET_FETCH, 4);
    versions.put(ApiKeys.FIND_COORDINATOR, 2);
    versions.put(ApiKeys.JOIN_GROUP, 3);
    versions.put(ApiKeys.HEARTBEAT, 2);
    versions.put(ApiKeys.LEAVE_GROUP, 2);
    versions.put(ApiKeys.SYNC_GROUP, 2);
    versions.put(ApiKeys.DESCRIBE_GROUPS, 2);
    versions.put(ApiKeys.LIST_GROUPS, 2);
    versions.put(ApiKeys.API_VERSIONS, 2);
    versions.put(ApiKeys.CREATE_TOPICS, 3);
    versions.put(ApiKeys.DELETE_TOPICS, 2);
    versions.put(ApiKeys.DELETE_RECORDS, 1);
    versions.put(ApiKeys.INIT_PRODUCER_ID, 1);
    versions.put(ApiKeys.ADD_PARTITIONS_TO_TXN, 1);
    versions.put(ApiKeys.ADD_OFFSETS_TO_TXN, 1);
    versions.put(ApiKeys.END_TXN, 1);
    versions.put(ApiKeys.TXN_OFFSET_COMMIT, 1);
    versions.put(ApiKeys.DESCRIBE_ACLS, 1);
    versions.put(ApiKeys.CREATE_ACLS, 1);
    versions.put(ApiKeys.DELETE_ACLS, 1);
    versions.put(ApiKeys.DESCRIBE_CONFIGS, 2);
    versions.put(ApiKeys.ALTER_CONFIGS, 1);
    versions.put(ApiKeys.ALTER_REPLICA_LOG_DIRS, 1);
    versions.put(ApiKeys.DESCRIBE_LOG_DIRS, 1);
    versions.put(ApiKeys.CREATE_PARTITIONS, 1);
    versions.put(ApiKeys.CREATE_DELEGATION_TOKEN, 1);
    versions.put(ApiKeys.RENEW_DELEGATION_TOKEN, 1);
    versions.put(ApiKeys.EXPIRE_DELEGATION_TOKEN, 1);
    versions.put(ApiKeys.DESCRIBE_DELEGATION_TOKEN, 1);
    versions.put(ApiKeys.DELETE_GROUPS, 1);
    versions.put(ApiKeys.INCREMENTAL_ALTER_CONFIGS, 0);
    versions.put(ApiKeys.OFFSET_DELETE, 0);
    return versions;
  }

  private static @Nullable ApiInfo[] buildTable() {
    var maxId = 0;
    for (var key : ApiKeys.values()) {
      maxId = Math.max(maxId, key.id);
    }
    var table = new @Nullable ApiInfo[maxId + 1];
    for (var key : ApiKeys.values()) {
      if (ApiRegistry.isApiSupported(key.id)) {
        table[key.id] = new ApiInfo(key);
      }
    }
    return table;
  }

  private static final class ApiInfo {
    final int minHonoredVersion;
    final @Nullable ScanPlan[] plans;

    ApiInfo(ApiKeys key) {
      minHonoredVersion = MIN_HONORED_VERSIONS.getOrDefault(key, Integer.MAX_VALUE);
      plans = new @Nullable ScanPlan[ApiRegistry.maxVersion(key.id) + 1];
      for (var version = ApiRegistry.minDecodableVersion(key.id);
          version < plans.length;
          version++) {
        if (key.messageType.responseSchemas()[version].get(THROTTLE_TIME_FIELD) != null) {
          plans[version] = ScanPlanCompiler.compile(key, version, THROTTLE_TIME_FIELD);
        }
      }
    }
  }
}
