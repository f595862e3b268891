package dev.sluice.proxy;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Formats a list for a message, showing the first few items and a count of the rest. */
final class ListFormat {

  private static final int MAX_NAMED = 5;

  private ListFormat() {}

  static String of(List<?> things) {
    return of(things, Object::toString);
  }

  static <T> String of(List<T> things, Function<? super T, String> inWords) {
    return of(things, inWords, things.size());
  }

  /**
   * Formats a sample of a larger collection.
   *
   * @param total the size of the full collection
   */
  static String of(List<?> things, int total) {
    return of(things, Object::toString, Math.max(total, things.size()));
  }

  private static <T> String of(List<T> things, Function<? super T, String> inWords, int total) {
    int more = total - Math.min(things.size(), MAX_NAMED);
    return things.stream().limit(MAX_NAMED).map(inWords).collect(Collectors.joining(", "))
        + (more > 0 ? " and " + more + " more" : "");
  }
}
