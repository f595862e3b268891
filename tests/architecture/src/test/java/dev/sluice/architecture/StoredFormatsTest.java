// SPDX-License-Identifier: Apache-2.0
package dev.sluice.architecture;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;

/** Keeps the examples of stored data as their builds wrote them. */
class StoredFormatsTest {

  private static final Path ROOT = Path.of("../stored-formats");

  /** Add a line for a new folder, and never change one. */
  private static final Map<String, String> CHECKSUMS =
      Map.of(
          "01-e19da677",
          "8411a35",
          "02-39d1386e",
          "8308b411",
          "03-1bdd1c0a",
          "98267959",
          "04-5d96e1bd",
          "32cb25ae",
          "05-b07b97a8",
          "e14e8e81",
          "06-b0ad4e53",
          "eb591541",
          "chart-bdf86dfc5",
          "de2004e7",
          "revisions-1",
          "6824b975",
          "status-1",
          "6a2ea99b");

  @Test
  void shouldNeverChangeFolder() throws Exception {
    Map<String, CRC32> checksums = new TreeMap<>();
    try (var files = Files.walk(ROOT)) {
      for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
        Path name = ROOT.relativize(file);
        if (name.getNameCount() > 1) {
          var checksum = checksums.computeIfAbsent(name.getName(0).toString(), _ -> new CRC32());
          checksum.update(name.toString().getBytes(UTF_8));
          checksum.update(Files.readAllBytes(file));
        }
      }
    }
    Map<String, String> actual = new TreeMap<>();
    checksums.forEach(
        (folder, checksum) -> actual.put(folder, Long.toHexString(checksum.getValue())));

    assertThat(actual).as("see tests/stored-formats/README.md").isEqualTo(CHECKSUMS);
  }
}
