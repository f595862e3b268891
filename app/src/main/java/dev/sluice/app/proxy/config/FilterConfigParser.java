package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.app.config.ConfigValueParser;
import dev.sluice.app.config.DuplicateNameDetector;
import dev.sluice.app.config.SpellingSuggester;
import dev.sluice.filter.FilterFactory;
import dev.sluice.filter.Setting;
import dev.sluice.filter.Settings;
import dev.sluice.proxy.config.FilterConfig;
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

  private final FilterFactoryRegistry factories = FilterFactoryRegistry.load();
  private final Map<String, Optional<FilterConfig>> definitions = new LinkedHashMap<>();
  private final Map<String, ConfigTreeNode> definitionNodes = new LinkedHashMap<>();
  private final Set<String> usedNames = new HashSet<>();
  private final List<FilterConfig> defaults;

  FilterConfigParser(ConfigTreeNode root) {
    var names = new DuplicateNameDetector("filter definition", false);
    for (var section : root.children("filterDefinitions")) {
      var name = section.getString("name");
      name.ifPresent(filterName -> names.add(section, filterName));
      var filter = parseDefinition(section, name.orElse(section.path()));
      name.ifPresent(
          filterName -> {
            definitionNodes.put(filterName, section);
            definitions.put(filterName, filter);
          });
    }
    defaults = resolveAll(root.children("defaultFilters"));
  }

  /** Returns the filters of a virtual cluster in request order. */
  List<FilterConfig> filtersFor(ConfigTreeNode virtualCluster) {
    return virtualCluster.has("filters")
        ? resolveAll(virtualCluster.children("filters"))
        : defaults;
  }

  /** Warns about unused definitions. Call after all virtual clusters are parsed. */
  void warnAboutUnused() {
    definitionNodes.forEach(
        (name, section) -> {
          if (!usedNames.contains(name)) {
            section.warning("name", "filter '" + name + "' is not used by any virtual cluster");
          }
        });
  }

  private List<FilterConfig> resolveAll(List<ConfigTreeNode> references) {
    var filters = new ArrayList<FilterConfig>();
    var seenNames = new HashSet<String>();
    for (var reference : references) {
      var name = reference.asText();
      name.filter(filterName -> !seenNames.add(filterName))
          .ifPresent(
              filterName ->
                  reference.error("filter '" + filterName + "' is listed more than once"));
      name.flatMap(filterName -> resolve(reference, filterName)).ifPresent(filters::add);
    }
    return filters;
  }

  private Optional<FilterConfig> resolve(ConfigTreeNode reference, String name) {
    usedNames.add(name);
    if (!definitions.containsKey(name)) {
      reference.error(
          "filter '"
              + name
              + "' is not defined in filterDefinitions"
              + hint(name, definitions.keySet()));
    }
    return definitions.getOrDefault(name, Optional.empty());
  }

  private Optional<FilterConfig> parseDefinition(ConfigTreeNode section, String name) {
    var type = section.getString("type");
    var factory = type.flatMap(factories::find);
    if (type.isPresent() && factory.isEmpty()) {
      section.error(
          "type",
          "filter type '"
              + type.get()
              + "' is not on the classpath"
              + KroxyliciousFilters.describeAlternative(type.get())
                  .map(alternative -> "; " + alternative)
                  .orElse(hint(type.get(), factories.typeNames())));
    }
    var timeout = section.getDuration("timeout").orElse(FilterConfig.DEFAULT_TIMEOUT);
    return factory.flatMap(
        filterFactory ->
            parseSettings(section, filterFactory)
                .map(settings -> new FilterConfig(name, filterFactory, settings, timeout)));
  }

  private static String hint(String name, Collection<String> candidates) {
    return SpellingSuggester.suggest(name, candidates)
        .map(suggestion -> "; did you mean '" + suggestion + "'?")
        .orElse(
            candidates.isEmpty()
                ? "; none are defined"
                : "; available: " + String.join(", ", candidates));
  }

  /** Returns the settings, or empty after reporting their errors. */
  private static Optional<Settings> parseSettings(ConfigTreeNode section, FilterFactory factory) {
    var config = section.child("config");
    var declared = factory.settings();
    boolean valid = checkKeys(config, declared);
    var values = new HashMap<String, Object>();
    for (var setting : declared) {
      if (config.has(setting.name())) {
        var value = parseValue(config, setting);
        value.ifPresent(parsed -> values.put(setting.name(), parsed));
        valid &= value.isPresent();
      } else if (setting.isRequired()) {
        reportMissing(section, config, setting);
        valid = false;
      }
    }
    return valid ? Optional.of(Settings.of(declared, values)) : Optional.empty();
  }

  private static boolean checkKeys(ConfigTreeNode config, List<Setting<?>> declared) {
    var names = declared.stream().map(Setting::name).toList();
    boolean valid = true;
    for (var key : config.keys()) {
      if (!names.contains(key)) {
        config.error(key, "unknown key '" + key + "'" + hint(key, names));
        valid = false;
      }
    }
    return valid;
  }

  private static void reportMissing(
      ConfigTreeNode section, ConfigTreeNode config, Setting<?> setting) {
    var message = "missing required key '" + setting.name() + "'";
    if (section.has("config")) {
      config.error(message);
    } else {
      section.error("missing required key 'config." + setting.name() + "'");
    }
  }

  private static Optional<Object> parseValue(ConfigTreeNode config, Setting<?> setting) {
    var key = setting.name();
    Optional<?> value =
        switch (setting.kind()) {
          case STRING -> config.getString(key);
          case STRING_LIST -> config.getStringList(key);
          case NUMBER -> config.getLong(key);
          case SIZE -> config.getSize(key);
          case DURATION -> config.getString(key).flatMap(ConfigValueParser::parseDuration);
          case BOOLEAN -> config.getBoolean(key);
        };
    var expected =
        value.isPresent()
            ? setting.validate(value.get())
            : Optional.of(setting.kind().description());
    expected.ifPresent(
        description ->
            config.error(key, "must be " + description + ", but is " + config.displayValue(key)));
    return expected.isPresent() ? Optional.empty() : value.map(parsed -> parsed);
  }
}
