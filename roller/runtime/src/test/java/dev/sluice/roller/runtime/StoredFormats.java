// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Finds the files that earlier builds have stored. */
public final class StoredFormats {

  public static final String DEMAND =
      "A changed format needs a new version and a new folder; see tests/stored-formats/README.md";

  private StoredFormats() {}

  /** Returns one folder for each format, oldest first. */
  public static List<Path> folders() throws IOException {
    try (var entries = Files.list(Path.of("../../tests/stored-formats"))) {
      return entries
          .filter(entry -> entry.getFileName().toString().matches("\\d\\d-.+"))
          .sorted()
          .toList();
    }
  }

  public static Path newest() throws IOException {
    return folders().getLast();
  }
}
