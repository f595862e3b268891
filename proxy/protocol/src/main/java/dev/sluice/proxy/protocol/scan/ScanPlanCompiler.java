// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.scan;

import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.scan.ElementLayout.LengthPrefix;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.function.Function;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.types.ArrayOf;
import org.apache.kafka.common.protocol.types.CompactArrayOf;
import org.apache.kafka.common.protocol.types.Field;
import org.apache.kafka.common.protocol.types.NullableSchema;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;

/** Compiles a Kafka response schema into a {@link ScanPlan}. */
public final class ScanPlanCompiler {

  private final List<ElementLayout> layouts = new ArrayList<>();
  private final boolean reportsErrors;
  private int[] code = new int[64];
  private int size;
  private int depth;

  /** Emits the instructions for the response header, which follows the length prefix. */
  private ScanPlanCompiler(ApiKeys key, short version) {
    reportsErrors = key == ApiKeys.PRODUCE || key == ApiKeys.FETCH;
    emit(ScanPlan.SKIP, Integer.BYTES);
    if (ApiRegistry.responseHeaderVersion(key.id, version) >= 1) {
      emitTaggedFields();
    }
  }

  /**
   * Compiles a plan that starts at the response header, after the length prefix.
   *
   * @param field the schema name of a top-level field
   */
  public static ScanPlan compile(ApiKeys key, short version, String field) {
    var compiler = new ScanPlanCompiler(key, version);
    return compiler.compileUpTo(field, key.messageType.responseSchemas()[version]);
  }

  /** Compiles a plan that passes all error codes of a Produce or Fetch response. */
  static ScanPlan compileForErrorCodes(ApiKeys key, short version) {
    Schema response;
    if (ApiRegistry.isDecodable(key.id, version)) {
      response = key.messageType.responseSchemas()[version];
    } else if (key == ApiKeys.PRODUCE) {
      response = RemovedResponseSchemas.produce(version);
    } else {
      response = RemovedResponseSchemas.fetch(version);
    }
    var compiler = new ScanPlanCompiler(key, version);
    compiler.emitStruct(response);
    return compiler.finish(false);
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
      emitField(field.def);
    }
    throw new IllegalStateException("No field " + targetField + " in schema " + response);
  }

  private ScanPlan finish(boolean tagged) {
    emit(ScanPlan.TARGET, 0);
    return new ScanPlan(Arrays.copyOf(code, size), layouts, tagged);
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
      emitField(field.def);
    }
  }

  private void emitField(Field field) {
    if (isReportedErrorCode(field)) {
      emit(ScanPlan.ERROR_CODE, 0);
    } else {
      emitType(field.type);
    }
  }

  private boolean isReportedErrorCode(Field field) {
    return reportsErrors && field.name.equals("error_code");
  }

  private void emitElement(Type type) {
    if (type instanceof Schema struct && !(type instanceof NullableSchema)) {
      maybeEmitFastPath(struct);
    }
    emitType(type);
  }

  /** Applies to the structs whose fields fit an {@link ElementLayout}. */
  private void maybeEmitFastPath(Schema struct) {
    var fields = new ArrayDeque<Field>();
    for (var field : struct.fields()) {
      fields.add(field.def);
    }
    int headBytes = 0;
    int errorCodeOffset = ElementLayout.NO_ERROR_CODE;
    while (!fields.isEmpty() && fixedBytes(fields.element().type) > 0) {
      if (isReportedErrorCode(fields.element())) {
        errorCodeOffset = headBytes;
      }
      headBytes += fixedBytes(fields.remove().type);
    }
    var array = takePrefix(fields, ScanPlanCompiler::arrayPrefix);
    int middleBytes = 0;
    while (!fields.isEmpty()
        && fixedBytes(fields.element().type) > 0
        && !isReportedErrorCode(fields.element())) {
      middleBytes += fixedBytes(fields.remove().type);
    }
    var bytes = takePrefix(fields, ScanPlanCompiler::bytesPrefix);
    boolean tagged = !fields.isEmpty() && fields.element().type instanceof TaggedFields;
    if (fields.size() == (tagged ? 1 : 0)) {
      emit(ScanPlan.SKIP_SIMPLE_ELEMENTS, layouts.size());
      layouts.add(new ElementLayout(headBytes, errorCodeOffset, array, middleBytes, bytes, tagged));
    }
  }

  /** Removes the first field if it has a length prefix of the wanted kind. */
  private static LengthPrefix takePrefix(Queue<Field> fields, Function<Type, LengthPrefix> kind) {
    var prefix = fields.isEmpty() ? LengthPrefix.NONE : kind.apply(fields.element().type);
    if (prefix != LengthPrefix.NONE) {
      fields.remove();
    }
    return prefix;
  }

  private static LengthPrefix arrayPrefix(Type type) {
    return switch (type) {
      case CompactArrayOf _ -> LengthPrefix.COMPACT;
      case ArrayOf _ -> LengthPrefix.INT32;
      default -> LengthPrefix.NONE;
    };
  }

  private static LengthPrefix bytesPrefix(Type type) {
    return switch (type.toString().replace("NULLABLE_", "")) {
      case "STRING" -> LengthPrefix.INT16;
      case "BYTES", "RECORDS" -> LengthPrefix.INT32;
      case "COMPACT_STRING", "COMPACT_BYTES", "COMPACT_RECORDS" -> LengthPrefix.COMPACT;
      default -> LengthPrefix.NONE;
    };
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
    switch (bytesPrefix(type)) {
      case INT16 -> emit(ScanPlan.BYTES_16, 0);
      case INT32 -> emit(ScanPlan.BYTES_32, 0);
      case COMPACT -> emit(ScanPlan.COMPACT_BYTES, 0);
      case NONE -> throw new IllegalStateException("Unsupported field type " + type);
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
