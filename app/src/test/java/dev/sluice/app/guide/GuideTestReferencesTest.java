package dev.sluice.app.guide;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that the integration tests named in documented commands exist. */
class GuideTestReferencesTest {

  private static final Path TESTS =
      Path.of("../tests/integration/src/test/java/dev/sluice/integration");
  private static final Pattern RUN = Pattern.compile("-Dit\\.test='(\\w+)#([^']+)'");
  private static final Pattern METHOD = Pattern.compile("void (\\w+)\\(");

  static List<Path> pages() {
    return MarkdownCodeBlock.pages().stream()
        .filter(page -> MarkdownCodeBlock.read(page).contains("-Dit.test="))
        .toList();
  }

  @ParameterizedTest
  @MethodSource("pages")
  void shouldReferenceOnlyExistingIntegrationTests(Path page) throws IOException {
    for (var run : RUN.matcher(MarkdownCodeBlock.read(page)).results().toList()) {
      var methods = methods(run.group(1));
      for (var pattern : run.group(2).split("\\+", -1)) {
        assertThat(methods)
            .as("%s: %s", page, run.group())
            .anyMatch(method -> method.matches(pattern.replace("*", "\\w*")));
      }
    }
  }

  private static List<String> methods(String test) throws IOException {
    try (var files = Files.walk(TESTS)) {
      var matches = files.filter(file -> file.endsWith(test + ".java")).toList();
      assertThat(matches).as("source of %s", test).hasSize(1);
      var source = Files.readString(matches.getFirst());
      return METHOD.matcher(source).results().map((MatchResult match) -> match.group(1)).toList();
    }
  }
}
