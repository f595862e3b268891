package dev.sluice.protocol;

import java.util.Arrays;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.types.ArrayOf;
import org.apache.kafka.common.protocol.types.CompactArrayOf;
import org.apache.kafka.common.protocol.types.NullableSchema;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;

/** Compiles a Kafka response schema into a {@link ScanPlan}. */
final class ScanPlanCompiler {

  /** An empty tagged field section is encoded as 0. */
  private static final int ANY_BIT = 0xff;

  /** A compact length is 0 for null and 1 for empty. */
  private static final int ANY_BIT_BUT_LAST = 0xfe;

  private int[] code = new int[64];
  private int size;
  private int depth;

  private ScanPlanCompiler() {}

  /**
   * Compiles a plan that starts at the response header, after the length prefix.
   *
   * @param field the schema name of a top-level field
   */
  static ScanPlan compile(ApiKeys key, short version, String field) {
    var compiler = new ScanPlanCompiler();
    compiler.emit(ScanPlan.SKIP, Integer.BYTES);
    if (ApiRegistry.responseHeaderVersion(key.id, version) >= 1) {
      compiler.tags();
    }
    return compiler.to(field, key.messageType.responseSchemas()[version]);
  }

  private ScanPlan to(String wanted, Schema response) {
    for (var field : response.fields()) {
      if (field.def.name.equals(wanted)) {
        return finish(false);
      }
      if (field.def.type instanceof TaggedFields last
          && last.fields().values().stream().anyMatch(tag -> tag.name.equals(wanted))) {
        return finish(true);
      }
      walk(field.def.type);
    }
    throw new IllegalStateException("expected a field " + wanted + ", found " + response);
  }

  private ScanPlan finish(boolean tagged) {
    emit(ScanPlan.HERE, 0);
    return new ScanPlan(Arrays.copyOf(code, size), tagged);
  }

  private void walk(Type type) {
    switch (type) {
      case NullableSchema optional -> {
        var start = emit(ScanPlan.OPTIONAL, 0);
        struct(optional);
        code[start + 1] = size;
      }
      case Schema struct -> struct(struct);
      case CompactArrayOf array ->
          repeat(ScanPlan.ARRAY, () -> element(array.arrayElementType().orElseThrow()));
      case ArrayOf array ->
          repeat(ScanPlan.ARRAY_32, () -> element(array.arrayElementType().orElseThrow()));
      case TaggedFields _ -> tags();
      default -> plain(type);
    }
  }

  private void struct(Schema struct) {
    for (var field : struct.fields()) {
      walk(field.def.type);
    }
  }

  private void element(Type type) {
    if (type instanceof Schema struct && !(type instanceof NullableSchema)) {
      plainElement(struct);
    }
    walk(type);
  }

  /** Applies to structs of fixed-size fields followed by fields that take one byte when empty. */
  private void plainElement(Schema struct) {
    var numbers = 0;
    var empty = 0;
    var emptied = 0;
    for (var field : struct.fields()) {
      var type = field.def.type;
      if (emptied == 0 && fixedBytes(type) > 0) {
        numbers += fixedBytes(type);
      } else if (type instanceof TaggedFields) {
        empty = (empty << Byte.SIZE) | ANY_BIT;
        emptied++;
      } else if (type.toString().startsWith("COMPACT_")) {
        empty = (empty << Byte.SIZE) | ANY_BIT_BUT_LAST;
        emptied++;
      } else {
        return;
      }
    }
    if (numbers >= Integer.BYTES && emptied > 0 && emptied <= Integer.BYTES) {
      emit(ScanPlan.PLAIN, numbers + emptied);
      emit(ScanPlan.EMPTY, empty);
    }
  }

  private void tags() {
    repeat(
        ScanPlan.TAGS,
        () -> {
          emit(ScanPlan.TAG, 0);
          emit(ScanPlan.SIZE, 0);
        });
  }

  private void repeat(int operation, Runnable body) {
    if (++depth > ScanPlan.MAX_DEPTH) {
      throw new IllegalStateException(
          "expected at most " + ScanPlan.MAX_DEPTH + " arrays within arrays");
    }
    var start = emit(operation, 0);
    body.run();
    emit(ScanPlan.NEXT, start + 2);
    code[start + 1] = size;
    depth--;
  }

  private void plain(Type type) {
    var bytes = fixedBytes(type);
    if (bytes > 0) {
      emit(ScanPlan.SKIP, bytes);
      return;
    }
    switch (type.toString()) {
      case "STRING", "NULLABLE_STRING" -> emit(ScanPlan.BYTES_16, 0);
      case "BYTES", "NULLABLE_BYTES" -> emit(ScanPlan.BYTES_32, 0);
      case "COMPACT_STRING", "COMPACT_NULLABLE_STRING" -> emit(ScanPlan.BYTES, 0);
      case "COMPACT_BYTES", "COMPACT_NULLABLE_BYTES" -> emit(ScanPlan.BYTES, 0);
      case "COMPACT_RECORDS", "COMPACT_NULLABLE_RECORDS" -> emit(ScanPlan.BYTES, 0);
      default -> throw new IllegalStateException("expected a type known here, found " + type);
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

  private int emit(int operation, int argument) {
    if (size == code.length) {
      code = Arrays.copyOf(code, 2 * size);
    }
    code[size] = operation;
    code[size + 1] = argument;
    size += 2;
    return size - 2;
  }
}
