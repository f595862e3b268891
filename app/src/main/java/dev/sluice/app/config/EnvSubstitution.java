package dev.sluice.app.config;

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
 * @param missingVariables the variables that are unset or empty and have no default
 * @param replaced whether the scalar contained a placeholder
 * @param placeholders maps each substituted value to its placeholder, for redaction
 */
record EnvSubstitution(
    String text,
    List<String> missingVariables,
    boolean replaced,
    Map<String, String> placeholders) {

  private static final Pattern VARIABLE =
      Pattern.compile("\\$\\{env:([A-Za-z_][A-Za-z0-9_]*)(?::-([^}]*))?}");

  EnvSubstitution {
    missingVariables = List.copyOf(missingVariables);
    placeholders = Map.copyOf(placeholders);
  }

  /** Returns whether the text consists of exactly one placeholder. */
  static boolean isVariable(String source) {
    return VARIABLE.matcher(source).matches();
  }

  static EnvSubstitution expand(String source, Function<String, Optional<String>> environment) {
    var matcher = VARIABLE.matcher(source);
    var missingVariables = new ArrayList<String>();
    var placeholders = new HashMap<String, String>();
    var replacedText = new StringBuilder();
    var replaced = false;
    while (matcher.find()) {
      replaced = true;
      var envValue = environment.apply(matcher.group(1)).filter(text -> !text.isEmpty());
      envValue.ifPresent(text -> placeholders.put(text, matcher.group()));
      var value = envValue.or(() -> Optional.ofNullable(matcher.group(2)));
      if (value.isEmpty()) {
        missingVariables.add(matcher.group(1));
      }
      matcher.appendReplacement(replacedText, Matcher.quoteReplacement(value.orElse("")));
    }
    matcher.appendTail(replacedText);
    return new EnvSubstitution(replacedText.toString(), missingVariables, replaced, placeholders);
  }
}
