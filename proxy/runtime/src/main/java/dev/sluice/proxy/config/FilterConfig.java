package dev.sluice.proxy.config;

import dev.sluice.filter.FilterFactory;
import dev.sluice.filter.Settings;
import java.time.Duration;
import java.util.Objects;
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

  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(5);

  /** Returns a string that identifies this configuration. Settings may be secret and are hashed. */
  String fingerprint() {
    return "%s %s %s %s".formatted(name, factory.getClass().getName(), timeout, settings.digest());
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
