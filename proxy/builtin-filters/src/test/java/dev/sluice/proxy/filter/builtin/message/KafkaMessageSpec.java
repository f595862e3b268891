// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.message;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/** Loads Kafka's JSON specification of a message and generates messages from it. */
public final class KafkaMessageSpec {

  private static final Set<String> NAME_ENTITY_TYPES =
      Set.of("topicName", "groupId", "transactionalId");

  private static final JsonMapper JSON =
      JsonMapper.builder().enable(JsonParser.Feature.ALLOW_COMMENTS).build();

  private final String name;
  private final JsonNode root;

  private final Function<String, Uuid> uuids;

  private KafkaMessageSpec(KafkaMessageSpec source, Function<String, Uuid> uuids) {
    this.name = source.name;
    this.root = source.root;
    this.uuids = uuids;
  }

  private KafkaMessageSpec(String name) {
    this.uuids = _ -> Uuid.ZERO_UUID;
    this.name = name;
    try (var in = ApiKeys.class.getResourceAsStream("/common/message/" + name + ".json")) {
      this.root = JSON.readTree(Objects.requireNonNull(in, name));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public static KafkaMessageSpec request(ApiKeys key) {
    return new KafkaMessageSpec(key.messageType.name + "Request");
  }

  public static KafkaMessageSpec response(ApiKeys key) {
    return new KafkaMessageSpec(key.messageType.name + "Response");
  }

  /** Returns a copy that fills each UUID field according to its path. */
  public KafkaMessageSpec withUuids(Function<String, Uuid> byPath) {
    return new KafkaMessageSpec(this, byPath);
  }

  public String name() {
    return name;
  }

  /** A string field in one version of the message. */
  public record Field(String path, short version, boolean isName) {}

  public List<Field> stringFields(short version) {
    var fields = new ArrayList<Field>();
    populate(
        version,
        field -> {
          fields.add(field);
          return "";
        });
    return fields;
  }

  /** Returns a message with a value in every field and one element in every array. */
  public JsonNode populate(short version, Function<Field, String> stringValues) {
    return object(root.path("fields"), "", version, stringValues);
  }

  private ObjectNode object(
      JsonNode fields, String path, short version, Function<Field, String> stringValues) {
    var object = JsonNodeFactory.instance.objectNode();
    for (var field : fields) {
      if (includesVersion(field.path("versions").asText(), version)) {
        var key = field.path("name").asText();
        var camel = Character.toLowerCase(key.charAt(0)) + key.substring(1);
        object.set(camel, value(field, path + key, version, stringValues));
      }
    }
    return object;
  }

  private JsonNode value(
      JsonNode field, String path, short version, Function<Field, String> stringValues) {
    var type = field.path("type").asText();
    if (type.startsWith("[]")) {
      var element = ((ObjectNode) field.deepCopy()).put("type", type.substring(2));
      return JsonNodeFactory.instance.arrayNode().add(value(element, path, version, stringValues));
    }
    var json = JsonNodeFactory.instance;
    return switch (type) {
      case "string" ->
          json.textNode(
              stringValues.apply(
                  new Field(
                      path,
                      version,
                      NAME_ENTITY_TYPES.contains(field.path("entityType").asText()))));
      case "bool" -> json.booleanNode(true);
      case "int8", "int16", "uint16", "int32", "uint32", "int64" ->
          json.numberNode(number(field.path("name").asText()));
      case "float64" -> json.numberNode(2.0);
      case "uuid" -> json.textNode(uuids.apply(path).toString());
      case "bytes", "records" -> json.textNode("");
      default -> object(fieldsOf(field, type), path + ".", version, stringValues);
    };
  }

  /** Returns a value that a tenant may send. The resource type 2 is a topic. */
  private static int number(String field) {
    return switch (field) {
      case "ReplicaId" -> -1;
      case "SessionId", "SessionEpoch" -> 0;
      case "KeyType", "EndpointType" -> 1;
      default -> field.contains("PatternType") ? 3 : 2;
    };
  }

  private JsonNode fieldsOf(JsonNode field, String type) {
    if (field.has("fields")) {
      return field.path("fields");
    }
    for (var struct : root.path("commonStructs")) {
      if (struct.path("name").asText().equals(type)) {
        return struct.path("fields");
      }
    }
    throw new IllegalStateException("No fields for " + type + " in " + name);
  }

  private static boolean includesVersion(String versions, short version) {
    if (versions.equals("none")) {
      return false;
    }
    if (versions.endsWith("+")) {
      return version >= Integer.parseInt(versions.substring(0, versions.length() - 1));
    }
    var bounds = versions.split("-", 2);
    return version >= Integer.parseInt(bounds[0])
        && version <= Integer.parseInt(bounds[bounds.length - 1]);
  }

  public ApiMessage fromJson(JsonNode json, short version) {
    try {
      return (ApiMessage)
          converter().getMethod("read", JsonNode.class, short.class).invoke(null, json, version);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(name + " version " + version + ": " + json, e);
    }
  }

  public JsonNode toJson(ApiMessage message, short version) {
    for (var method : converter().getMethods()) {
      if (method.getName().equals("write") && method.getParameterCount() == 2) {
        try {
          return (JsonNode) method.invoke(null, message, version);
        } catch (ReflectiveOperationException e) {
          throw new IllegalStateException(name + " version " + version + ": " + message, e);
        }
      }
    }
    throw new IllegalStateException("No converter for " + name);
  }

  private Class<?> converter() {
    try {
      return Class.forName("org.apache.kafka.common.message." + name + "DataJsonConverter");
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(e);
    }
  }
}
