// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import dev.sluice.proxy.runtime.tls.TextFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Optional;

/**
 * A bearer token that the operator has configured. The file is read on every use, so that the token
 * can be rotated without a restart. Thread-safe, and blocks on file I/O.
 */
public final class TokenFile {
  private static final int SAFE_TOKEN_LENGTH = 16;

  private final Path file;

  /** A file that is cut off while it is rotated must not leave a token that is easy to guess. */
  private final int minTokenLength;

  public TokenFile(Path file) {
    this.file = file;
    this.minTokenLength = Math.clamp(firstLine(file).orElse("").length(), 1, SAFE_TOKEN_LENGTH);
  }

  /** Returns the token, or empty if the file has no usable one. */
  public Optional<String> read() {
    return firstLine(file).filter(token -> token.length() >= minTokenLength);
  }

  public boolean matches(String token) {
    var expected = read();
    return expected.isPresent() && constantTimeEquals(expected.get(), token);
  }

  static boolean constantTimeEquals(String expected, String actual) {
    return MessageDigest.isEqual(
        expected.getBytes(StandardCharsets.UTF_8), actual.getBytes(StandardCharsets.UTF_8));
  }

  private static Optional<String> firstLine(Path file) {
    try {
      return Optional.of(TextFile.readFirstLine(file).strip());
    } catch (IOException _) {
      return Optional.empty();
    }
  }
}
