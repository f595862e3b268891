// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Formats a list for a message, showing the first few items and a count of the rest. */
public final class TruncatedListFormat {

  private static final int MAX_ITEMS = 5;

  private TruncatedListFormat() {}

  public static String format(List<?> items) {
    return format(items, Object::toString);
  }

  public static <T> String format(List<T> items, Function<? super T, String> formatter) {
    return format(items, formatter, items.size());
  }

  /**
   * Formats a sample of a larger collection.
   *
   * @param total the size of the full collection
   */
  public static String format(List<?> items, int total) {
    return format(items, Object::toString, Math.max(total, items.size()));
  }

  private static <T> String format(
      List<T> items, Function<? super T, String> formatter, int total) {
    int omitted = total - Math.min(items.size(), MAX_ITEMS);
    return items.stream().limit(MAX_ITEMS).map(formatter).collect(Collectors.joining(", "))
        + (omitted > 0 ? " and " + omitted + " more" : "");
  }
}
