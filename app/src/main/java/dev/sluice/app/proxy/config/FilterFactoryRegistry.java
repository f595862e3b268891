// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import dev.sluice.proxy.filter.api.FilterFactory;
import java.io.IOException;
import java.net.JarURLConnection;
import java.net.URL;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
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

  /** Loads the factories, and reports a JAR that is broken or repeats a filter. */
  static FilterFactoryRegistry load(Consumer<String> onError) {
    var registry = new FilterFactoryRegistry();
    try {
      for (var factory : ServiceLoader.load(FilterFactory.class)) {
        registry.add(factory, onError);
      }
    } catch (ServiceConfigurationError e) {
      onError.accept(describe(e));
    } catch (LinkageError e) {
      onError.accept(describe(e));
    } catch (IOException e) {
      onError.accept("cannot read the filters' JARs: " + e.getMessage());
    }
    return registry;
  }

  private void add(FilterFactory factory, Consumer<String> onError) throws IOException {
    // Java loads a class from the first JAR that has it, which may be the filter's old version.
    List<String> locations = findLocations(factory.getClass());
    if (locations.size() > 1) {
      onError.accept(
          "filter type %s is in several JARs: %s. Keep only one of them in the filters directory."
              .formatted(factory.type(), String.join(", ", locations)));
    }
    // If the settings need a class that the JAR lacks, fail here, where the error is reported.
    var _ = factory.settings();
    var existing = factoriesByType.putIfAbsent(factory.type(), factory);
    if (existing != null) {
      onError.accept(
          "filter type %s is provided by both %s and %s. Remove one of their JARs from the filters directory."
              .formatted(
                  factory.type(), existing.getClass().getName(), factory.getClass().getName()));
    }
  }

  /** Returns each JAR or directory on the class path that contains the class. */
  private static List<String> findLocations(Class<?> type) throws IOException {
    String classFile = type.getName().replace('.', '/') + ".class";
    var locations = new ArrayList<String>();
    var loader = Thread.currentThread().getContextClassLoader();
    for (URL url : Collections.list(loader.getResources(classFile))) {
      if (url.openConnection() instanceof JarURLConnection jar) {
        locations.add(jar.getJarFileURL().getPath());
      } else {
        locations.add(url.getPath());
      }
    }
    return locations;
  }

  private static String describe(ServiceConfigurationError error) {
    if (error.getCause() instanceof LinkageError linkageError) {
      return describe(linkageError);
    }
    var cause = error.getCause() == null ? "" : " (" + error.getCause() + ")";
    return "cannot load a filter: %s%s. In the filter's JAR, META-INF/services/%s must name a public class with a public constructor that takes no arguments."
        .formatted(error.getMessage(), cause, FilterFactory.class.getName());
  }

  private static String describe(LinkageError error) {
    return "cannot load a filter: %s. Build it for this version of Sluice and Java, and include its dependencies in its JAR."
        .formatted(error);
  }

  Optional<FilterFactory> find(String type) {
    return Optional.ofNullable(factoriesByType.get(type));
  }

  Collection<String> typeNames() {
    return factoriesByType.keySet();
  }
}
