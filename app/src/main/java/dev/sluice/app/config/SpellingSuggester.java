// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.config;

import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;

/** Suggests the closest known name for a misspelled one. */
public final class SpellingSuggester {

  private SpellingSuggester() {}

  /**
   * Returns the end of a message about an unknown name: the closest candidate within two edits or a
   * third of the length, whichever is greater, or else all candidates.
   *
   * @param label introduces the list of all candidates
   */
  public static String hint(String input, Collection<String> candidates, String label) {
    var all =
        candidates.isEmpty() ? "none are defined" : label + ": " + String.join(", ", candidates);
    return closest(input, candidates)
        .map(name -> "; did you mean '" + name + "'?")
        .orElse("; " + all);
  }

  /** Returns the candidate of which the input is most likely a misspelling, if any. */
  public static Optional<String> closest(String input, Collection<String> candidates) {
    return candidates.stream()
        .filter(
            name ->
                distance(input, name) <= Math.max(2, Math.max(name.length(), input.length()) / 3))
        .sorted()
        .min(Comparator.comparingInt(name -> distance(input, name)));
  }

  /** Returns the Levenshtein distance, ignoring case. */
  private static int distance(String a, String b) {
    var previous = new int[b.length() + 1];
    for (int j = 0; j <= b.length(); j++) {
      previous[j] = j;
    }
    for (int i = 1; i <= a.length(); i++) {
      var current = new int[b.length() + 1];
      current[0] = i;
      for (int j = 1; j <= b.length(); j++) {
        var replaced = previous[j - 1] + (a.regionMatches(true, i - 1, b, j - 1, 1) ? 0 : 1);
        current[j] = Math.min(replaced, Math.min(previous[j], current[j - 1]) + 1);
      }
      previous = current;
    }
    return previous[b.length()];
  }
}
