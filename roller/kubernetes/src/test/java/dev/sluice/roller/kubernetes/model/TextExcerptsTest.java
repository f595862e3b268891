// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.kubernetes.restart.RollEventPublisher;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TextExcerptsTest {

  @ParameterizedTest
  @ValueSource(ints = {3, 4, 5, 6, 7, 8, 9, 10, 11})
  void shouldTruncateAtCodePointBoundary(int maxBytes) {
    String truncated = TextExcerpts.truncateUtf8("äöü😀€ and more", maxBytes);

    assertThat(truncated.getBytes(StandardCharsets.UTF_8).length).isLessThanOrEqualTo(maxBytes);
    assertThat("äöü😀€ and more").startsWith(truncated.substring(0, truncated.length() - 1));
    assertThat(truncated).endsWith("…");
    assertThat(StandardCharsets.UTF_8.newEncoder().canEncode(truncated)).isTrue();
  }

  @Test
  void shouldNotTruncateTextThatFits() {
    assertThat(TextExcerpts.truncateUtf8("äöü", 6)).isEqualTo("äöü");
  }

  @ParameterizedTest
  @ValueSource(strings = {"x", "ä", "€", "😀"})
  void shouldTruncateEventMessageAtByteLimit(String character) {
    int bytesPerChar = character.getBytes(StandardCharsets.UTF_8).length;
    int maxBytes = RollEventPublisher.MAX_MESSAGE_BYTES;
    int ellipsisBytes = 3;
    String longestMessage = character.repeat(maxBytes / bytesPerChar);

    assertThat(TextExcerpts.truncateUtf8(longestMessage, maxBytes)).isEqualTo(longestMessage);
    assertThat(TextExcerpts.truncateUtf8(longestMessage + character, maxBytes))
        .isEqualTo(character.repeat((maxBytes - ellipsisBytes) / bytesPerChar) + "…");
  }

  @Test
  void shouldCollapseExcerptToBoundedSingleLine() {
    assertThat(TextExcerpts.excerpt("a\nb  c\t" + "x".repeat(1_000)))
        .startsWith("a b c x")
        .hasSize(401);
  }
}
