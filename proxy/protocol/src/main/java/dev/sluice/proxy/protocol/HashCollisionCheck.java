// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import java.lang.management.ManagementFactory;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.ParameterizedType;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.Readable;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashCollection;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashMultiCollection;

/**
 * Rejects arrays whose keys would make Kafka's hashed collections too slow to fill.
 *
 * <p>Those collections take cubic time to grow when keys collide, and the decoder cannot be
 * interrupted. This class first fills such a collection with placeholders that have the same hash
 * codes and that throw once the request's CPU time is used up. Use one instance per request, on one
 * thread.
 */
public final class HashCollisionCheck {

  /** Shorter arrays are cheap even if all their keys collide. */
  public static final int MIN_CHECKED_LENGTH = 32;

  private static final int HASHES_PER_CLOCK_READ = 1024;

  private final long deadlineNanos;
  private int hashes;

  HashCollisionCheck(long cpuNanos) {
    this.deadlineNanos = cpuTimeNanos() + cpuNanos;
  }

  /** Returns the element types of the hashed collections in one of Kafka's generated classes. */
  public static List<Class<?>> elementTypes(Class<?> struct) {
    var types = new ArrayList<Class<?>>();
    for (var field : struct.getDeclaredFields()) {
      if (ImplicitLinkedHashCollection.class.isAssignableFrom(field.getType())) {
        var collection = (ParameterizedType) field.getType().getGenericSuperclass();
        types.add((Class<?>) collection.getActualTypeArguments()[0]);
      }
    }
    return types;
  }

  /** Reads an array as elements of the given type. The caller rewinds the input afterwards. */
  @SuppressWarnings("ModifiedButNotUsed") // Only the cost of filling the collection matters.
  void check(Readable in, short version, Class<?> elementType, int length) {
    var trial =
        new ImplicitLinkedHashMultiCollection<Placeholder>(
            Math.min(length, MessageUtil.MAX_PREALLOCATED_ARRAY_CAPACITY));
    try {
      var reader = elementType.getConstructor(Readable.class, short.class);
      for (int i = 0; i < length; i++) {
        trial.add(new Placeholder(reader.newInstance(in, version).hashCode()));
      }
    } catch (InvocationTargetException e) {
      // The array has another type, or the decoder will fail at the same element.
      if (e.getCause() instanceof Error error) {
        throw error;
      }
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("Cannot read " + elementType.getName(), e);
    }
    checkDeadline();
  }

  private void checkDeadline() {
    if (cpuTimeNanos() > deadlineNanos) {
      throw new BoundedRequestReader.LimitExceededException();
    }
  }

  private static long cpuTimeNanos() {
    long nanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    return nanos < 0 ? System.nanoTime() : nanos;
  }

  private final class Placeholder implements ImplicitLinkedHashCollection.Element {
    private final int hash;
    private int prev = ImplicitLinkedHashCollection.INVALID_INDEX;
    private int next = ImplicitLinkedHashCollection.INVALID_INDEX;

    Placeholder(int hash) {
      this.hash = hash;
    }

    @Override
    public int hashCode() {
      if (++hashes % HASHES_PER_CLOCK_READ == 0) {
        checkDeadline();
      }
      return hash;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Placeholder placeholder && hash == placeholder.hash;
    }

    @Override
    public int prev() {
      return prev;
    }

    @Override
    public void setPrev(int prev) {
      this.prev = prev;
    }

    @Override
    public int next() {
      return next;
    }

    @Override
    public void setNext(int next) {
      this.next = next;
    }
  }
}
