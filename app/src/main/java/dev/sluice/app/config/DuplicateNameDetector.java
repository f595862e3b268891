package dev.sluice.app.config;

import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/** Reports names that occur more than once in a list. */
public final class DuplicateNameDetector {

  private final String kind;
  private final boolean ignoreCase;
  private final Map<String, String> names = new HashMap<>();

  public DuplicateNameDetector(String kind, boolean ignoreCase) {
    this.kind = kind;
    this.ignoreCase = ignoreCase;
  }

  public void add(ConfigTreeNode section, String name) {
    var key = ignoreCase ? name.toLowerCase(Locale.ROOT) : name;
    var existing = names.putIfAbsent(key, name);
    if (existing != null) {
      section.error(
          "name",
          "duplicate "
              + kind
              + " name '"
              + name
              + "'"
              + (name.equals(existing) ? "" : "; it differs from '" + existing + "' only in case"));
    }
  }
}
