// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The parts of the configuration file that define a virtual cluster, without secrets, for display.
 *
 * <p>All instances are equal, because the way a configuration is written does not affect what it
 * does.
 *
 * @param sections the top-level sections, as nested maps, lists and scalars that nobody modifies
 */
public record RedactedSource(Map<String, ?> sections) {

  /** The source of a configuration that was not loaded from YAML. */
  public static final RedactedSource NONE = new RedactedSource(Map.of());

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof RedactedSource;
  }

  @Override
  public int hashCode() {
    return 0;
  }
}
