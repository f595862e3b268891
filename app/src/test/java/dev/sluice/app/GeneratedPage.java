// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A generated documentation page that tests compare with the code. {@code -Dgenerate=true} rewrites
 * it.
 */
public record GeneratedPage(Path file) {

  private static final String REGENERATE_COMMAND =
      "mvn -pl app -am test -Dtest='*PageTest' -Dgenerate=true"
          + " -Dsurefire.failIfNoSpecifiedTests=false";

  public static GeneratedPage of(String name) {
    return new GeneratedPage(Path.of("..", "docs/reference", name));
  }

  public void assertUpToDate(String text) throws IOException {
    if (Boolean.getBoolean("generate")) {
      Files.writeString(file, text);
    }
    assertThat(Files.exists(file) ? Files.readString(file) : "")
        .as("%s is out of date. Regenerate it with:%n  %s%n", file, REGENERATE_COMMAND)
        .isEqualTo(text);
  }
}
