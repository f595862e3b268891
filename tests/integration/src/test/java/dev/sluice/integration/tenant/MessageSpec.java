// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.tenant;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/** Reads Kafka's JSON specifications of requests, and converts messages to and from JSON. */
final class MessageSpec {
  private static final Map<String, List<Field>> REQUESTS = new ConcurrentHashMap<>();

  /**
   * A field in one version of a request.
   *
   * @param type the type of the field, or of its elements if it is an array
   * @param keys the keys that select this field in {@link FieldValues}
   * @param fields the members of a struct; empty for other types
   */
  record Field(
      String name,
      String type,
      boolean array,
      boolean nullable,
      String defaultValue,
      List<String> keys,
      List<Field> fields) {

    boolean isStruct() {
      return Character.isUpperCase(type.charAt(0));
    }
  }

  private MessageSpec() {}

  static List<Field> requestFields(ApiKeys api, short version) {
    return REQUESTS.computeIfAbsent(
        api.name + "/" + version,
        _ -> {
          var root = load(api.messageType.name + "Request");
          return fields(root, root, "", version);
        });
  }

  private static JsonNode load(String name) {
    try (var in = ApiKeys.class.getResourceAsStream("/common/message/" + name + ".json")) {
      var text = new String(requireNonNull(in, name).readAllBytes(), StandardCharsets.UTF_8);
      return new ObjectMapper().readTree(text.replaceAll("(?m)^\\s*//.*$", ""));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<Field> fields(JsonNode root, JsonNode struct, String parent, short version) {
    var fields = new ArrayList<Field>();
    for (var field : struct.path("fields")) {
      if (includes(field.path("versions"), version)) {
        var name = field.path("name").asText();
        var declaredType = field.path("type").asText();
        var type = declaredType.replace("[]", "");
        var definition = field;
        for (var common : root.path("commonStructs")) {
          if (common.path("name").asText().equals(type)) {
            definition = common;
          }
        }
        fields.add(
            new Field(
                name,
                type,
                declaredType.startsWith("[]"),
                includes(field.path("nullableVersions"), version),
                field.path("default").asText(),
                List.of(parent + "." + name, name, field.path("entityType").asText()),
                fields(root, definition, name, version)));
      }
    }
    return fields;
  }

  private static boolean includes(JsonNode range, short version) {
    var text = range.asText();
    if (text.isEmpty() || text.equals("none")) {
      return false;
    }
    var bounds = text.replace("+", "-" + Short.MAX_VALUE).split("-", 2);
    return version >= Short.parseShort(bounds[0])
        && version <= Short.parseShort(bounds[bounds.length - 1]);
  }

  static ApiMessage toRequest(ApiKeys api, JsonNode json, short version) {
    return (ApiMessage)
        convert(api.messageType.newRequest().getClass(), "read", JsonNode.class, json, version);
  }

  static JsonNode toJson(ApiMessage message, short version) {
    return (JsonNode) convert(message.getClass(), "write", message.getClass(), message, version);
  }

  private static Object convert(
      Class<?> messageType, String method, Class<?> inputType, Object input, short version) {
    try {
      return Class.forName(messageType.getName() + "JsonConverter")
          .getMethod(method, inputType, short.class)
          .invoke(null, input, version);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("Cannot convert version " + version + " of " + input, e);
    }
  }
}
