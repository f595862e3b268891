package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigNode;
import dev.sluice.app.config.ConfigSchema;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The keys of a configuration file whose change someone must have intended. A file that has lost a
 * line or its end is often still valid, so a change is harmless only if the schema says that it is.
 *
 * <p>The schema's keyword {@code x-reload} marks a key as {@code harmless} to add, change and
 * remove, or as {@code harmless-to-add}. Every other key is protected, including those of filters.
 *
 * @param values by path, such as {@code virtualClusters[orders].filters}, in document order. They
 *     are part of the take-over protocol, and may be secrets.
 * @param harmlessToAdd the paths of the keys and sections that are harmless to add
 * @param hasChecksum whether the file starts with its checksum, and so is complete and intended
 */
public record ProtectedKeys(
    Map<String, String> values, Set<String> harmlessToAdd, boolean hasChecksum) {

  /** The keys of a configuration that was not loaded from YAML. */
  public static final ProtectedKeys NONE = new ProtectedKeys(Map.of(), Set.of(), false);

  private static final String ENVIRONMENT = ".(environment)";
  private static final String ORDER = " (order)";

  static ProtectedKeys of(ConfigNode root, boolean hasChecksum) {
    var keys = new ProtectedKeys(new LinkedHashMap<>(), new HashSet<>(), hasChecksum);
    root.keys().forEach(key -> keys.add(key, root.child(key)));
    return new ProtectedKeys(
        Collections.unmodifiableMap(keys.values), Set.copyOf(keys.harmlessToAdd), hasChecksum);
  }

  private void add(String path, ConfigNode node) {
    var classification = node.schema().path(ConfigSchema.RELOAD_KEYWORD).asText();
    if (classification.equals("harmless")) {
      return;
    }
    if (classification.equals("harmless-to-add")) {
      harmlessToAdd.add(path);
    }
    var value = node.value();
    if (value.isObject() && !value.isEmpty()) {
      for (var key : node.keys()) {
        add(path + "." + key, node.child(key));
      }
    } else if (value.isArray() && value.path(0).has("name")) {
      var names = new ArrayList<String>();
      for (var item : node.items()) {
        names.add(item.value().path("name").asText());
        var itemPath = path + "[" + names.getLast() + "]";
        values.put(itemPath, "");
        add(itemPath, item);
      }
      values.put(path + ORDER, String.join(" ", names));
    } else if (node.items().stream().anyMatch(item -> item.value().isContainerNode())) {
      var items = node.items();
      for (int i = 0; i < items.size(); i++) {
        var itemPath = path + "[" + i + "]";
        values.put(itemPath, "");
        add(itemPath, items.get(i));
      }
    } else {
      values.put(path, textOf(node));
      var expanded = expandedValues(node).toList();
      if (!expanded.isEmpty()) {
        values.put(path + ENVIRONMENT, String.join("\n", expanded));
      }
    }
  }

  /** The environment of a new process may differ, but only in its secrets. */
  private static Stream<String> expandedValues(ConfigNode node) {
    if (node.value().isContainerNode()) {
      return node.items().stream().flatMap(ProtectedKeys::expandedValues);
    }
    return node.unexpandedText().isPresent() && !node.isSecret()
        ? Stream.of(node.value().asText())
        : Stream.empty();
  }

  private static String textOf(ConfigNode node) {
    return node.value().isContainerNode()
        ? node.items().stream().map(ProtectedKeys::textOf).collect(Collectors.joining("\n"))
        : node.unexpandedText().orElseGet(node.value()::asText);
  }

  /**
   * Returns the paths that need confirmation before this file may replace another one. The watcher
   * and a take-over both decide by this.
   *
   * @param confirmed the {@link #values} of the file that was confirmed last
   */
  public List<String> findUnconfirmed(Map<String, String> confirmed) {
    if (hasChecksum) {
      // It confirms the text, but not what a variable in unchanged text stands for.
      return values.keySet().stream()
          .filter(path -> Objects.equals(values.get(path), confirmed.get(path)))
          .map(path -> path + ENVIRONMENT)
          .filter(path -> !Objects.equals(values.get(path), confirmed.get(path)))
          .toList();
    }
    var added =
        harmlessToAdd.stream()
            .filter(
                section -> confirmed.keySet().stream().noneMatch(path -> isWithin(path, section)))
            .toList();
    var changed = new ArrayList<String>();
    var paths = new LinkedHashSet<>(values.keySet());
    paths.addAll(confirmed.keySet());
    for (var path : paths) {
      if (!Objects.equals(values.get(path), confirmed.get(path))
          && added.stream().noneMatch(section -> isWithin(path, section))
          && (changed.isEmpty() || !isWithin(path, changed.getLast()))) {
        changed.add(path);
      }
    }
    // Adding or removing an element changes the order too.
    var withoutOrder = changed.stream().filter(path -> !path.endsWith(ORDER)).toList();
    return withoutOrder.isEmpty() ? changed : withoutOrder;
  }

  /** Returns whether an unconfirmed path stands for the value of an environment variable. */
  public static boolean isFromEnvironment(String path) {
    return path.endsWith(ENVIRONMENT);
  }

  private static boolean isWithin(String path, String section) {
    return path.equals(section) || path.startsWith(section + ".");
  }

  /** Omits the values. */
  @Override
  public String toString() {
    return values.keySet().toString();
  }
}
