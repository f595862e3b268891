// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import java.io.IOException;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Expands {@code {name}} in commands, addresses and file names.
 *
 * <p><code>${name}</code> belongs to the shell and is left alone. {@code \{name}} yields a literal
 * {@code {name}}.
 */
public final class Placeholders {

  private static final Pattern PLACEHOLDER =
      Pattern.compile("(?<escape>\\\\)?(?<!\\$)\\{(?<name>[A-Za-z][A-Za-z0-9_]*)}");

  private Placeholders() {}

  /** Returns the names of the placeholders in the text. */
  public static Stream<String> names(String text) {
    return PLACEHOLDER
        .matcher(text)
        .results()
        .filter(match -> match.group("escape") == null)
        .map(match -> match.group("name"));
  }

  /**
   * Replaces the placeholders with a node's values, which are not expanded further.
   *
   * @throws IOException if a placeholder has no value
   */
  public static String expand(String text, int nodeId, Map<String, String> values)
      throws IOException {
    var expanded = new StringBuilder();
    Matcher matcher = PLACEHOLDER.matcher(text);
    while (matcher.find()) {
      String name = matcher.group("name");
      String value = matcher.group("escape") == null ? values.get(name) : "{" + name + "}";
      if (value == null) {
        throw new IOException(
            "Undefined placeholder {%s} for node %d. Use one of %s, or write \\{%s} for literal braces."
                .formatted(name, nodeId, new TreeSet<>(values.keySet()), name));
      }
      matcher.appendReplacement(expanded, Matcher.quoteReplacement(value));
    }
    return matcher.appendTail(expanded).toString();
  }
}
