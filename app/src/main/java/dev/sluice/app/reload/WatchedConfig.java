package dev.sluice.app.reload;

import dev.sluice.app.configuration.ProxyConfigLoader;
import dev.sluice.app.configuration.ProxyServerConfig;
import dev.sluice.proxy.tls.FileReference;
import java.nio.file.Path;
import java.util.Set;
import java.util.function.Supplier;

/**
 * A configuration whose referenced files are watched for changes.
 *
 * @param source the name of its source
 * @param reading loads it again from that source
 */
record WatchedConfig(
    ProxyServerConfig configuration, String source, Supplier<ProxyConfigLoader.Outcome> reading) {

  Set<Path> files() {
    return configuration.namedFiles().keySet();
  }

  /** Returns whether a referenced file has changed since it was loaded. Blocks on file I/O. */
  boolean isOutdated() {
    return configuration.namedFiles().entrySet().stream()
        .anyMatch(file -> !FileReference.digestOf(file.getKey()).equals(file.getValue()));
  }
}
