package dev.sluice.app.config;

import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** Suggests the closest known name for a misspelled one. */
public final class SpellingSuggester {

  private SpellingSuggester() {}

  /**
   * Returns the closest candidate within two edits or a third of the length, whichever is greater.
   */
  public static Optional<String> suggest(String input, Collection<String> candidates) {
    return candidates.stream()
        .flatMap(name -> matchIfClose(name, distance(lower(input), lower(name)), input.length()))
        .min(Comparator.comparingInt(Match::distance).thenComparing(Match::name))
        .map(Match::name);
  }

  private record Match(String name, int distance) {}

  private static Stream<Match> matchIfClose(String name, int distance, int length) {
    var maxDistance = Math.max(2, Math.max(name.length(), length) / 3);
    return distance <= maxDistance ? Stream.of(new Match(name, distance)) : Stream.empty();
  }

  private static String lower(String text) {
    return text.toLowerCase(Locale.ROOT);
  }

  /** Returns the Levenshtein distance. */
  private static int distance(String a, String b) {
    var previous = new int[b.length() + 1];
    for (int j = 0; j <= b.length(); j++) {
      previous[j] = j;
    }
    for (int i = 1; i <= a.length(); i++) {
      var current = new int[b.length() + 1];
      current[0] = i;
      for (int j = 1; j <= b.length(); j++) {
        var replaced = previous[j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
        current[j] = Math.min(replaced, Math.min(previous[j], current[j - 1]) + 1);
      }
      previous = current;
    }
    return previous[b.length()];
  }
}
