package dev.sluice.filters.prefix;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Matches entire names with RE2/J, as brokers do. */
class PrefixedPatternTest {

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
    var prefixed = Pattern.compile(PrefixedPattern.toBroker(PREFIX, pattern));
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
    assertThatThrownBy(() -> PrefixedPattern.toBroker(PREFIX, pattern))
        .isInstanceOf(PatternSyntaxException.class);
  }

  @Test
  void shouldRejectUnterminatedQuote() {
    assertThatThrownBy(() -> PrefixedPattern.toBroker(PREFIX, "\\Qa"))
        .isInstanceOf(PatternSyntaxException.class);
  }

  @Test
  void shouldLimitPatternLength() {
    var longest = "a".repeat(PrefixedPattern.MAX_LENGTH);
    assertThat(PrefixedPattern.toBroker(PREFIX, longest)).endsWith(longest + ")");
    assertThatThrownBy(() -> PrefixedPattern.toBroker(PREFIX, longest + "a"))
        .isInstanceOf(PatternSyntaxException.class)
        .hasMessageContaining("at most 4096 characters");
  }

  @Test
  void shouldNotOverflowStackOnDeepNesting() {
    int depth = PrefixedPattern.MAX_LENGTH / 2 - 1;
    var nested = "(".repeat(depth) + "a" + ")".repeat(depth);
    try {
      assertThat(PrefixedPattern.toBroker(PREFIX, nested)).contains(nested);
    } catch (PatternSyntaxException e) {
      assertThat(e.getMessage()).as("rejection").contains("too complex");
    }
  }

  @Test
  void shouldReturnOnlyOwnPatternsToClient() {
    assertThat(PrefixedPattern.toClient(PREFIX, PrefixedPattern.toBroker(PREFIX, "a|b")))
        .isEqualTo("a|b");
    assertThat(PrefixedPattern.toClient(PREFIX, "team-b.*")).isNull();
    assertThat(PrefixedPattern.toClient(PREFIX, null)).isNull();
  }
}
