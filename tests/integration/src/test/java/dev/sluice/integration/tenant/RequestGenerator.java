// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.tenant;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.integration.tenant.MessageSpec.Field;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/** Builds a request from its specification, so that no field of any version is left out. */
final class RequestGenerator {
  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

  /** Changes parts of a request that would otherwise be valid. The defaults change nothing. */
  interface Mutator {
    Mutator NONE = new Mutator() {};

    /** Returns the values for a struct and everything in it. */
    default FieldValues mutateStruct(List<Field> fields, FieldValues values) {
      return values;
    }

    /** Returns the length of an array, or -1 for null. */
    default int mutateLength(Field field, int length) {
      return length;
    }

    /** Returns the value of a primitive field or element; null selects its default. */
    default @Nullable Object mutateValue(Field field, @Nullable Object value) {
      return value;
    }
  }

  private final Mutator mutator;

  private RequestGenerator(Mutator mutator) {
    this.mutator = mutator;
  }

  static JsonNode generate(ApiKeys api, short version, FieldValues values, Mutator mutator) {
    return new RequestGenerator(mutator).struct(MessageSpec.requestFields(api, version), values);
  }

  private ObjectNode struct(List<Field> fields, FieldValues inherited) {
    var values = mutator.mutateStruct(fields, inherited);
    var struct = JSON.objectNode();
    for (var field : fields) {
      var value = values.find(field);
      if (value == null && field.defaultValue().equals("null")) {
        value = FieldValues.NULL;
      }
      struct.set(
          Character.toLowerCase(field.name().charAt(0)) + field.name().substring(1),
          field.array() ? array(field, value, values) : element(field, value, values));
    }
    return struct;
  }

  private JsonNode array(Field field, @Nullable Object value, FieldValues values) {
    boolean isNull = FieldValues.NULL.equals(value);
    List<?> elements =
        value instanceof List<?> list ? list : Collections.singletonList(isNull ? null : value);
    int length = mutator.mutateLength(field, isNull && field.nullable() ? -1 : elements.size());
    if (length < 0) {
      return JSON.nullNode();
    }
    var array = JSON.arrayNode();
    for (int i = 0; i < length; i++) {
      array.add(
          element(field, elements.isEmpty() ? null : elements.get(i % elements.size()), values));
    }
    return array;
  }

  private JsonNode element(Field field, @Nullable Object given, FieldValues values) {
    var value = field.isStruct() ? given : mutator.mutateValue(field, given);
    if (FieldValues.NULL.equals(value) && field.nullable() && !field.array()) {
      return JSON.nullNode();
    }
    if (field.isStruct()) {
      return struct(
          field.fields(), value instanceof FieldValues own ? values.withAll(own) : values);
    }
    var fallback = field.defaultValue().equals("null") ? "" : field.defaultValue();
    return switch (field.type()) {
      case "string" -> JSON.textNode(value instanceof String text ? text : fallback);
      case "uuid" -> JSON.textNode((value instanceof Uuid id ? id : Uuid.ZERO_UUID).toString());
      case "bool" -> JSON.booleanNode(value instanceof Boolean b ? b : fallback.equals("true"));
      case "bytes", "records" ->
          JSON.binaryNode(
              switch (value) {
                case byte[] bytes -> bytes;
                case String text -> text.getBytes(StandardCharsets.UTF_8);
                case null, default -> new byte[0];
              });
      case "float64" -> JSON.numberNode(value instanceof Number n ? n.doubleValue() : 0);
      default -> {
        long number =
            value instanceof Number n
                ? n.longValue()
                : fallback.isEmpty() ? 0 : Long.decode(fallback);
        yield switch (field.type()) {
          case "int64" -> JSON.numberNode(number);
          case "uint16" -> JSON.numberNode((int) number & 0xffff);
          default -> JSON.numberNode((int) number);
        };
      }
    };
  }
}
