package dev.sluice.filters.prefix;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashCollection;
import org.jspecify.annotations.Nullable;

/**
 * A tenant's prefix, which is prepended to names sent to brokers and stripped from names sent to
 * clients.
 */
record Prefix(String text) {

  String out(String name) {
    return text + name;
  }

  @Nullable String outOrNull(@Nullable String name) {
    return name == null ? null : out(name);
  }

  /** Leaves a null or empty name unchanged, because such a topic is identified by its ID. */
  @Nullable String topicOut(@Nullable String name) {
    return name == null || name.isEmpty() ? name : text + name;
  }

  List<String> out(List<String> names) {
    return mapped(names, this::out);
  }

  @Nullable List<String> outOrNull(@Nullable List<String> names) {
    return names == null ? null : out(names);
  }

  /** Returns whether a broker-side name belongs to the tenant. */
  boolean owns(@Nullable String name) {
    return name != null && name.startsWith(text);
  }

  /** Returns the name without the prefix, or an empty string if the tenant does not own it. */
  String in(String name) {
    return owns(name) ? name.substring(text.length()) : "";
  }

  @Nullable String inOrNull(@Nullable String name) {
    return name != null && owns(name) ? name.substring(text.length()) : null;
  }

  /** Strips the prefix from the tenant's names and omits all other names. */
  List<String> in(List<String> names) {
    return mapped(own(names, name -> name), this::in);
  }

  /** Returns the elements whose name belongs to the tenant. */
  <E> List<E> own(List<E> all, Function<E, String> name) {
    var own = new ArrayList<E>(all.size());
    for (var each : all) {
      if (owns(name.apply(each))) {
        own.add(each);
      }
    }
    return own;
  }

  private static List<String> mapped(List<String> names, Function<String, String> mapping) {
    var mapped = new ArrayList<String>(names.size());
    names.forEach(name -> mapped.add(mapping.apply(name)));
    return mapped;
  }

  /**
   * Renames the elements in place. Kafka's generated collections are hashed by name, so their
   * elements must be removed first.
   */
  static <E> void rename(@Nullable Collection<E> all, Consumer<E> renaming) {
    if (all == null) {
      return;
    }
    if (all instanceof List) {
      all.forEach(renaming);
      return;
    }
    var elements = removeAll(all);
    elements.forEach(renaming);
    all.addAll(elements);
  }

  /** Keeps only the matching elements and returns whether any was removed. */
  static <E> boolean retain(Collection<E> all, Predicate<E> keep) {
    if (all.stream().allMatch(keep)) {
      return false;
    }
    all.addAll(removeAll(all).stream().filter(keep).toList());
    return true;
  }

  /**
   * Removing elements one by one from Kafka's hashed collections takes cubic time if keys collide.
   */
  private static <E> List<E> removeAll(Collection<E> all) {
    var elements = new ArrayList<>(all);
    all.clear();
    for (var element : elements) {
      if (element instanceof ImplicitLinkedHashCollection.Element linked) {
        linked.setPrev(ImplicitLinkedHashCollection.INVALID_INDEX);
        linked.setNext(ImplicitLinkedHashCollection.INVALID_INDEX);
      }
    }
    return elements;
  }
}
