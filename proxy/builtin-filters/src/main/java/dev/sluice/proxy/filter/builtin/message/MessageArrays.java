// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.message;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashCollection;
import org.jspecify.annotations.Nullable;

/** Modifies an array in a message, which is either a list or a hashed collection. */
public final class MessageArrays {

  private MessageArrays() {}

  /**
   * Renames the elements in place. Kafka's generated collections are hashed by name or ID, so their
   * elements must be removed first.
   */
  public static <E> void rename(@Nullable Collection<E> collection, Consumer<E> renamer) {
    if (collection == null) {
      return;
    }
    if (collection instanceof List) {
      collection.forEach(renamer);
      return;
    }
    var elements = removeAll(collection);
    elements.forEach(renamer);
    collection.addAll(elements);
  }

  /** Keeps only the matching elements and returns whether any was removed. */
  public static <E> boolean retain(Collection<E> collection, Predicate<E> predicate) {
    if (collection.stream().allMatch(predicate)) {
      return false;
    }
    collection.addAll(removeAll(collection).stream().filter(predicate).toList());
    return true;
  }

  /**
   * Removing elements one by one from Kafka's hashed collections takes cubic time if keys collide.
   */
  private static <E> List<E> removeAll(Collection<E> collection) {
    var elements = new ArrayList<>(collection);
    collection.clear();
    for (var element : elements) {
      if (element instanceof ImplicitLinkedHashCollection.Element linked) {
        linked.setPrev(ImplicitLinkedHashCollection.INVALID_INDEX);
        linked.setNext(ImplicitLinkedHashCollection.INVALID_INDEX);
      }
    }
    return elements;
  }
}
