package dev.sluice.app.configuration;

import dev.sluice.filter.FilterFactory;
import dev.sluice.filter.Setting;
import dev.sluice.filter.Settings;
import dev.sluice.proxy.FilterConfig;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Parses {@code filterDefinitions} and resolves the references in {@code defaultFilters} and each
 * virtual cluster's {@code filters}.
 */
final class FilterConfigParser {

  private final FilterTypes types = FilterTypes.load();
  private final Map<String, Optional<FilterConfig>> defined = new LinkedHashMap<>();
  private final Map<String, ConfigNode> entries = new LinkedHashMap<>();
  private final Set<String> used = new HashSet<>();
  private final List<FilterConfig> defaults;

  FilterConfigParser(ConfigNode root) {
    var names = new UniqueNames("filter definition", false);
    for (var entry : root.entries("filterDefinitions")) {
      var name = entry.text("name");
      name.ifPresent(known -> names.add(entry, known));
      var spec = spec(entry, name.orElse(entry.path()));
      name.ifPresent(
          known -> {
            entries.put(known, entry);
            defined.put(known, spec);
          });
    }
    defaults = named(root.entries("defaultFilters"));
  }

  /** Returns the filters of a virtual cluster in request order. */
  List<FilterConfig> of(ConfigNode virtualCluster) {
    return virtualCluster.has("filters") ? named(virtualCluster.entries("filters")) : defaults;
  }

  /** Warns about unused definitions. Call after all virtual clusters are parsed. */
  void warnOfUnused() {
    entries.forEach(
        (name, entry) -> {
          if (!used.contains(name)) {
            entry.warning(
                "name", "expected a virtual cluster with a filter '" + name + "', found none");
          }
        });
  }

  private List<FilterConfig> named(List<ConfigNode> references) {
    var specs = new ArrayList<FilterConfig>();
    var given = new HashSet<String>();
    for (var reference : references) {
      var name = reference.asText();
      name.filter(known -> !given.add(known))
          .ifPresent(
              known -> reference.error("expected each filter once, found '" + known + "' again"));
      name.flatMap(known -> referred(reference, known)).ifPresent(specs::add);
    }
    return specs;
  }

  private Optional<FilterConfig> referred(ConfigNode reference, String name) {
    used.add(name);
    if (!defined.containsKey(name)) {
      reference.error(
          "expected the name of one of filterDefinitions, found '"
              + name
              + "'"
              + advice(name, defined.keySet()));
    }
    return defined.getOrDefault(name, Optional.empty());
  }

  private Optional<FilterConfig> spec(ConfigNode entry, String name) {
    var type = entry.text("type");
    var factory = type.flatMap(types::find);
    if (type.isPresent() && factory.isEmpty()) {
      entry.error(
          "type",
          "expected the type of a filter that is on the class path, found '"
              + type.get()
              + "'"
              + advice(type.get(), types.names()));
    }
    var timeLimit = entry.duration("timeLimit").orElse(FilterConfig.DEFAULT_TIME_LIMIT);
    return factory.flatMap(
        known ->
            settings(entry, known)
                .map(settings -> new FilterConfig(name, known, settings, timeLimit)));
  }

  private static String advice(String name, Collection<String> known) {
    return SpellingSuggester.to(name, known)
        .map(near -> "; did you mean '" + near + "'?")
        .orElse(known.isEmpty() ? "; there are none" : "; there are " + String.join(", ", known));
  }

  /** Returns the settings, or empty after reporting their errors. */
  private static Optional<Settings> settings(ConfigNode entry, FilterFactory factory) {
    var config = entry.entry("config");
    var known = factory.settings();
    boolean sound = allKnown(config, known);
    var set = new HashMap<String, Object>();
    for (var setting : known) {
      if (config.has(setting.name())) {
        var value = value(config, setting);
        value.ifPresent(found -> set.put(setting.name(), found));
        sound &= value.isPresent();
      } else if (setting.isRequired()) {
        missing(entry, config, setting);
        sound = false;
      }
    }
    return sound ? Optional.of(Settings.of(known, set)) : Optional.empty();
  }

  private static boolean allKnown(ConfigNode config, List<Setting<?>> known) {
    var names = known.stream().map(Setting::name).toList();
    boolean sound = true;
    for (var key : config.keys()) {
      if (!names.contains(key)) {
        config.error(key, "unknown key '" + key + "'" + advice(key, names));
        sound = false;
      }
    }
    return sound;
  }

  private static void missing(ConfigNode entry, ConfigNode config, Setting<?> setting) {
    var message = "expected the key '" + setting.name() + "', which is missing";
    if (entry.has("config")) {
      config.error(message);
    } else {
      entry.error("expected the key 'config' with '" + setting.name() + "', which is missing");
    }
  }

  private static Optional<Object> value(ConfigNode config, Setting<?> setting) {
    var key = setting.name();
    Optional<?> value =
        switch (setting.kind()) {
          case TEXT -> config.text(key);
          case TEXTS -> config.texts(key);
          case NUMBER -> config.number(key);
          case SIZE -> config.size(key);
          case DURATION -> config.text(key).flatMap(ConfigValues::duration);
          case SWITCH -> config.flag(key);
        };
    var expected =
        value.isPresent() ? setting.objection(value.get()) : Optional.of(setting.kind().inWords());
    expected.ifPresent(
        words -> config.error(key, "expected " + words + ", found " + config.shown(key)));
    return expected.isPresent() ? Optional.empty() : value.map(found -> found);
  }
}
