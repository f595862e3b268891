package dev.sluice.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/**
 * Verifies that {@code docs/reference} matches the code. Run {@link #COMMAND} to regenerate the
 * pages, and review the diff before committing.
 */
class GeneratedDocsTest {

  private static final Path DOCS_DIR = Path.of("../..", "docs/reference");
  private static final String COMMAND =
      "mvn -pl tests/architecture -am test -Dtest='GeneratedDocs*' -Dgenerate=true"
          + " -Dsurefire.failIfNoSpecifiedTests=false";

  @Test
  void shouldMatchGeneratedLifecyclePage() throws IOException {
    assertUpToDate("lifecycle.md", LifecyclePageGenerator.render());
  }

  private static void assertUpToDate(String page, String text) throws IOException {
    var file = DOCS_DIR.resolve(page);
    if (Boolean.getBoolean("generate")) {
      Files.createDirectories(DOCS_DIR);
      Files.writeString(file, text);
    }
    assertThat(Files.exists(file) ? Files.readString(file) : "")
        .as("docs/reference/%s is out of date. Regenerate it with:%n  %s%n", page, COMMAND)
        .isEqualTo(text);
  }
}
