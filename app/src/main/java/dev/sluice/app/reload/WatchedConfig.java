package dev.sluice.app.reload;

import dev.sluice.app.configuration.ProxyConfigLoader;
import dev.sluice.app.configuration.ProxyServerConfig;
import dev.sluice.proxy.tls.FileReference;
import java.nio.file.Path;
import java.util.Set;
import java.util.function.Supplier;

/**
 * A configuration whose named files are looked at.
 *
 * @param source what it came from, for people
 * @param reading reads that again
 */
record WatchedConfig(
    ProxyServerConfig configuration, String source, Supplier<ProxyConfigLoader.Outcome> reading) {

  /** The files that it names whose content is a part of it. */
  Set<Path> files() {
    return configuration.namedFiles().keySet();
  }

  /** Whether one of them has changed since it was read. Blocks. */
  boolean isOutdated() {
    return configuration.namedFiles().entrySet().stream()
        .anyMatch(file -> !FileReference.digestOf(file.getKey()).equals(file.getValue()));
  }
}
