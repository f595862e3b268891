package dev.sluice.planner.config;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The broker config definitions of one Kafka release.
 *
 * @param kinds the definitions by config name
 */
public record ConfigKeyCatalog(SortedMap<String, ConfigKeyInfo> kinds) {

  private static final String LISTENER_PREFIX = "listener.name.";
  private static final String NO_DEFAULT = "-";

  public ConfigKeyCatalog {
    kinds = Collections.unmodifiableSortedMap(new TreeMap<>(kinds));
  }

  public static ConfigKeyCatalog of(Map<String, ConfigKeyInfo> kinds) {
    return new ConfigKeyCatalog(new TreeMap<>(kinds));
  }

  /**
   * Parses a catalog with one config per line. The tab-separated columns are name, update mode,
   * type, default or {@code -}, and roles ({@code b}, {@code c} or {@code bc}). Lines that start
   * with {@code #} are comments.
   */
  public static ConfigKeyCatalog parse(List<String> lines) {
    SortedMap<String, ConfigKeyInfo> kinds = new TreeMap<>();
    for (String line : lines) {
      if (line.isBlank() || line.startsWith("#")) {
        continue;
      }
      String[] cells = line.split("\t", -1);
      if (cells.length != 5) {
        throw new IllegalArgumentException(
            "expected key, scope, type, default and roles, separated by tabs, found '"
                + line
                + "'");
      }
      kinds.put(
          cells[0],
          new ConfigKeyInfo(
              ConfigUpdateMode.valueOf(cells[1]),
              ConfigKeyInfo.Form.valueOf(cells[2]),
              cells[3].equals(NO_DEFAULT) ? null : cells[3],
              cells[4].contains("c"),
              cells[4].contains("b")));
    }
    return new ConfigKeyCatalog(kinds);
  }

  /** Returns the definition of a config, ignoring a listener prefix. */
  Optional<ConfigKeyInfo> kind(String key) {
    return Optional.ofNullable(kinds.get(baseKey(key)));
  }

  /**
   * Returns whether two values of a config are equivalent. Values of unknown configs are compared
   * as strings.
   */
  public boolean same(String key, String one, String other) {
    return kind(key)
        .map(kind -> kind.form().same(one, other))
        .orElseGet(() -> one.strip().equals(other.strip()));
  }

  /** Strips a prefix such as {@code listener.name.internal.scram-sha-512.} from a known key. */
  String baseKey(String key) {
    if (key.startsWith(LISTENER_PREFIX)) {
      for (int dot = key.indexOf('.', LISTENER_PREFIX.length());
          dot >= 0;
          dot = key.indexOf('.', dot + 1)) {
        if (kinds.containsKey(key.substring(dot + 1))) {
          return key.substring(dot + 1);
        }
      }
    }
    return key;
  }
}
