// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.proxy.runtime.tls.FileReference;

/** Confirms a proxy configuration, as a tool that writes whole files does. */
public final class ConfigChecksums {

  private ConfigChecksums() {}

  /** Returns the text with its checksum as the first line. */
  public static String withChecksum(String text) {
    return "# sha256: " + FileReference.digestOf(text.getBytes(UTF_8)) + "\n" + text;
  }
}
