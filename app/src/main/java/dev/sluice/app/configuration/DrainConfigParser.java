package dev.sluice.app.configuration;

import dev.sluice.lifecycle.quiesce.QuiesceLimits;
import dev.sluice.proxy.DrainConfig;
import dev.sluice.proxy.DrainStrategy;
import dev.sluice.proxy.NetworkConfig;
import java.time.Duration;

/** Parses {@code drainTimeout} and {@code drain} of a virtual cluster. */
final class DrainConfigParser {

  /** Selects another drain strategy for comparison in benchmarks. Not a supported setting. */
  private static final String MANNER = "sluice.development.drain";

  private final NetworkConfig network;

  DrainConfigParser(NetworkConfig network) {
    this.network = network;
  }

  DrainConfig bind(ConfigNode cluster) {
    var drain = cluster.entry("drain");
    return new DrainConfig(
        timeout(cluster),
        within(
            drain, "pause", QuiesceLimits.MIN_PAUSE, QuiesceLimits.MAX_PAUSE, QuiesceLimits.PAUSE),
        within(
            drain,
            "reconnectWait",
            Duration.ZERO,
            QuiesceLimits.MAX_RECONNECT_WAIT,
            QuiesceLimits.RECONNECT_WAIT),
        manner());
  }

  private static DrainStrategy manner() {
    var asked = System.getProperty(MANNER, "quiet");
    return switch (asked) {
      case "quiet" -> DrainStrategy.QUIET;
      case "unread" -> DrainStrategy.UNREAD;
      case "at-once" -> DrainStrategy.AT_ONCE;
      default ->
          throw new IllegalStateException(
              "expected the system property %s to be quiet, unread or at-once, found '%s'"
                  .formatted(MANNER, asked));
    };
  }

  private Duration timeout(ConfigNode cluster) {
    var timeout = cluster.duration("drainTimeout").orElse(DrainConfig.DEFAULT_TIMEOUT);
    if (timeout.compareTo(network.shutdownTimeout()) > 0 && cluster.has("drainTimeout")) {
      cluster.warning(
          "drainTimeout",
          "expected at most network.proxy.shutdownTimeout, which is "
              + ConfigValues.shown(network.shutdownTimeout())
              + ", found "
              + ConfigValues.shown(timeout)
              + "; a shutdown will cut this drain short");
    }
    return timeout;
  }

  private static Duration within(
      ConfigNode drain, String key, Duration least, Duration most, Duration usual) {
    var found = drain.duration(key).orElse(usual);
    if (found.compareTo(least) < 0 || found.compareTo(most) > 0) {
      drain.error(
          key,
          "expected "
              + ConfigValues.shown(least)
              + " to "
              + ConfigValues.shown(most)
              + ", found "
              + drain.shown(key));
      return usual;
    }
    return found;
  }
}
