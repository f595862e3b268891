// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.guide;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that every documented guarantee links to a test that exists. */
@ParameterizedClass
@CsvSource({
  "guarantees.md, # Guarantees",
  "deployments.md, ## What the tests cover",
  "design/security.md, ## Threats and mitigations",
  "reference/filter-guarantees.md, # Filter API guarantees"
})
class TestLinksTest {

  /** Matches a reference-style link whose text is a test class and, optionally, a method. */
  private static final Pattern TEST_LINK =
      Pattern.compile("\\[`([A-Z]\\w+(?:Test|IT))(?:\\.(\\w+))?`]\\[\\1]");

  private static final Pattern LINK_TARGET = Pattern.compile("(?m)^\\[(\\w+)]: (\\S+)$");
  private static final Pattern TEST_NAME = Pattern.compile("`[A-Z]\\w+(?:Test|IT)\\b");
  private static final Pattern LIST_ITEM = Pattern.compile("(?m)^- .*(?:\\n .*)*");

  private final Path page;
  private final String text;
  private final String heading;

  /** Each list item after the heading is a guarantee. */
  TestLinksTest(String page, String heading) throws IOException {
    this.page = Path.of("../docs", page);
    this.text = Files.readString(this.page);
    this.heading = heading;
  }

  @Test
  void shouldLinkToTestForEveryGuarantee() {
    assertThat(text).contains(heading);
    var guarantees = LIST_ITEM.matcher(text.substring(text.indexOf(heading))).results();

    assertThat(guarantees.map(MatchResult::group))
        .isNotEmpty()
        .allMatch(guarantee -> TEST_LINK.matcher(guarantee).find());
  }

  @Test
  void shouldNameTestsOnlyInLinks() {
    assertThat(TEST_LINK.matcher(text).replaceAll("")).doesNotContainPattern(TEST_NAME);
  }

  @Test
  void shouldLinkOnlyToExistingTests() throws IOException {
    var sources =
        LINK_TARGET
            .matcher(text)
            .results()
            .collect(
                Collectors.toMap(
                    target -> target.group(1), target -> page.resolveSibling(target.group(2))));

    for (var link : TEST_LINK.matcher(text).results().toList()) {
      var source = sources.get(link.group(1));
      assertThat(source).as("the target of %s", link.group()).isRegularFile();
      var declaration =
          link.group(2) == null ? "class " + link.group(1) : " void " + link.group(2) + "(";
      assertThat(Files.readString(source).contains(declaration)).as(link.group()).isTrue();
    }
  }
}
