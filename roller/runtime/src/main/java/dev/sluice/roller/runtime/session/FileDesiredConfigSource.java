// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import dev.sluice.roller.planner.config.DesiredConfig;
import dev.sluice.roller.runtime.client.PropertiesFile;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.observe.DesiredConfigSource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;

/** Reads desired node configs from properties files. */
public record FileDesiredConfigSource(FileLocator desiredFile, Set<String> ignoredKeys)
    implements DesiredConfigSource {

  /** Finds the file of a node. */
  @FunctionalInterface
  public interface FileLocator {
    Path locate(RollNode node) throws IOException;
  }

  @Override
  public Optional<DesiredConfig> load(RollNode node) throws IOException {
    var file = desiredFile.locate(node);
    // Read the time last, so that it covers a concurrent edit.
    var values = PropertiesFile.read(file);
    return Optional.of(new DesiredConfig(values, ignoredKeys, Optional.of(changedAt(file))));
  }

  /**
   * Prefers the inode change time, which {@code mv} and {@code rsync -a} do not preserve, and
   * includes symbolic links.
   */
  private static Instant changedAt(Path file) throws IOException {
    var attribute =
        file.getFileSystem().supportedFileAttributeViews().contains("unix")
            ? "unix:ctime"
            : "lastModifiedTime";
    var times = new ArrayList<FileTime>();
    times.add((FileTime) Files.getAttribute(file, attribute));
    for (Path path = file.toAbsolutePath(); path != null; path = path.getParent()) {
      if (Files.isSymbolicLink(path)) {
        times.add((FileTime) Files.getAttribute(path, attribute, LinkOption.NOFOLLOW_LINKS));
      }
    }
    return Collections.max(times).toInstant();
  }
}
