// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.scan;

import dev.sluice.proxy.protocol.ApiRegistry;
import java.util.Arrays;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.types.ArrayOf;
import org.apache.kafka.common.protocol.types.CompactArrayOf;
import org.apache.kafka.common.protocol.types.NullableSchema;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;

/** Compiles a Kafka response schema into a {@link ScanPlan}. */
public final class ScanPlanCompiler {

  /** An empty tagged field section is encoded as 0. */
  private static final int TAG_COUNT_MASK = 0xff;

  /** A compact length is 0 for null and 1 for empty. */
  private static final int COMPACT_LENGTH_MASK = 0xfe;

  private int[] code = new int[64];
  private int size;
  private int depth;

  private ScanPlanCompiler() {}

  /**
   * Compiles a plan that starts at the response header, after the length prefix.
   *
   * @param field the schema name of a top-level field
   */
  public static ScanPlan compile(ApiKeys key, short version, String field) {
    var compiler = new ScanPlanCompiler();
    compiler.emit(ScanPlan.SKIP, Integer.BYTES);
    if (ApiRegistry.responseHeaderVersion(key.id, version) >= 1) {
      compiler.emitTaggedFields();
    }
    return compiler.compileUpTo(field, key.messageType.responseSchemas()[version]);
  }

  private ScanPlan compileUpTo(String targetField, Schema response) {
    for (var field : response.fields()) {
      if (field.def.name.equals(targetField)) {
        return finish(false);
      }
      if (field.def.type instanceof TaggedFields taggedFields
          && taggedFields.fields().values().stream()
              .anyMatch(tag -> tag.name.equals(targetField))) {
        return finish(true);
      }
      emitType(field.def.type);
    }
    throw new IllegalStateException("No field " + targetField + " in schema " + response);
  }

  private ScanPlan finish(boolean tagged) {
    emit(ScanPlan.TARGET, 0);
    return new ScanPlan(Arrays.copyOf(code, size), tagged);
  }

  private void emitType(Type type) {
    switch (type) {
      case NullableSchema optional -> {
        var start = emit(ScanPlan.NULLABLE_STRUCT, 0);
        emitStruct(optional);
        code[start + 1] = size;
      }
      case Schema struct -> emitStruct(struct);
      case CompactArrayOf array ->
          emitLoop(
              ScanPlan.COMPACT_ARRAY, () -> emitElement(array.arrayElementType().orElseThrow()));
      case ArrayOf array ->
          emitLoop(ScanPlan.ARRAY_32, () -> emitElement(array.arrayElementType().orElseThrow()));
      case TaggedFields _ -> emitTaggedFields();
      default -> emitPrimitive(type);
    }
  }

  private void emitStruct(Schema struct) {
    for (var field : struct.fields()) {
      emitType(field.def.type);
    }
  }

  private void emitElement(Type type) {
    if (type instanceof Schema struct && !(type instanceof NullableSchema)) {
      maybeEmitFastPath(struct);
    }
    emitType(type);
  }

  /** Applies to structs of fixed-size fields followed by fields that take one byte when empty. */
  private void maybeEmitFastPath(Schema struct) {
    var fixedSize = 0;
    var zeroMask = 0;
    var variableFields = 0;
    for (var field : struct.fields()) {
      var type = field.def.type;
      if (variableFields == 0 && fixedBytes(type) > 0) {
        fixedSize += fixedBytes(type);
      } else if (type instanceof TaggedFields) {
        zeroMask = (zeroMask << Byte.SIZE) | TAG_COUNT_MASK;
        variableFields++;
      } else if (type.toString().startsWith("COMPACT_")) {
        zeroMask = (zeroMask << Byte.SIZE) | COMPACT_LENGTH_MASK;
        variableFields++;
      } else {
        return;
      }
    }
    if (fixedSize >= Integer.BYTES && variableFields > 0 && variableFields <= Integer.BYTES) {
      emit(ScanPlan.SKIP_SIMPLE_ELEMENTS, fixedSize + variableFields);
      emit(ScanPlan.ZERO_MASK, zeroMask);
    }
  }

  private void emitTaggedFields() {
    emitLoop(
        ScanPlan.TAGGED_FIELDS,
        () -> {
          emit(ScanPlan.TAG, 0);
          emit(ScanPlan.TAG_DATA, 0);
        });
  }

  private void emitLoop(int opcode, Runnable body) {
    if (++depth > ScanPlan.MAX_DEPTH) {
      throw new IllegalStateException(
          "Arrays are nested more than " + ScanPlan.MAX_DEPTH + " levels deep");
    }
    var start = emit(opcode, 0);
    body.run();
    emit(ScanPlan.END_LOOP, start + 2);
    code[start + 1] = size;
    depth--;
  }

  private void emitPrimitive(Type type) {
    var bytes = fixedBytes(type);
    if (bytes > 0) {
      emit(ScanPlan.SKIP, bytes);
      return;
    }
    switch (type.toString()) {
      case "STRING", "NULLABLE_STRING" -> emit(ScanPlan.BYTES_16, 0);
      case "BYTES", "NULLABLE_BYTES" -> emit(ScanPlan.BYTES_32, 0);
      case "COMPACT_STRING", "COMPACT_NULLABLE_STRING" -> emit(ScanPlan.COMPACT_BYTES, 0);
      case "COMPACT_BYTES", "COMPACT_NULLABLE_BYTES" -> emit(ScanPlan.COMPACT_BYTES, 0);
      case "COMPACT_RECORDS", "COMPACT_NULLABLE_RECORDS" -> emit(ScanPlan.COMPACT_BYTES, 0);
      default -> throw new IllegalStateException("Unsupported field type " + type);
    }
  }

  /** Returns the size of a fixed-size type, or 0 for a variable-size type. */
  private static int fixedBytes(Type type) {
    return switch (type.toString()) {
      case "BOOLEAN", "INT8" -> Byte.BYTES;
      case "INT16", "UINT16" -> Short.BYTES;
      case "INT32", "UINT32" -> Integer.BYTES;
      case "INT64", "FLOAT64" -> Long.BYTES;
      case "UUID" -> 2 * Long.BYTES;
      default -> 0;
    };
  }

  private int emit(int opcode, int argument) {
    if (size == code.length) {
      code = Arrays.copyOf(code, 2 * size);
    }
    code[size] = opcode;
    code[size + 1] = argument;
    size += 2;
    return size - 2;
  }
}
