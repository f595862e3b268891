package dev.sluice.planner.config;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Kafka's own table of its keys, of one release of it.
 *
 * @param kinds by key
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
   * Reads the form in which tables are kept: one key a line, tab-separated: key, scope, type,
   * default or {@code -}, and the roles that read it ({@code b}, {@code c} or {@code bc}). Lines
   * that begin with {@code #} are comments.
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

  /** What is known of a key; a key with a listener's prefix is what it is without the prefix. */
  Optional<ConfigKeyInfo> kind(String key) {
    return Optional.ofNullable(kinds.get(baseKey(key)));
  }

  /**
   * Whether two texts mean the same as values of a key; of an unknown key, whether they are equal.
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
