// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.config;

import java.util.regex.Pattern;

/** Builds the paths of configuration values, such as {@code virtualClusters[0].name}. */
final class ConfigKeyPaths {

  /**
   * Matches the keys that hold or refer to a secret, and the mappings that enclose such keys,
   * because a secret may mistakenly be written in their place.
   */
  private static final Pattern SECRET =
      Pattern.compile(
          "(?i).*(password|passphrase|secret|token(?!Subjects)|credential).*"
              + "|.*(key|sasl|\\.url|\\.canaries)|.*properties([.\\[].*)?");

  private ConfigKeyPaths() {}

  static String child(String path, String key) {
    if (!isSimple(key)) {
      return path + "['" + key + "']";
    }
    return path.isEmpty() ? key : path + "." + key;
  }

  static String child(String path, int index) {
    return path + "[" + index + "]";
  }

  /** Returns whether the value at the path must be omitted from messages. */
  static boolean isSecret(String path) {
    return SECRET.matcher(path).matches();
  }

  /** A regular expression would take a tenth of the time to load a large file. */
  private static boolean isSimple(String key) {
    for (int i = 0; i < key.length(); i++) {
      char c = key.charAt(i);
      if (!Character.isLetterOrDigit(c) && c != '_' && c != '-') {
        return false;
      }
    }
    return !key.isEmpty();
  }
}
