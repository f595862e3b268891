// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import dev.sluice.proxy.filter.api.FilterFactory;
import dev.sluice.proxy.filter.api.Settings;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of one filter. Equal configurations produce equivalent filters.
 *
 * @param name the name of the filter definition
 * @param factory the factory of the filter type, compared by class
 * @param settings the validated settings, including defaults
 * @param timeout the maximum time to process one request or response
 */
public record FilterConfig(
    String name, FilterFactory factory, Settings settings, Duration timeout) {

  /** Returns whether the other filter has the same type and settings, whatever its name. */
  public boolean isEquivalent(FilterConfig other) {
    return factory.getClass() == other.factory.getClass() && settings.equals(other.settings);
  }

  /**
   * Returns why two virtual clusters cannot use both filters on one Kafka cluster, if they cannot.
   */
  Optional<String> findConflict(FilterConfig other) {
    return factory.getClass() == other.factory.getClass() && !name.equals(other.name)
        ? factory.findConflict(settings, other.settings)
        : Optional.empty();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof FilterConfig config
        && name.equals(config.name)
        && factory.getClass() == config.factory.getClass()
        && settings.equals(config.settings)
        && timeout.equals(config.timeout);
  }

  @Override
  public int hashCode() {
    return Objects.hash(name, factory.getClass(), settings, timeout);
  }
}
