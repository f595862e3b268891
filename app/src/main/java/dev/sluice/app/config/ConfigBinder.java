// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.config;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.ConfigKey;
import dev.sluice.proxy.runtime.tls.PasswordSource;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import java.lang.reflect.Constructor;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Binds a validated document to records. A record component gets the value of the key with its
 * name, or of its {@link ConfigKey}:
 *
 * <ul>
 *   <li>A key that is not set has the schema's default. Without one, an {@code Optional} or a
 *       collection is empty, a boolean is false, and a record is bound as an empty mapping. Any
 *       other component is taken from the record's {@code DEFAULT} constant, if it has one.
 *   <li>A {@link ConfigNode} is left unbound. The one named {@code node} is the record's own
 *       position, for the messages of its cross-field checks.
 *   <li>A record that is written as a list has one component, which gets the elements.
 * </ul>
 *
 * <p>Binding continues after an error, so that all errors are reported at once. An invalid value
 * counts as not set, and a record that lacks a component is left out.
 */
public final class ConfigBinder {

  /**
   * What reflection tells about a record component.
   *
   * @param keys the path of its value, relative to the record; empty for the record's own position
   * @param fallback its value in the record's {@code DEFAULT} constant
   */
  private record Component(Type type, List<String> keys, Optional<Object> fallback) {

    static Component of(RecordComponent component) {
      var key = keyOf(component);
      boolean isPosition = component.getType() == ConfigNode.class && key.equals("node");
      return new Component(
          component.getGenericType(),
          isPosition ? List.of() : List.of(key.split("\\.", -1)),
          defaultOf(component));
    }
  }

  private record RecordType(List<Component> components, Constructor<?> constructor) {}

  /** Reflecting anew for each value would take most of the time that a large file needs. */
  private static final ClassValue<RecordType> RECORD_TYPES =
      new ClassValue<>() {
        @Override
        protected RecordType computeValue(Class<?> type) {
          var components = List.of(type.getRecordComponents());
          var types = components.stream().map(RecordComponent::getType).toArray(Class<?>[]::new);
          try {
            var constructor = type.getDeclaredConstructor(types);
            constructor.setAccessible(true);
            return new RecordType(components.stream().map(Component::of).toList(), constructor);
          } catch (NoSuchMethodException e) {
            throw new LinkageError("Cannot create " + type, e);
          }
        }
      };

  private ConfigBinder() {}

  /** Returns the value, or empty if it is missing or an error was reported. */
  static Optional<?> bind(ConfigNode node, Type type) {
    return switch (type) {
      case ParameterizedType generic -> Optional.of(bindContainer(node, generic));
      case Class<?> c when c == ConfigNode.class -> Optional.of(node);
      case Class<?> c when c == OptionalLong.class ->
          Optional.of(node.bind(Long.class).map(OptionalLong::of).orElse(OptionalLong.empty()));
      // Kroxylicious enables some features with an empty mapping.
      case Class<?> c when c == boolean.class ->
          Optional.of(node.value().booleanValue() || node.value().isObject());
      case Class<?> c when c == TlsConfig.class ->
          node.bind(TlsSection.class).map(TlsSection::toConfig);
      case Class<?> c when c == PasswordSource.class ->
          node.bind(TlsSection.Password.class).flatMap(TlsSection.Password::toSource);
      case Class<?> c when ScalarBinder.supports(c) -> ScalarBinder.bind(node, c);
      case Class<?> c when c.isRecord() -> bindRecord(node, c);
      default -> throw new IllegalStateException("Cannot bind " + node.path() + " to " + type);
    };
  }

  private static Object bindContainer(ConfigNode node, ParameterizedType type) {
    var elementType = type.getActualTypeArguments()[0];
    if (type.getRawType() == Optional.class) {
      return node.value().isMissingNode() ? Optional.empty() : bind(node, elementType);
    }
    if (type.getRawType() == Map.class) {
      return node.asStringMap();
    }
    if (elementType == Endpoint.class) {
      return ScalarBinder.bindBootstrapServers(node);
    }
    var items = node.items().stream().flatMap(item -> bind(item, elementType).stream()).toList();
    return type.getRawType() == Set.class ? new LinkedHashSet<>(items) : items;
  }

  private static Optional<?> bindRecord(ConfigNode node, Class<?> type) {
    var components = RECORD_TYPES.get(type).components();
    var values = new ArrayList<Object>();
    for (var component : components) {
      bind(nodeOf(component, node), component.type())
          .map(Object.class::cast)
          .or(component::fallback)
          .ifPresent(values::add);
    }
    if (values.size() == components.size()) {
      return construct(node, type, values.toArray());
    }
    // Otherwise a section, such as tls, would be dropped from an accepted configuration.
    if (!node.document().issues().hasErrors()) {
      throw new IllegalStateException(type + " does not match the schema of " + node.path());
    }
    return Optional.empty();
  }

  private static ConfigNode nodeOf(Component component, ConfigNode parent) {
    if (parent.schema().has("items")) {
      return parent;
    }
    var node = parent;
    for (var key : component.keys()) {
      node = node.child(key);
    }
    return node;
  }

  private static Optional<?> construct(ConfigNode node, Class<?> type, Object[] values) {
    try {
      return Optional.of(RECORD_TYPES.get(type).constructor().newInstance(values));
    } catch (ReflectiveOperationException e) {
      if (!(e.getCause() instanceof IllegalArgumentException)) {
        throw new LinkageError("Cannot create " + type, e);
      }
      // The exception's message may contain a secret, and the schema has reported a missing value.
      if (!node.value().isMissingNode() && !node.document().issues().hasErrorAt(node.path())) {
        node.error("must be " + node.schema().path("title").asText());
      }
      return Optional.empty();
    }
  }

  private static Optional<Object> defaultOf(RecordComponent component) {
    try {
      var defaults = component.getDeclaringRecord().getField("DEFAULT").get(null);
      return Optional.of(valueOf(component, defaults));
    } catch (NoSuchFieldException | IllegalAccessException _) {
      return Optional.empty();
    }
  }

  /** Returns the key that a component is bound to, relative to its record. */
  public static String keyOf(RecordComponent component) {
    var key = component.getAnnotation(ConfigKey.class);
    return key == null ? component.getName() : key.value();
  }

  /** Reads a component of a public record. */
  public static Object valueOf(RecordComponent component, Object instance) {
    try {
      return component.getAccessor().invoke(instance);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("Cannot read " + component, e);
    }
  }
}
