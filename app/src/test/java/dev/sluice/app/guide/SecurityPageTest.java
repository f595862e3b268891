package dev.sluice.app.guide;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that every guarantee of the threat model links to a test that exists. */
class SecurityPageTest {

  private static final Path PAGE = Path.of("../docs/design/security.md");
  private static final String THREATS_HEADER = "| Threat | Mitigation | Tested by |";

  /** Matches a reference-style link whose text is a test class and, optionally, a method. */
  private static final Pattern TEST_LINK =
      Pattern.compile("\\[`([A-Z]\\w+(?:Test|IT))(?:\\.(\\w+))?`]\\[\\1]");

  private static final Pattern TEST_NAME = Pattern.compile("`[A-Z]\\w+(?:Test|IT)\\b");

  @Test
  void shouldLinkOnlyToExistingTests() throws IOException {
    var page = Files.readString(PAGE);
    var links = TEST_LINK.matcher(page).results().toList();
    assertThat(links)
        .as("names that are links")
        .hasSize((int) TEST_NAME.matcher(page).results().count());
    for (var link : links) {
      var label = "[" + link.group(1) + "]: ";
      var definition = page.lines().filter(line -> line.startsWith(label)).findFirst();
      assertThat(definition).as("the target of %s", link.group()).isPresent();
      var source = PAGE.resolveSibling(definition.orElseThrow().substring(label.length()));
      var declaration =
          link.group(2) == null ? "class " + link.group(1) : " void " + link.group(2) + "(";
      assertThat(Files.readString(source).contains(declaration)).as(link.group()).isTrue();
    }
  }

  @Test
  void shouldLinkToTestForEveryThreat() throws IOException {
    var lines = Files.readAllLines(PAGE);
    var threats =
        lines.stream()
            .skip(lines.indexOf(THREATS_HEADER) + 2L)
            .takeWhile(line -> line.startsWith("|"));

    assertThat(threats).hasSizeGreaterThan(20).allMatch(row -> TEST_LINK.matcher(row).find());
  }
}
