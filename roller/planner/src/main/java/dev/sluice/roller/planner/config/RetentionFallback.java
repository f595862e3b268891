// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

import dev.sluice.roller.planner.config.CurrentConfigEntry.Source;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds a broker of Kafka 3.6 to 3.8 that may keep records for seven days, whatever its file says.
 * That takes a dynamic log default, and retention in hours or minutes (KAFKA-17584).
 * DescribeConfigs still reports the retention from the file.
 */
final class RetentionFallback {
  static final String RETENTION_MS = "log.retention.ms";

  private RetentionFallback() {}

  /** Returns a warning until the broker has started with {@code log.retention.ms} in its file. */
  static Optional<String> warning(ConfigSources values) {
    boolean affected =
        lacksMilliseconds(values::inDesiredFile)
            || lacksMilliseconds(key -> values.stored(key, Source.STATIC));
    if (!affected || !hasDynamicLogDefault(values)) {
      return Optional.empty();
    }
    String problem =
        "A broker older than Kafka 3.9 has a dynamic log default, so it may ignore log.retention.hours and log.retention.minutes, and delete records after 7 days (KAFKA-17584). ";
    if (values.inDesiredFile(RETENTION_MS) != null) {
      return Optional.of(
          problem
              + "The log.retention.ms in its file takes effect only after a restart, so roll with --reason.");
    }
    String retentionMs = values.desiredSetting(RETENTION_MS);
    if (retentionMs == null || DesiredConfig.isPlaceholder(retentionMs)) {
      retentionMs = "MILLISECONDS";
    }
    return Optional.of(
        problem
            + "Add log.retention.ms=%s to its file, and then roll with --reason."
                .formatted(retentionMs));
  }

  /** Returns whether retention was edited into a form that the broker may ignore. */
  static boolean ignoresEdit(ConfigSources values) {
    boolean lostMilliseconds = values.stored(RETENTION_MS, Source.STATIC) != null;
    String desired = values.desiredSetting(RETENTION_MS);
    boolean changed =
        !DesiredConfig.isPlaceholder(desired)
            && !Objects.equals(desired, values.loadedSetting(RETENTION_MS));
    return (lostMilliseconds || changed)
        && lacksMilliseconds(values::inDesiredFile)
        && hasDynamicLogDefault(values);
  }

  private static boolean lacksMilliseconds(Function<String, @Nullable String> file) {
    boolean setsRetention =
        ConfigSynonyms.of(RETENTION_MS).stream().anyMatch(name -> file.apply(name) != null);
    return setsRetention && file.apply(RETENTION_MS) == null;
  }

  private static boolean hasDynamicLogDefault(ConfigSources values) {
    CurrentConfig node = values.actual();
    boolean oldBroker = node.broker() && node.support() != DynamicConfigSupport.WITH_LOG_DEFAULTS;
    if (!oldBroker || values.hasOverride(RETENTION_MS)) {
      return false; // A dynamic retention is in milliseconds, and so is not lost.
    }
    return node.entries().keySet().stream()
        .anyMatch(key -> DynamicConfigSupport.isLogDefault(key) && values.hasOverride(key));
  }
}
