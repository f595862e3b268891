package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.lifecycle.DurationFormat;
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
    return DrainConfig.ofTimeout(timeout(cluster));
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
}
