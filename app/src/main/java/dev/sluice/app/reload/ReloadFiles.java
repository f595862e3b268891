package dev.sluice.app.reload;

import dev.sluice.app.configuration.ConfigIssue;
import dev.sluice.app.configuration.ConfigIssue.Severity;
import dev.sluice.app.configuration.ProxyConfigLoader;
import dev.sluice.app.configuration.ProxyConfigLoader.Outcome.Rejected;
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
 * @param seen the file's digest, taken before it was first loaded
 */
public record ReloadFiles(
    ProxyConfigLoader reader, Optional<Path> path, SortedMap<Path, String> seen) {

  private static final String BUILT_IN = "built in";
  private static final ConfigIssue NO_FILE =
      new ConfigIssue(
          Severity.ERROR,
          "",
          1,
          1,
          "this proxy has no configuration file to reload; start it with 'sluice proxy -c FILE'");

  public ReloadFiles {
    seen = Collections.unmodifiableSortedMap(new TreeMap<>(seen));
  }

  /** Creates an instance without an initial digest, for a file that is absent or not watched. */
  public ReloadFiles(ProxyConfigLoader reader, Optional<Path> path) {
    this(reader, path, Collections.emptySortedMap());
  }

  /** Returns the name of the source for logs and API responses. */
  String source() {
    return path.map(Path::toString).orElse(BUILT_IN);
  }

  /** Loads the file. Blocks on file I/O. */
  ProxyConfigLoader.Outcome read() {
    return path.map(reader::read).orElseGet(() -> new Rejected(List.of(NO_FILE)));
  }

  /** Loads a posted configuration, resolving relative paths against the file's directory. */
  ProxyConfigLoader.Outcome read(String text) {
    return reader.readPosted(
        text,
        path.map(Path::toAbsolutePath)
            .flatMap(file -> Optional.ofNullable(file.getParent()))
            .orElse(Path.of("")));
  }
}
