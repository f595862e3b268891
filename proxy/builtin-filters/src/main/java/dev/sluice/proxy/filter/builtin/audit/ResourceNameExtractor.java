// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.audit;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicConfigs;
import org.apache.kafka.common.message.DeleteAclsRequestData.DeleteAclsFilter;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsMatchingAcl;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * Lists the resources that a message of any API names. It reads only the fields in an allow list,
 * so configuration values, credentials and records are never included.
 *
 * <p>A resource is followed by its parts in parentheses, as in {@code TOPIC orders (retention.ms)}.
 * Repeating it for each part would make the text much larger than the message.
 */
final class ResourceNameExtractor {

  private static final Set<String> NAME_FIELDS =
      words(
          """
          name topic topicName topicNames topicId groupId groupIds groups groupsNames
          transactionalId transactionalIds coordinatorKeys producerId partitionIndex partitionId
          partitionIndexes partitions resourceType resourceName resourcePatternType patternType
          principal host operation permissionType resourceTypeFilter resourceNameFilter
          patternTypeFilter principalFilter hostFilter user entityType entityName key feature
          brokerId controllerId voterId path tokenId principalName ownerPrincipalName
          """);

  /** In these fields, null selects everything or the default. */
  private static final Set<String> WILDCARD_FIELDS =
      words("resourceNameFilter principalFilter hostFilter entityName topicPartitions");

  private static final Set<ApiKeys> ACL_APIS =
      Set.of(ApiKeys.CREATE_ACLS, ApiKeys.DELETE_ACLS, ApiKeys.DESCRIBE_ACLS);

  /** Other names are quoted, so that one name cannot look like several, or like a result. */
  private static final Pattern PLAIN_NAME = Pattern.compile("[\\w.:@/*+-]+");

  /** The accessors of a generated message class by field name, in the order of its fields. */
  private static final ClassValue<Map<String, Method>> ACCESSORS =
      new ClassValue<>() {
        @Override
        protected Map<String, Method> computeValue(Class<?> type) {
          var accessors = new LinkedHashMap<String, Method>();
          for (var field : type.getDeclaredFields()) {
            if (!Modifier.isStatic(field.getModifiers())) {
              Arrays.stream(type.getMethods())
                  .filter(method -> method.getName().equals(field.getName()))
                  .filter(method -> method.getParameterCount() == 0)
                  .forEach(method -> accessors.put(field.getName(), method));
            }
          }
          return accessors;
        }
      };

  private final boolean aclApi;

  private ResourceNameExtractor(ApiMessage message) {
    this.aclApi = ACL_APIS.contains(ApiKeys.forId(message.apiKey()));
  }

  /** Returns one item for each resource. In a response, its error code follows an equals sign. */
  static List<String> extract(ApiMessage message) {
    var extractor = new ResourceNameExtractor(message);
    var items = new ArrayList<String>();
    var label = extractor.read(message, items);
    if (!label.isEmpty()) {
      items.addFirst(label);
    }
    return items;
  }

  static boolean isValidateOnly(ApiMessage request) {
    var accessor = ACCESSORS.get(request.getClass()).get("validateOnly");
    return accessor != null && Boolean.TRUE.equals(get(accessor, request));
  }

  /** Returns the names and error code of a structure, and adds the items of its arrays. */
  private String read(Object struct, List<String> parts) {
    var names = new ArrayList<String>();
    var error = "";
    for (var accessor : ACCESSORS.get(struct.getClass()).entrySet()) {
      var field = accessor.getKey();
      var value = get(accessor.getValue(), struct);
      if (value == null && WILDCARD_FIELDS.contains(field)) {
        names.add("<any>");
      } else if (value instanceof Collection<?> elements) {
        readArray(field, elements, parts);
      } else if (value instanceof Short code && field.equals("errorCode")) {
        error = Errors.forCode(code).name();
      } else if (value != null
          && NAME_FIELDS.contains(field)
          && (isAcl(struct) || !isUnset(value))) {
        names.add(format(field, value));
      }
    }
    if (struct instanceof DeleteAclsFilterResult result
        && result.errorCode() == Errors.NONE.code()
        && result.matchingAcls().isEmpty()) {
      parts.add("no matching ACLs");
    }
    var label = isAcl(struct) ? formatAcl(names) : String.join(" ", names);
    return label.isEmpty() || error.isEmpty() ? label + error : label + "=" + error;
  }

  /** Takes the fields of an ACL or ACL filter in the order of the protocol. */
  private static String formatAcl(List<String> fields) {
    return "%1$s:%3$s:%2$s {principal=%4$s, host=%5$s, operation=%6$s, permission=%7$s}"
        .formatted(fields.toArray());
  }

  private static boolean isAcl(Object struct) {
    return struct instanceof AclCreation
        || struct instanceof DeleteAclsFilter
        || struct instanceof DeleteAclsMatchingAcl;
  }

  private void readArray(String field, Collection<?> elements, List<String> items) {
    for (var element : elements) {
      if (element instanceof CreatableTopicConfigs) {
        continue; // The broker lists every configuration of a new topic, not only those requested.
      }
      if (element instanceof Message) {
        var parts = new ArrayList<String>();
        var label = read(element, parts);
        var item = parts.isEmpty() ? label : label + " (" + String.join(", ", parts) + ")";
        if (!item.isEmpty()) {
          items.add(item.strip());
        }
      } else if (NAME_FIELDS.contains(field)) {
        items.add(format(field, element));
      }
    }
  }

  /** Returns whether a field has the value that it gets in versions that lack it. */
  private static boolean isUnset(Object value) {
    return value.equals(Uuid.ZERO_UUID) || value.equals("");
  }

  private String format(String field, Object value) {
    if (value instanceof Byte code) {
      return switch (field) {
        case "resourceType", "resourceTypeFilter" ->
            aclApi ? ResourceType.fromCode(code).name() : ConfigResource.Type.forId(code).name();
        case "operation" -> AclOperation.fromCode(code).name();
        case "permissionType" -> AclPermissionType.fromCode(code).name();
        default -> PatternType.fromCode(code).name();
      };
    }
    if (value instanceof Uuid id) {
      return "{id=" + id + "}";
    }
    var name = value.toString();
    return PLAIN_NAME.matcher(name).matches()
        ? name
        : "'" + name.replace("\\", "\\\\").replace("'", "\\'") + "'";
  }

  private static @Nullable Object get(Method accessor, Object struct) {
    try {
      return accessor.invoke(struct);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("Cannot call " + accessor, e);
    }
  }

  private static Set<String> words(String text) {
    return Set.of(text.strip().split("\\s+", -1));
  }
}
