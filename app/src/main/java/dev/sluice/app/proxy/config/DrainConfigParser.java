package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.lifecycle.DurationFormat;
import dev.sluice.lifecycle.quiesce.QuiesceLimits;
import dev.sluice.proxy.config.DrainConfig;
import dev.sluice.proxy.config.NetworkConfig;
import java.time.Duration;

/** Parses {@code drainTimeout} and {@code drain} of a virtual cluster. */
final class DrainConfigParser {

  private final NetworkConfig network;

  DrainConfigParser(NetworkConfig network) {
    this.network = network;
  }

  DrainConfig parse(ConfigTreeNode cluster) {
    var drain = cluster.child("drain");
    return new DrainConfig(
        timeout(cluster),
        durationInRange(
            drain,
            "throttleTime",
            QuiesceLimits.MIN_THROTTLE_TIME,
            QuiesceLimits.MAX_THROTTLE_TIME,
            QuiesceLimits.DEFAULT_THROTTLE_TIME),
        durationInRange(
            drain,
            "reconnectWait",
            Duration.ZERO,
            QuiesceLimits.MAX_RECONNECT_WAIT,
            QuiesceLimits.DEFAULT_RECONNECT_WAIT));
  }

  private Duration timeout(ConfigTreeNode cluster) {
    var timeout = cluster.getDuration("drainTimeout").orElse(DrainConfig.DEFAULT_TIMEOUT);
    if (timeout.compareTo(network.shutdownTimeout()) > 0 && cluster.has("drainTimeout")) {
      cluster.warning(
          "drainTimeout",
          DurationFormat.format(timeout)
              + " exceeds network.proxy.shutdownTimeout ("
              + DurationFormat.format(network.shutdownTimeout())
              + "), so a shutdown may force-close connections before the drain completes");
    }
    return timeout;
  }

  private static Duration durationInRange(
      ConfigTreeNode drain, String key, Duration min, Duration max, Duration defaultValue) {
    var value = drain.getDuration(key).orElse(defaultValue);
    if (value.compareTo(min) < 0 || value.compareTo(max) > 0) {
      drain.error(
          key,
          "must be between "
              + DurationFormat.format(min)
              + " and "
              + DurationFormat.format(max)
              + ", but is "
              + drain.displayValue(key));
      return defaultValue;
    }
    return value;
  }
}
