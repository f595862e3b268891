// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.scan;

import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.DecodeMode;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * Instructions for skipping from the start of a response to one of its fields. Each instruction is
 * an opcode and an argument. {@link ScanPlanCompiler} derives a plan from Kafka's response schema.
 */
public final class ScanPlan {

  /** Skips the number of bytes in the argument. */
  static final int SKIP = 0;

  /** Skips a compact string, byte array or record set. */
  static final int COMPACT_BYTES = 1;

  /** Loops over a compact array. The argument is the instruction after the loop. */
  static final int COMPACT_ARRAY = 2;

  /** Loops over tagged fields. The argument is the instruction after the loop. */
  static final int TAGGED_FIELDS = 3;

  /** Reads a tag. */
  static final int TAG = 4;

  /** Reads the size of a tagged field and skips its data. */
  static final int TAG_DATA = 5;

  /** Jumps to the argument if the loop has more iterations. */
  static final int END_LOOP = 6;

  /** Reads a presence byte and jumps to the argument if the struct is null. */
  static final int NULLABLE_STRUCT = 7;

  /** Marks the start of the target field, or of the tagged field section that contains it. */
  static final int TARGET = 8;

  /** Skips a value with an int16 length, where -1 means null. */
  static final int BYTES_16 = 9;

  /** Skips a value with an int32 length, where -1 means null. */
  static final int BYTES_32 = 10;

  /** Like {@link #COMPACT_ARRAY}, but with an int32 count. */
  static final int ARRAY_32 = 11;

  /**
   * Skips the array elements that are simple, except for the last element. The argument is the
   * index of their {@link ElementLayout}.
   */
  static final int SKIP_SIMPLE_ELEMENTS = 12;

  /** Reads an error code, and reports it unless it is 0. */
  static final int ERROR_CODE = 13;

  /** The maximum array nesting depth. Kafka's schemas use three levels. */
  static final int MAX_DEPTH = 8;

  private static final Map<ApiKeys, @Nullable ScanPlan[]> NODE_ENDPOINT_PLANS =
      compileNodeEndpointPlans();

  private static final @Nullable ScanPlan[] PRODUCE_ERROR_PLANS =
      compileErrorPlans(ApiKeys.PRODUCE);
  private static final @Nullable ScanPlan[] FETCH_ERROR_PLANS = compileErrorPlans(ApiKeys.FETCH);

  /** Whether the target is a tagged field. */
  public final boolean tagged;

  private final int[] code;
  private final ElementLayout[] layouts;

  ScanPlan(int[] code, List<ElementLayout> layouts, boolean tagged) {
    this.code = code;
    this.layouts = layouts.toArray(ElementLayout[]::new);
    this.tagged = tagged;
  }

  /**
   * Returns the plan that finds the node endpoints in a {@link DecodeMode#SCANNED} response. For
   * Produce and Fetch, it reports the error codes on the way.
   */
  public static ScanPlan forNodeEndpoints(short key, short version) {
    if (ApiRegistry.responseDecodeMode(key, version) == DecodeMode.SCANNED) {
      var plans = NODE_ENDPOINT_PLANS.get(ApiKeys.forId(key));
      var plan = plans == null ? null : plans[version];
      if (plan != null) {
        return plan;
      }
    }
    throw new IllegalArgumentException(
        "No scan plan for " + ApiRegistry.name(key) + " version " + version);
  }

  /** Returns the plan that only reports error codes, or null if the response has no such plan. */
  static @Nullable ScanPlan forErrorCodes(short key, short version) {
    if (key != ApiKeys.PRODUCE.id && key != ApiKeys.FETCH.id) {
      return null;
    }
    var plans = key == ApiKeys.PRODUCE.id ? PRODUCE_ERROR_PLANS : FETCH_ERROR_PLANS;
    return version >= 0 && version < plans.length ? plans[version] : null;
  }

  ElementLayout layout(int index) {
    return layouts[index];
  }

  int opcode(int pc) {
    return code[pc];
  }

  int argument(int pc) {
    return code[pc + 1];
  }

  private static Map<ApiKeys, @Nullable ScanPlan[]> compileNodeEndpointPlans() {
    var plans = new EnumMap<ApiKeys, @Nullable ScanPlan[]>(ApiKeys.class);
    for (var key : ApiKeys.values()) {
      for (var version = ApiRegistry.minDecodableVersion(key.id);
          version <= ApiRegistry.maxVersion(key.id);
          version++) {
        if (ApiRegistry.responseDecodeMode(key.id, version) == DecodeMode.SCANNED) {
          plans
                  .computeIfAbsent(
                      key, k -> new @Nullable ScanPlan[ApiRegistry.maxVersion(k.id) + 1])[version] =
              ScanPlanCompiler.compile(key, version, "node_endpoints");
        }
      }
    }
    return plans;
  }

  private static @Nullable ScanPlan[] compileErrorPlans(ApiKeys key) {
    var plans = new @Nullable ScanPlan[ApiRegistry.maxVersion(key.id) + 1];
    for (short version = 0; version < plans.length; version++) {
      if (ApiRegistry.responseDecodeMode(key.id, version) == DecodeMode.OPAQUE) {
        plans[version] = ScanPlanCompiler.compileForErrorCodes(key, version);
      }
    }
    return plans;
  }
}
