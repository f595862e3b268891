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
 * The file that the process began with, and how such files are read.
 *
 * @param path empty: it began without one
 * @param seen what it was before it was read, as {@link FileWatch#look} tells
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

  /** Without a file, or with one that nobody watches. */
  public ReloadFiles(ProxyConfigLoader reader, Optional<Path> path) {
    this(reader, path, Collections.emptySortedMap());
  }

  /** How people are told where a configuration came from. */
  String source() {
    return path.map(Path::toString).orElse(BUILT_IN);
  }

  /** Reads the file. Blocks. */
  ProxyConfigLoader.Outcome read() {
    return path.map(reader::read).orElseGet(() -> new Rejected(List.of(NO_FILE)));
  }

  /** Reads a text without a file of its own: paths in it are relative to where the file lies. */
  ProxyConfigLoader.Outcome read(String text) {
    return reader.readPosted(
        text,
        path.map(Path::toAbsolutePath)
            .flatMap(file -> Optional.ofNullable(file.getParent()))
            .orElse(Path.of("")));
  }
}
