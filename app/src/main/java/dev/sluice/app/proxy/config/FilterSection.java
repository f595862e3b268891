// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.app.config.ConfigNode;
import dev.sluice.app.config.ConfigValueParser;
import dev.sluice.app.config.SpellingSuggester;
import dev.sluice.proxy.filter.api.FilterFactory;
import dev.sluice.proxy.filter.api.Setting;
import dev.sluice.proxy.filter.api.Settings;
import dev.sluice.proxy.runtime.config.FilterConfig;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;

/** An element of {@code filterDefinitions}, whose {@code config} the filter type defines. */
record FilterSection(
    ConfigNode node, String name, String type, ConfigNode config, Duration timeout) {

  /** Returns the filter, or empty after reporting its errors. */
  static Optional<FilterConfig> bind(ConfigNode node, FilterFactoryRegistry factories) {
    return node.bind(FilterSection.class).flatMap(section -> section.toConfig(factories));
  }

  private Optional<FilterConfig> toConfig(FilterFactoryRegistry factories) {
    var factory = factories.find(type);
    if (factory.isEmpty()) {
      node.error("type", "unknown filter type '" + type + "'" + adviceForUnknownType(factories));
      return Optional.empty();
    }
    return toSettings(factory.get().settings())
        .map(settings -> new FilterConfig(name, factory.get(), settings, timeout));
  }

  private String adviceForUnknownType(FilterFactoryRegistry factories) {
    Optional<String> alternative = KroxyliciousKeys.describeFilter(type);
    if (alternative.isPresent()) {
      return " (Sluice cannot run Kroxylicious filters); " + alternative.get();
    }
    String hint = SpellingSuggester.hint(type, factories.typeNames(), "available");
    if (SpellingSuggester.closest(type, factories.typeNames()).isPresent()) {
      return hint;
    }
    return hint
        + ". Sluice cannot run Kroxylicious filters. Your own filter needs a readable JAR in the filters directory, which names its factory in META-INF/services/"
        + FilterFactory.class.getName();
  }

  private Optional<Settings> toSettings(List<Setting<?>> declared) {
    var names = declared.stream().map(Setting::name).toList();
    for (var key : config.keys()) {
      if (!names.contains(key)) {
        config.error(
            key, "unknown key '" + key + "'" + SpellingSuggester.hint(key, names, "available"));
      }
    }
    var values = new HashMap<String, Object>();
    boolean complete = true;
    for (var setting : declared) {
      var key = setting.name();
      if (config.has(key)) {
        bindValue(config.child(key), setting).ifPresent(value -> values.put(key, value));
      } else if (setting.isRequired() && node.has("config")) {
        config.error("missing required key '" + key + "'");
      } else if (setting.isRequired()) {
        node.error("missing required key 'config." + key + "'");
      }
      complete &= values.containsKey(key) || !setting.isRequired();
    }
    return complete && values.size() == config.keys().size()
        ? Optional.of(Settings.of(declared, values))
        : Optional.empty();
  }

  private static Optional<?> bindValue(ConfigNode node, Setting<?> setting) {
    var json = Optional.of(node.value());
    Optional<?> value =
        switch (setting.kind()) {
          case STRING -> json.map(JsonNode::textValue);
          case STRING_LIST ->
              json.filter(JsonNode::isArray)
                  .map(list -> list.valueStream().map(JsonNode::asText).toList());
          case NUMBER ->
              json.filter(n -> n.isIntegralNumber() && n.canConvertToLong()).map(JsonNode::asLong);
          case SIZE -> json.map(JsonNode::asText).flatMap(ConfigValueParser::parseSize);
          case DURATION -> json.map(JsonNode::asText).flatMap(ConfigValueParser::parseDuration);
          case BOOLEAN -> json.filter(JsonNode::isBoolean).map(JsonNode::asBoolean);
        };
    var expected =
        value.isPresent()
            ? setting.findUnmetExpectation(value.get())
            : Optional.of(setting.kind().description());
    expected.ifPresent(text -> reject(node, setting, text));
    return expected.isEmpty() ? value : Optional.empty();
  }

  /** Names the item that spoils a list, if there is one. */
  private static void reject(ConfigNode node, Setting<?> setting, String expected) {
    if (setting.kind() == Setting.Kind.STRING_LIST && node.value().isArray() && !node.isSecret()) {
      for (ConfigNode item : node.items()) {
        if (setting.findUnmetExpectation(List.of(item.value().asText())).isPresent()) {
          node.error("must be " + expected + ", but contains " + item.displayValue());
          return;
        }
      }
    }
    node.reject(expected);
  }
}
