// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.NullableSchema;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/** Generates syntactically valid random messages for any schema. */
public final class RandomStructs {

  private final RandomGenerator random;
  private final Map<String, Optional<Object>> overrides;
  private int stringCounter;

  public RandomStructs(RandomGenerator random) {
    this(random, Map.of());
  }

  /**
   * Creates a generator.
   *
   * @param overrides fixed values by field name, at any depth; empty means null
   */
  public RandomStructs(RandomGenerator random, Map<String, Optional<Object>> overrides) {
    this.random = random;
    this.overrides = overrides;
  }

  public Struct struct(Schema schema) {
    var struct = new Struct(schema);
    for (var field : schema.fields()) {
      struct.set(field, value(field));
    }
    return struct;
  }

  /** Encodes a length-prefixed response, optionally with unknown tagged fields in the header. */
  public static ByteBuf response(ApiKeys key, short version, boolean headerTags, Struct body) {
    var header = new ResponseHeaderData().setCorrelationId(ReferenceCodec.CORRELATION_ID);
    if (headerTags && key.responseHeaderVersion(version) >= 1) {
      header.unknownTaggedFields().add(new RawTaggedField(3, new byte[] {1, 2, 3}));
    }
    var encodedHeader =
        MessageUtil.toByteBufferAccessor(header, key.responseHeaderVersion(version));
    return encodeFrame(encodedHeader.buffer(), body);
  }

  /** Encodes a length-prefixed request. */
  public static ByteBuf request(ApiKeys key, short version, RequestHeaderData header, Struct body) {
    header
        .setRequestApiKey(key.id)
        .setRequestApiVersion(version)
        .setCorrelationId(ReferenceCodec.CORRELATION_ID);
    var encodedHeader = MessageUtil.toByteBufferAccessor(header, key.requestHeaderVersion(version));
    return encodeFrame(encodedHeader.buffer(), body);
  }

  private static ByteBuf encodeFrame(ByteBuffer encodedHeader, Struct body) {
    var bytes = ByteBuffer.allocate(body.sizeOf());
    body.writeTo(bytes);
    return Unpooled.buffer()
        .writeInt(encodedHeader.remaining() + bytes.position())
        .writeBytes(encodedHeader)
        .writeBytes(bytes.flip());
  }

  private @Nullable Object value(BoundField field) {
    var override = overrides.get(field.def.name);
    return override == null ? value(field.def.type) : override.orElse(null);
  }

  private @Nullable Object value(Type type) {
    return switch (type) {
      case NullableSchema optional -> random.nextBoolean() ? null : struct(optional);
      case Schema schema -> struct(schema);
      case TaggedFields tags -> tags(tags);
      case Type t when t.isArray() -> array(t);
      case Type t when t.isNullable() && random.nextInt(3) == 0 -> null;
      default -> primitive(type);
    };
  }

  private @Nullable Object array(Type type) {
    if (type.isNullable() && random.nextInt(4) == 0) {
      return null;
    }
    var values = new @Nullable Object[random.nextInt(random.nextInt(20) == 0 ? 130 : 3)];
    for (var i = 0; i < values.length; i++) {
      values[i] = value(type.arrayElementType().orElseThrow());
    }
    return values;
  }

  private Object tags(TaggedFields taggedFields) {
    var values = new TreeMap<Integer, @Nullable Object>();
    taggedFields
        .fields()
        .forEach(
            (tag, field) -> {
              if (random.nextBoolean()) {
                values.put(tag, value(field.type));
              }
            });
    if (random.nextInt(4) == 0) {
      values.put(9_000, new RawTaggedField(9_000, new byte[random.nextInt(200)]));
    }
    return values;
  }

  private Object primitive(Type type) {
    var name = type.toString().replace("COMPACT_", "").replace("NULLABLE_", "");
    return switch (name) {
      case "BOOLEAN" -> random.nextBoolean();
      case "INT8" -> (byte) random.nextInt();
      case "INT16" -> (short) random.nextInt();
      case "UINT16" -> random.nextInt(65_536);
      case "INT32" -> random.nextInt();
      case "UINT32" -> random.nextLong(1L << 32);
      case "INT64" -> random.nextLong();
      case "FLOAT64" -> random.nextDouble();
      case "UUID" -> new Uuid(random.nextLong(), random.nextLong());
      case "STRING" -> text();
      case "BYTES" -> ByteBuffer.wrap(bytes());
      case "RECORDS" -> MemoryRecords.readableRecords(ByteBuffer.wrap(bytes()));
      default -> throw new IllegalArgumentException(type.toString());
    };
  }

  /** Returns a unique string, because topic and group names are used as keys. */
  private String text() {
    return "é".repeat(random.nextInt(random.nextInt(8) == 0 ? 150 : 4)) + stringCounter++;
  }

  private byte[] bytes() {
    var bytes = new byte[random.nextInt(random.nextInt(8) == 0 ? 300 : 4)];
    random.nextBytes(bytes);
    return bytes;
  }
}
