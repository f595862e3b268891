// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.app.config.ConfigNode;
import dev.sluice.app.config.SpellingSuggester;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** The entries of {@code clusterDefinitions} or {@code filterDefinitions}, by name. */
final class Definitions<T> {

  /** A definition, whose value is empty if it has an error. */
  private record Entry<T>(ConfigNode node, Optional<T> value) {}

  private final String kind;
  private final Map<String, Entry<T>> entries = new LinkedHashMap<>();
  private final Set<String> usedNames = new HashSet<>();

  Definitions(String kind, ConfigNode list, Function<ConfigNode, Optional<T>> binder) {
    this.kind = kind;
    list.rejectDuplicateNames(kind + " definition", false);
    for (var item : list.items()) {
      var entry = new Entry<>(item, binder.apply(item));
      item.child("name").bind(String.class).ifPresent(name -> entries.put(name, entry));
    }
  }

  /** Returns the definition that a value names, and reports an error if there is none. */
  Optional<T> resolve(ConfigNode reference) {
    var name = reference.bind(String.class);
    name.ifPresent(usedNames::add);
    if (name.isPresent() && !entries.containsKey(name.get())) {
      var hint = SpellingSuggester.hint(name.get(), entries.keySet(), "available");
      reference.error(
          "%s %s is not defined in %1$sDefinitions%s"
              .formatted(kind, reference.displayValue(), hint));
    }
    return name.map(entries::get).flatMap(Entry::value);
  }

  /** Returns the definitions that a list names, in its order. */
  List<T> resolveAll(ConfigNode references) {
    var values = new ArrayList<T>();
    var seen = new HashSet<JsonNode>();
    for (var reference : references.items()) {
      resolve(reference).ifPresent(values::add);
      if (!seen.add(reference.value())) {
        reference.error(kind + " " + reference.displayValue() + " is listed more than once");
      }
    }
    return values;
  }

  /** Returns where a name is defined. */
  Optional<ConfigNode> nodeOf(String name) {
    return Optional.ofNullable(entries.get(name)).map(Entry::node);
  }

  /** Call after all references are resolved. */
  void warnAboutUnused() {
    for (var entry : entries.entrySet()) {
      if (!usedNames.contains(entry.getKey())) {
        var message = kind + " '" + entry.getKey() + "' is not used by any virtual cluster";
        entry.getValue().node().warning("name", message);
      }
    }
  }
}
