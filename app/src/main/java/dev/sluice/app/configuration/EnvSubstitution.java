package dev.sluice.app.configuration;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The result of expanding {@code ${env:NAME}} and {@code ${env:NAME:-DEFAULT}} in a scalar.
 *
 * @param text the expanded text, which may contain secrets
 * @param missing the variables that are unset and have no default
 * @param replaced whether the scalar contained a placeholder
 * @param found maps each substituted value to its placeholder, for redaction
 */
record EnvSubstitution(
    String text, List<String> missing, boolean replaced, Map<String, String> found) {

  private static final Pattern VARIABLE =
      Pattern.compile("\\$\\{env:([A-Za-z_][A-Za-z0-9_]*)(?::-([^}]*))?}");

  EnvSubstitution {
    missing = List.copyOf(missing);
    found = Map.copyOf(found);
  }

  /** Returns whether the text consists of exactly one placeholder. */
  static boolean isVariable(String written) {
    return VARIABLE.matcher(written).matches();
  }

  static EnvSubstitution of(String written, Function<String, Optional<String>> environment) {
    var matcher = VARIABLE.matcher(written);
    var missing = new ArrayList<String>();
    var found = new HashMap<String, String>();
    var replacedText = new StringBuilder();
    var replaced = false;
    while (matcher.find()) {
      replaced = true;
      var set = environment.apply(matcher.group(1));
      set.filter(text -> !text.isEmpty()).ifPresent(text -> found.put(text, matcher.group()));
      var value = set.or(() -> Optional.ofNullable(matcher.group(2)));
      if (value.isEmpty()) {
        missing.add(matcher.group(1));
      }
      matcher.appendReplacement(replacedText, Matcher.quoteReplacement(value.orElse("")));
    }
    matcher.appendTail(replacedText);
    return new EnvSubstitution(replacedText.toString(), missing, replaced, found);
  }
}
