package dev.sluice.app.config;

import java.util.regex.Pattern;

/** Builds the paths of configuration values, such as {@code virtualClusters[0].name}. */
final class ConfigKeyPaths {

  private static final Pattern SIMPLE_KEY = Pattern.compile("[A-Za-z0-9_-]+");

  /**
   * Matches the keys that hold or refer to a secret, and the mappings that enclose such keys,
   * because a secret may mistakenly be written in their place.
   */
  private static final Pattern SECRET =
      Pattern.compile(
          "(?i).*(password|passphrase|secret|token|credential).*"
              + "|.*(key|sasl|\\.url|\\.canaries)|.*properties([.\\[].*)?");

  private ConfigKeyPaths() {}

  static String child(String path, String key) {
    if (!SIMPLE_KEY.matcher(key).matches()) {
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
}
