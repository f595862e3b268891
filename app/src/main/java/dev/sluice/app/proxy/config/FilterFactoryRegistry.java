package dev.sluice.app.proxy.config;

import dev.sluice.filter.FilterFactory;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.TreeMap;
import java.util.function.Consumer;

/** The filter factories on the class path, by type name. */
final class FilterFactoryRegistry {

  private final Map<String, FilterFactory> factoriesByType = new TreeMap<>();

  private FilterFactoryRegistry() {}

  /** Loads the factories, and reports a JAR that is broken or repeats a type. */
  static FilterFactoryRegistry load(Consumer<String> onError) {
    var registry = new FilterFactoryRegistry();
    try {
      for (var factory : ServiceLoader.load(FilterFactory.class)) {
        var existing = registry.factoriesByType.putIfAbsent(factory.type(), factory);
        if (existing != null) {
          onError.accept(
              "filter type %s is provided by both %s and %s. Remove one of their JARs from the filters directory."
                  .formatted(
                      factory.type(), existing.getClass().getName(), factory.getClass().getName()));
        }
      }
    } catch (ServiceConfigurationError e) {
      var cause = e.getCause() == null ? "" : " (" + e.getCause() + ")";
      onError.accept(
          "cannot load a filter: %s%s. In the filter's JAR, META-INF/services/%s must name a public class with a public constructor that takes no arguments."
              .formatted(e.getMessage(), cause, FilterFactory.class.getName()));
    } catch (LinkageError e) {
      onError.accept(
          "cannot load a filter: %s. Build it for this version of Sluice and Java, and include its dependencies in its JAR."
              .formatted(e));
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
