package dev.sluice.app.proxy.reload;

import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.proxy.tls.FileReference;
import java.nio.file.Path;
import java.util.Set;
import java.util.function.Supplier;

/**
 * A configuration whose referenced files are watched for changes.
 *
 * @param source the name of its source
 * @param loader loads it again from that source
 */
record WatchedConfig(
    ProxyServerConfig config, String source, Supplier<ProxyConfigLoader.Result> loader) {

  Set<Path> referencedFiles() {
    return config.referencedFiles().keySet();
  }

  /** Returns whether a referenced file has changed since it was loaded. Blocks on file I/O. */
  boolean isOutdated() {
    return config.referencedFiles().entrySet().stream()
        .anyMatch(file -> !FileReference.digestOf(file.getKey()).equals(file.getValue()));
  }
}
