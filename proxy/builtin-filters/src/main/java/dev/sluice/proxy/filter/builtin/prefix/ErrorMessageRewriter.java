// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.apache.kafka.common.protocol.Message;
import org.jspecify.annotations.Nullable;

/**
 * Removes a tenant's prefix from the names in the error messages of a response. Thread-safe.
 *
 * <p>The fields are found by reflection, so that those of a new API are covered too.
 */
final class ErrorMessageRewriter {

  /**
   * A field that is a message, or that contains one.
   *
   * @param setter null unless it is the message itself
   */
  private record Accessor(Method getter, @Nullable Method setter) {}

  private static final Pattern MESSAGE_FIELD = Pattern.compile(".*[eE]rrorMessage|statusDetail");

  private static final ClassValue<List<Accessor>> ACCESSORS =
      new ClassValue<>() {
        @Override
        protected List<Accessor> computeValue(Class<?> type) {
          return findAccessors(type);
        }
      };

  private final Pattern prefixOfName;

  ErrorMessageRewriter(TenantPrefix prefix) {
    // Ordinary words can start with a prefix that has only letters.
    var before =
        prefix.value().chars().allMatch(Character::isLetter) ? "(?<=['\"`])" : "(?<![\\w.-])";
    this.prefixOfName = Pattern.compile(before + Pattern.quote(prefix.value()));
  }

  /** Rewrites a response, or a part of one, in place. */
  void rewrite(Object struct) {
    try {
      for (var accessor : ACCESSORS.get(struct.getClass())) {
        switch (accessor.getter().invoke(struct)) {
          case null -> {}
          case String message ->
              Objects.requireNonNull(accessor.setter())
                  .invoke(struct, prefixOfName.matcher(message).replaceAll(""));
          case Collection<?> elements -> elements.forEach(this::rewrite);
          case Object nested -> rewrite(nested);
        }
      }
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("Cannot access the error messages of " + struct.getClass(), e);
    }
  }

  private static List<Accessor> findAccessors(Class<?> struct) {
    var accessors = new ArrayList<Accessor>();
    try {
      for (var field : struct.getDeclaredFields()) {
        var name = field.getName();
        if (field.getType() == String.class && MESSAGE_FIELD.matcher(name).matches()) {
          var setter = "set" + Character.toUpperCase(name.charAt(0)) + name.substring(1);
          accessors.add(
              new Accessor(struct.getMethod(name), struct.getMethod(setter, String.class)));
        } else if (containsMessage(field.getGenericType())) {
          accessors.add(new Accessor(struct.getMethod(name), null));
        }
      }
    } catch (NoSuchMethodException e) {
      throw new LinkageError(struct + " is not a generated Kafka message", e);
    }
    return List.copyOf(accessors);
  }

  private static boolean containsMessage(Type type) {
    return switch (type) {
      case ParameterizedType list -> containsMessage(list.getActualTypeArguments()[0]);
      case Class<?> c when Collection.class.isAssignableFrom(c) ->
          containsMessage(c.getGenericSuperclass());
      case Class<?> c -> Message.class.isAssignableFrom(c) && !ACCESSORS.get(c).isEmpty();
      default -> false;
    };
  }
}
