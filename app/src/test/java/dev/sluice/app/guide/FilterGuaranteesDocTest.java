package dev.sluice.app.guide;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the tests cited for the documented filter guarantees exist. */
class FilterGuaranteesDocTest {

  private static final Path ROOT = Path.of("..");
  private static final Pattern TEST_REFERENCE =
      Pattern.compile("`(\\w+(?:Test|IT))(?:\\.(\\w+))?`");

  @Test
  void shouldReferenceExistingTestsForEveryGuarantee() throws IOException {
    var rows =
        Files.readAllLines(ROOT.resolve("docs/reference/filter-guarantees.md")).stream()
            .filter(line -> line.startsWith("| ") && !line.startsWith("| ---"))
            .skip(1)
            .toList();

    assertThat(rows).hasSizeGreaterThan(20);
    for (var row : rows) {
      var references = TEST_REFERENCE.matcher(row).results().toList();
      assertThat(references).as(row).isNotEmpty();
      for (var test : references) {
        var source = source(test.group(1));
        assertThat(source).as("source of %s", test.group(1)).isPresent();
        if (test.group(2) != null) {
          assertThat(source.orElseThrow()).contains("void " + test.group(2) + "(");
        }
      }
    }
  }

  private static Optional<String> source(String test) throws IOException {
    try (var modules = Files.walk(ROOT, 2)) {
      return modules
          .map(module -> module.resolve("src/test/java"))
          .filter(Files::isDirectory)
          .flatMap(FilterGuaranteesDocTest::files)
          .filter(file -> file.getFileName().toString().equals(test + ".java"))
          .findFirst()
          .map(FilterGuaranteesDocTest::read);
    }
  }

  private static Stream<Path> files(Path dir) {
    try (var files = Files.walk(dir)) {
      return files.toList().stream();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
