package dev.sluice.app.proxy.config;

import dev.sluice.filter.FilterFactory;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.TreeMap;

/** The filter factories on the class path, by type name. */
final class FilterFactoryRegistry {

  private final Map<String, FilterFactory> factoriesByType = new TreeMap<>();

  private FilterFactoryRegistry() {}

  static FilterFactoryRegistry load() {
    var registry = new FilterFactoryRegistry();
    for (var factory : ServiceLoader.load(FilterFactory.class)) {
      var existing = registry.factoriesByType.putIfAbsent(factory.type(), factory);
      if (existing != null) {
        throw new IllegalStateException(
            "Filter type %s is provided by both %s and %s. Remove one from the classpath."
                .formatted(
                    factory.type(), existing.getClass().getName(), factory.getClass().getName()));
      }
    }
    return registry;
  }

  Optional<FilterFactory> find(String type) {
    return Optional.ofNullable(factoriesByType.get(type));
  }

  Collection<String> typeNames() {
    return factoriesByType.keySet();
  }
}
