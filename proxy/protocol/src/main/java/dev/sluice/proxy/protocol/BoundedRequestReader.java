// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashCollection;
import org.jspecify.annotations.Nullable;

/**
 * Limits the number of array elements and tagged fields in a client request.
 *
 * <p>Kafka limits each array, but not their sum, and one byte on the wire can become an object. Its
 * generated classes call {@link #remaining()} between reading an array's length and allocating the
 * array, which is where this class counts. Other callers must use {@code buffer().remaining()}.
 */
final class BoundedRequestReader extends MeteredReader {

  /** Thrown before the elements that exceed the limit are read. */
  static final class LimitExceededException extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /**
   * Kafka's hashed collections take quadratic time to fill when a client chooses colliding keys.
   */
  private static final Set<Short> APIS_WITH_HASHED_COLLECTIONS =
      Stream.of(ApiKeys.values())
          .filter(ApiKeys::hasValidVersion)
          .filter(
              api ->
                  Stream.of(api.messageType.newRequest().getClass().getDeclaredClasses())
                      .anyMatch(ImplicitLinkedHashCollection.class::isAssignableFrom))
          .map(api -> api.id)
          .collect(Collectors.toUnmodifiableSet());

  /** In those APIs, all arrays together may cost as much as one with this fraction of the limit. */
  private static final int HASHED_LIMIT_DIVISOR = 20;

  private static final long CPU_NANOS_PER_ELEMENT = 2000;

  /** A string of this length can take as much heap as an array element. */
  static final int STRING_BYTES_PER_ELEMENT = 48;

  private static final StackWalker STACK =
      StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

  private final short version;
  private final boolean hashed;
  private final long cpuNanos;
  private @Nullable HashCollisionCheck collisionCheck;
  private long elementsLeft;
  private long probesLeft;
  private int lastLength;
  private int stringElements;

  BoundedRequestReader(
      ByteBuffer buffer, short apiKey, short version, int maxElements, LongConsumer memory) {
    super(buffer, memory);
    long maxHashed = maxElements / HASHED_LIMIT_DIVISOR;
    this.elementsLeft = maxElements;
    this.version = version;
    this.cpuNanos = maxElements * CPU_NANOS_PER_ELEMENT;
    this.hashed = APIS_WITH_HASHED_COLLECTIONS.contains(apiKey);
    this.probesLeft = hashed ? maxHashed * maxHashed : Long.MAX_VALUE;
  }

  int elementsLeft() {
    return (int) elementsLeft;
  }

  /** Returns the size of the strings, in array elements. They do not count toward the limit. */
  int stringElements() {
    return stringElements;
  }

  @Override
  public String readString(int length) {
    stringElements += length / STRING_BYTES_PER_ELEMENT;
    return super.readString(length);
  }

  @Override
  public int readInt() {
    lastLength = super.readInt();
    return lastLength;
  }

  @Override
  public int readUnsignedVarint() {
    int value = super.readUnsignedVarint();
    lastLength = value - 1;
    return value;
  }

  @Override
  public int remaining() {
    int length = Math.max(0, lastLength);
    count(length);
    if (hashed && length >= HashCollisionCheck.MIN_CHECKED_LENGTH) {
      // Only the calling class reveals which element types the array can have.
      for (var type : HashCollisionCheck.elementTypes(STACK.getCallerClass())) {
        checkCollisions(type, length);
      }
    }
    lastLength = 0;
    return super.remaining();
  }

  @Override
  public List<RawTaggedField> readUnknownTaggedField(
      List<RawTaggedField> fields, int tag, int size) {
    count(1);
    return super.readUnknownTaggedField(fields, tag, size);
  }

  private void checkCollisions(Class<?> elementType, int length) {
    if (collisionCheck == null) {
      collisionCheck = new HashCollisionCheck(cpuNanos);
    }
    int position = buffer().position();
    long elements = elementsLeft;
    long probes = probesLeft;
    int strings = stringElements;
    collisionCheck.check(this, version, elementType, length);
    buffer().position(position);
    elementsLeft = elements;
    probesLeft = probes;
    stringElements = strings;
  }

  private void count(long elements) {
    elementsLeft -= elements;
    probesLeft -= elements * elements;
    if (elementsLeft < 0 || probesLeft < 0) {
      throw new LimitExceededException();
    }
  }
}
