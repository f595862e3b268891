// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.config;

import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Mutates YAML documents with typical editing mistakes and inputs that stress parser limits. */
final class YamlMutator {

  private static final int MAX_MUTATIONS = 4;
  private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9_.$(){}:%/-]+");

  private static final List<String> EDGE_CASE_TOKENS =
      List.of(
          "",
          "~",
          "null",
          "true",
          "-1",
          "0",
          "99999999999999999999999999",
          "1e999",
          ".nan",
          "0x7f",
          "[]",
          "{}",
          "[[[[[[]]]]]]",
          "{a: {b: {c: d}}}",
          "!!java.net.URL [x]",
          "!!binary aGFsbG8=",
          "&a [*a]",
          "*nowhere",
          "<<",
          "? [a, b]",
          "\"\\u0000\\uD800\"",
          "'",
          "\"",
          "|",
          ">-",
          "@",
          "`",
          "%",
          "\t",
          "é世界\u0301",
          "${env:SECRET}",
          "${env:MISSING}",
          "${env:",
          "$(nodeId)$(nodeId)",
          "{id}{pod}",
          "[::1]:70000",
          "a:b:c",
          ":",
          "999999h999999m",
          "1s1s",
          "0ms",
          "2147483648",
          "64 KiB",
          "9999999999GiB",
          "2000-01-01",
          "--- x",
          "...",
          "# x");

  private final RandomGenerator random;

  YamlMutator(RandomGenerator random) {
    this.random = random;
  }

  /** Returns the document with at least one random mutation. */
  String mutate(String document) {
    var mutated = document;
    for (int remaining = 1 + random.nextInt(MAX_MUTATIONS); remaining > 0; remaining--) {
      mutated = mutateOnce(mutated);
    }
    return mutated;
  }

  private String mutateOnce(String document) {
    return switch (random.nextInt(8)) {
      case 0, 1, 2 -> insertEdgeCaseToken(document);
      case 3 -> copyToken(document);
      case 4 -> deleteOrDuplicateLine(document);
      case 5 -> changeIndent(document);
      case 6 -> replaceCharacter(document);
      default -> addNesting(document);
    };
  }

  private String insertEdgeCaseToken(String document) {
    return replaceRandomToken(
        document, EDGE_CASE_TOKENS.get(random.nextInt(EDGE_CASE_TOKENS.size())));
  }

  /**
   * Overwrites a token with another from the document, producing duplicate names and misplaced
   * keys.
   */
  private String copyToken(String document) {
    var tokens = TOKEN.matcher(document).results().toList();
    return tokens.isEmpty()
        ? document
        : replaceRandomToken(document, tokens.get(random.nextInt(tokens.size())).group());
  }

  private String replaceRandomToken(String document, String replacement) {
    List<MatchResult> tokens = TOKEN.matcher(document).results().toList();
    if (tokens.isEmpty()) {
      return document + replacement;
    }
    var token = tokens.get(random.nextInt(tokens.size()));
    return document.substring(0, token.start()) + replacement + document.substring(token.end());
  }

  private String deleteOrDuplicateLine(String document) {
    var lines = new ArrayList<>(document.lines().toList());
    if (lines.isEmpty()) {
      return document;
    }
    var line = lines.get(random.nextInt(lines.size()));
    if (random.nextBoolean()) {
      lines.remove(line);
    } else {
      lines.add(random.nextInt(lines.size() + 1), line);
    }
    return String.join("\n", lines);
  }

  private String changeIndent(String document) {
    var lines = new ArrayList<>(document.lines().toList());
    if (lines.isEmpty()) {
      return document;
    }
    int index = random.nextInt(lines.size());
    var line = lines.get(index);
    lines.set(index, random.nextBoolean() ? "  " + line : line.stripLeading());
    return String.join("\n", lines);
  }

  private String replaceCharacter(String document) {
    if (document.isEmpty()) {
      return "\u0000";
    }
    int index = random.nextInt(document.length());
    char replacement = (char) random.nextInt(random.nextInt(8) == 0 ? 0x1_0000 : 0x80);
    return document.substring(0, index) + replacement + document.substring(index + 1);
  }

  /** Adds deep nesting or an alias bomb. */
  private String addNesting(String document) {
    int depth = 1 + random.nextInt(200);
    return switch (random.nextInt(3)) {
      case 0 -> replaceRandomToken(document, "[".repeat(depth) + "]".repeat(depth));
      case 1 -> document + "\nx: " + "{a: ".repeat(depth) + "}".repeat(depth);
      default -> document + aliasBomb();
    };
  }

  /** Returns nested alias lists that expand exponentially. */
  private String aliasBomb() {
    var text = new StringBuilder("\na0: &a0 [x, x, x, x, x, x, x, x]\n");
    int levels = 1 + random.nextInt(9);
    for (int i = 1; i <= levels; i++) {
      var alias = "*a" + (i - 1);
      text.append(
          "a%d: &a%d [%s]\n".formatted(i, i, String.join(", ", alias, alias, alias, alias)));
    }
    return text.toString();
  }
}
