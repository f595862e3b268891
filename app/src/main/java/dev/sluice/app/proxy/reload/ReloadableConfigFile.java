// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.reload;

import dev.sluice.app.config.FileReadResult;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The configuration that the proxy started with, and the loader for reloading it.
 *
 * @param path the file, or empty if the proxy started without one
 * @param initialDigests the file's digest, taken before it was first loaded
 * @param generatedText the configuration that the command line stands for, if there is no file
 */
public record ReloadableConfigFile(
    ProxyConfigLoader loader,
    Optional<Path> path,
    SortedMap<Path, String> initialDigests,
    String generatedText) {

  private static final String COMMAND_LINE = "the command line";

  public ReloadableConfigFile {
    initialDigests = Collections.unmodifiableSortedMap(new TreeMap<>(initialDigests));
  }

  /** Creates an instance for a watched file. */
  public ReloadableConfigFile(
      ProxyConfigLoader loader, Path file, SortedMap<Path, String> initialDigests) {
    this(loader, Optional.of(file), initialDigests, "");
  }

  /** Creates an instance without an initial digest, for a file that is absent or not watched. */
  public ReloadableConfigFile(ProxyConfigLoader loader, Optional<Path> path) {
    this(loader, path, Collections.emptySortedMap(), "");
  }

  /** Creates an instance for a configuration that was generated from the command line. */
  public static ReloadableConfigFile generated(ProxyConfigLoader loader, String text) {
    return new ReloadableConfigFile(loader, Optional.empty(), Collections.emptySortedMap(), text);
  }

  /** Returns the name of the source for logs and API responses. */
  public String source() {
    return path.map(Path::toString).orElse(COMMAND_LINE);
  }

  /** Loads the configuration. Blocks on file I/O. */
  public ProxyConfigLoader.Result load() {
    return path.map(loader::load).orElseGet(() -> loader.load(generatedText, Path.of("")));
  }

  /** Loads the file if it has a valid checksum. Blocks on file I/O. */
  Optional<ProxyConfigLoader.Result> loadIfChecksummed() {
    if (path.map(FileReadResult::read).orElse(null)
            instanceof FileReadResult.Text(var text, var directory)
        && ProxyConfigLoader.hasValidChecksum(text)) {
      return Optional.of(loader.load(text, directory));
    }
    return Optional.empty();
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
