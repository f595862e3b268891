// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.api;

import java.util.List;
import java.util.Optional;

/**
 * Creates filters of one type. Implementations are loaded by {@link java.util.ServiceLoader} and
 * must be stateless and have a public no-argument constructor.
 */
public interface FilterFactory {

  /**
   * Returns the type name used in the configuration, in upper camel case, such as {@code
   * TopicPrefix}.
   */
  String type();

  /**
   * Returns the supported settings. A configuration with an unknown, missing or invalid setting is
   * rejected when it is loaded.
   */
  List<Setting<?>> settings();

  /**
   * Returns whether the filter rewrites topic names, group IDs or transactional IDs. A reload that
   * adds, removes or changes such a filter drains the virtual cluster, because the names and
   * offsets that clients have cached would change their meaning.
   */
  default boolean rewritesNames() {
    return false;
  }

  /**
   * Returns what the filter puts in front of all topic names, group IDs and transactional IDs. A
   * reload that changes a login compares permissions only on the resources with that prefix.
   */
  default String namePrefix(Settings settings) {
    return "";
  }

  /**
   * Checks whether two virtual clusters can use two definitions of this type with the same Kafka
   * cluster. A configuration with a conflict is rejected when it is loaded.
   *
   * @return a description of the conflict, or empty if there is none
   */
  default Optional<String> findConflict(Settings first, Settings second) {
    return Optional.empty();
  }

  /**
   * Creates a filter. I/O and other slow work belong in {@link Filter#initialize()}.
   *
   * @param settings the validated settings, including defaults
   * @param context identifies the filter and its virtual cluster
   * @throws RuntimeException if the settings are inconsistent, which fails the virtual cluster's
   *     initialization. The message is shown to the operator.
   */
  Filter create(Settings settings, FilterFactoryContext context);
}
