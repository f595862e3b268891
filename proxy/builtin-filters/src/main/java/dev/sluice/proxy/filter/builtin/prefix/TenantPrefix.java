// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A tenant's prefix, which is prepended to names sent to brokers and stripped from names sent to
 * clients.
 */
record TenantPrefix(String value) {

  /** The topic names that Kafka rejects, but would accept after a prefix. */
  private static final Set<String> RESERVED_TOPICS = Set.of("", ".", "..", "__cluster_metadata");

  /** Illegal in a topic name, and an explanation in the broker's error message. */
  private static final String RESERVED_SUFFIX = " (reserved name)";

  String prepend(String name) {
    return value + name;
  }

  @Nullable String prependOrNull(@Nullable String name) {
    return name == null ? null : prepend(name);
  }

  /** Leaves a null or empty name unchanged, because such a topic is identified by its ID. */
  @Nullable String prependToTopic(@Nullable String name) {
    return name == null || name.isEmpty() ? name : value + name;
  }

  /**
   * Prefixes a name for which the broker may create a topic. A name that Kafka rejects stays
   * invalid, so the broker responds with its usual error.
   */
  String prependToNewTopic(String name) {
    // Kafka trims a name in a config. A name that already has the suffix must survive stripping.
    return RESERVED_TOPICS.contains(name.trim()) || name.endsWith(RESERVED_SUFFIX)
        ? value + name + RESERVED_SUFFIX
        : value + name;
  }

  /** Reverses {@link #prependToNewTopic}. */
  String stripFromNewTopic(String name) {
    var stripped = strip(name);
    return stripped.endsWith(RESERVED_SUFFIX)
        ? stripped.substring(0, stripped.length() - RESERVED_SUFFIX.length())
        : stripped;
  }

  List<String> prepend(List<String> names) {
    return map(names, this::prepend);
  }

  @Nullable List<String> prependOrNull(@Nullable List<String> names) {
    return names == null ? null : prepend(names);
  }

  /** Returns whether a broker-side name belongs to the tenant. */
  boolean owns(@Nullable String name) {
    return name != null && name.startsWith(value);
  }

  /** Returns the name without the prefix, or an empty string if the tenant does not own it. */
  String strip(String name) {
    return owns(name) ? name.substring(value.length()) : "";
  }

  @Nullable String stripOrNull(@Nullable String name) {
    return name != null && owns(name) ? name.substring(value.length()) : null;
  }

  /** Strips the prefix from the tenant's names and omits all other names. */
  List<String> strip(List<String> names) {
    return map(names.stream().filter(this::owns).toList(), this::strip);
  }

  /** Returns the elements whose name belongs to the tenant, and strips the prefix from them. */
  <E> List<E> stripOwned(
      List<E> elements, Function<E, String> getName, BiConsumer<E, String> setName) {
    var owned = new ArrayList<E>(elements.size());
    for (var element : elements) {
      var name = getName.apply(element);
      if (owns(name)) {
        setName.accept(element, strip(name));
        owned.add(element);
      }
    }
    return owned;
  }

  private static List<String> map(List<String> names, Function<String, String> mapping) {
    var result = new ArrayList<String>(names.size());
    names.forEach(name -> result.add(mapping.apply(name)));
    return result;
  }
}
