// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.tenant;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Values for the fields of a request, at any depth. Immutable.
 *
 * <p>A key is {@code Parent.Field}, {@code Field}, or an entity type of Kafka's specifications such
 * as {@code topicName}, in that order of precedence. An array gets one element unless its value is
 * a list.
 */
record FieldValues(Map<String, Object> values) {
  static final FieldValues NONE = new FieldValues(Map.of());

  /** The value of a field that is null. */
  static final Object NULL = new Object();

  /** Takes alternating keys and values. */
  static FieldValues of(Object... pairs) {
    return NONE.with(pairs);
  }

  FieldValues with(Object... pairs) {
    var merged = new HashMap<>(values);
    for (int i = 0; i < pairs.length; i += 2) {
      merged.put((String) pairs[i], pairs[i + 1]);
    }
    return new FieldValues(merged);
  }

  FieldValues withAll(FieldValues other) {
    var merged = new HashMap<>(values);
    merged.putAll(other.values);
    return new FieldValues(merged);
  }

  FieldValues withNull(String... keys) {
    return withEach(NULL, keys);
  }

  FieldValues withEmpty(String... arrays) {
    return withEach(List.of(), arrays);
  }

  FieldValues withEach(Object value, String... keys) {
    var merged = new HashMap<>(values);
    for (var key : keys) {
      merged.put(key, value);
    }
    return new FieldValues(merged);
  }

  @Nullable Object find(MessageSpec.Field field) {
    for (var key : field.keys()) {
      var value = values.get(key);
      if (value != null) {
        return value;
      }
    }
    return null;
  }
}
