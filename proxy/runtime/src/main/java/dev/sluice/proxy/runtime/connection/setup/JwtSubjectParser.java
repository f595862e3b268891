// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.setup;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Base64;
import java.util.HexFormat;
import java.util.Optional;

/**
 * Reads the {@code sub} claim of a JSON Web Token in one pass. It validates nothing, so the result
 * means something only after the broker has accepted the token.
 */
final class JwtSubjectParser {

  private final String json;
  private int position;

  private JwtSubjectParser(String json) {
    this.json = json;
  }

  /**
   * Returns the subject, or empty if the token is opaque, encrypted or has none.
   *
   * @throws IllegalArgumentException if the token has several subjects
   */
  static Optional<String> parse(String token) {
    var parts = token.split("\\.", 5);
    if (parts.length < 2 || parts.length > 4) {
      return Optional.empty();
    }
    byte[] claims;
    try {
      claims = Base64.getUrlDecoder().decode(parts[1].replace('+', '-').replace('/', '_'));
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
    return new JwtSubjectParser(new String(claims, UTF_8).strip()).readSubject();
  }

  private Optional<String> readSubject() {
    if (!json.startsWith("{")) {
      return Optional.empty();
    }
    Optional<String> subject = Optional.empty();
    boolean seen = false;
    boolean inValue = false;
    boolean inSubject = false;
    int depth = 0;
    do {
      char next = json.charAt(position++);
      if (next == '{' || next == '[') {
        depth++;
      } else if (next == '}' || next == ']') {
        depth--;
      } else if (depth == 1 && (next == ':' || next == ',')) {
        inValue = next == ':';
      } else if (next == '"') {
        var text = readString();
        if (depth == 1 && !inValue) {
          inSubject = text.equals("sub");
          if (inSubject && seen) {
            throw new IllegalArgumentException("the SASL token repeats the claim 'sub'");
          }
          seen |= inSubject;
        } else if (depth == 1 && inSubject) {
          subject = Optional.of(text);
        }
      }
    } while (depth > 0 && position < json.length());
    return depth == 0 ? subject : Optional.empty();
  }

  private String readString() {
    var text = new StringBuilder();
    while (position < json.length()) {
      char next = json.charAt(position++);
      if (next == '"') {
        break;
      }
      text.append(next == '\\' && position < json.length() ? readEscape() : next);
    }
    return text.toString();
  }

  private char readEscape() {
    char escape = json.charAt(position++);
    if (escape == 'u'
        && position + 4 <= json.length()
        && json.substring(position, position + 4).chars().allMatch(HexFormat::isHexDigit)) {
      position += 4;
      return (char) HexFormat.fromHexDigits(json, position - 4, position);
    }
    int index = "bfnrt".indexOf(escape);
    return index < 0 ? escape : "\b\f\n\r\t".charAt(index);
  }
}
