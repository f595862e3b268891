package dev.sluice.app.proxy.reload;

import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.config.ConfigIssue.Severity;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Rejected;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The configuration file that the proxy started with, and the loader for reloading it.
 *
 * @param path the file, or empty if the proxy started without one
 * @param initialDigests the file's digest, taken before it was first loaded
 */
public record ReloadableConfigFile(
    ProxyConfigLoader loader, Optional<Path> path, SortedMap<Path, String> initialDigests) {

  private static final String BUILT_IN = "built in";
  private static final ConfigIssue NO_FILE =
      new ConfigIssue(
          Severity.ERROR,
          "",
          1,
          1,
          "this proxy has no configuration file to reload; start it with 'sluice proxy -c FILE'");

  public ReloadableConfigFile {
    initialDigests = Collections.unmodifiableSortedMap(new TreeMap<>(initialDigests));
  }

  /** Creates an instance without an initial digest, for a file that is absent or not watched. */
  public ReloadableConfigFile(ProxyConfigLoader loader, Optional<Path> path) {
    this(loader, path, Collections.emptySortedMap());
  }

  /** Returns the name of the source for logs and API responses. */
  String source() {
    return path.map(Path::toString).orElse(BUILT_IN);
  }

  /** Loads the file. Blocks on file I/O. */
  ProxyConfigLoader.Result load() {
    return path.map(loader::load).orElseGet(() -> new Rejected(List.of(NO_FILE)));
  }

  /** Loads a posted configuration, resolving relative paths against the file's directory. */
  ProxyConfigLoader.Result loadPosted(String text) {
    return loader.loadPosted(
        text,
        path.map(Path::toAbsolutePath)
            .flatMap(file -> Optional.ofNullable(file.getParent()))
            .orElse(Path.of("")));
  }
}
