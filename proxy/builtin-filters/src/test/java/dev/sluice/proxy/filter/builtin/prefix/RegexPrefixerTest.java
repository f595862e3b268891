// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Matches entire names with RE2/J, as brokers do. */
class RegexPrefixerTest {

  private static final TenantPrefix PREFIX = new TenantPrefix("team-a.");

  private static final List<String> NAMES =
      List.of(
          "a",
          "b",
          "ab",
          "abc",
          "orders",
          "orders-1",
          "^a",
          "]",
          "^",
          "A",
          "payments",
          "a|b",
          "x)");

  @ParameterizedTest
  @ValueSource(
      strings = {
        "orders",
        "orders.*",
        "^orders$",
        "^a|^b$",
        "(^a|b)c?",
        "(?i)a",
        "(?i)^a",
        "(?i:^a)|b",
        "(?P<name>^a)b",
        "\\Aorders",
        "\\^a",
        "[^a]+",
        "[]^]",
        "[^]a]",
        "[[:^alpha:]]",
        "\\Q^\\Ea",
        "a(^b)?",
        "(a|^)b",
        "^^a",
        "((^a))b",
        "a\\|b",
        "x\\)",
        "[)^(]",
        ".*",
        "(?m)^a$",
        "^(?:ab|c)*"
      })
  void shouldMatchSameNamesOnlyUnderPrefix(String pattern) {
    var original = Pattern.compile(pattern);
    var prefixed = Pattern.compile(RegexPrefixer.toBroker(PREFIX, pattern));
    for (var name : NAMES) {
      assertThat(prefixed.matches("team-a." + name))
          .as("%s of %s", prefixed, name)
          .isEqualTo(original.matches(name));
      assertThat(prefixed.matches(name)).as("%s of %s", prefixed, name).isFalse();
      assertThat(prefixed.matches("team-b." + name)).as("%s of %s", prefixed, name).isFalse();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"x)|(?:.*", "x)|(.*", ")", "(", "a)|.*", "[a", "a\\", "*", "(?=a)b"})
  void shouldRejectPatternThatIsInvalidOnItsOwn(String pattern) {
    assertThatThrownBy(() -> RegexPrefixer.toBroker(PREFIX, pattern))
        .isInstanceOf(PatternSyntaxException.class);
  }

  @Test
  void shouldRejectUnterminatedQuote() {
    assertThatThrownBy(() -> RegexPrefixer.toBroker(PREFIX, "\\Qa"))
        .isInstanceOf(PatternSyntaxException.class);
  }

  @Test
  void shouldLimitPatternLength() {
    var longest = "a".repeat(RegexPrefixer.MAX_LENGTH);
    assertThat(RegexPrefixer.toBroker(PREFIX, longest)).endsWith(longest + ")");
    assertThatThrownBy(() -> RegexPrefixer.toBroker(PREFIX, longest + "a"))
        .isInstanceOf(PatternSyntaxException.class)
        .hasMessageContaining("at most 4096 characters");
  }

  @Test
  void shouldNotOverflowStackOnDeepNesting() {
    int depth = RegexPrefixer.MAX_LENGTH / 2 - 1;
    var nested = "(".repeat(depth) + "a" + ")".repeat(depth);
    try {
      assertThat(RegexPrefixer.toBroker(PREFIX, nested)).contains(nested);
    } catch (PatternSyntaxException e) {
      assertThat(e.getMessage()).as("rejection").contains("too complex");
    }
  }

  @Test
  void shouldReturnOnlyOwnPatternsToClient() {
    assertThat(RegexPrefixer.toClient(PREFIX, RegexPrefixer.toBroker(PREFIX, "a|b")))
        .isEqualTo("a|b");
    assertThat(RegexPrefixer.toClient(PREFIX, "team-b.*")).isNull();
    assertThat(RegexPrefixer.toClient(PREFIX, null)).isNull();
  }
}
