package dev.sluice.filters.audit;

import dev.sluice.filter.Filter;
import dev.sluice.filter.FilterFactory;
import dev.sluice.filter.FilterFactoryContext;
import dev.sluice.filter.Setting;
import dev.sluice.filter.Settings;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiMessageType.ListenerType;
import org.apache.kafka.common.protocol.ApiKeys;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates {@code AuditLog} filters, which log requests and their results. */
public final class AuditLogFilterFactory implements FilterFactory {

  private static final Logger LOG = LoggerFactory.getLogger("dev.sluice.AuditLog");

  /** Administrative APIs that change shared state. */
  private static final Set<ApiKeys> DEFAULT_APIS =
      EnumSet.of(
          ApiKeys.CREATE_TOPICS,
          ApiKeys.DELETE_TOPICS,
          ApiKeys.DELETE_RECORDS,
          ApiKeys.CREATE_PARTITIONS,
          ApiKeys.ALTER_CONFIGS,
          ApiKeys.INCREMENTAL_ALTER_CONFIGS,
          ApiKeys.CREATE_ACLS,
          ApiKeys.DELETE_ACLS,
          ApiKeys.DELETE_GROUPS,
          ApiKeys.OFFSET_DELETE,
          ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
          ApiKeys.ELECT_LEADERS,
          ApiKeys.ALTER_CLIENT_QUOTAS,
          ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
          ApiKeys.UPDATE_FEATURES,
          ApiKeys.UNREGISTER_BROKER);

  /** The APIs to audit. */
  public static final Setting<List<String>> APIS =
      Setting.stringList("apis", "The names of the Kafka APIs to audit.")
          .withDefault(DEFAULT_APIS.stream().map(key -> key.name).toList())
          .withValidator(
              names ->
                  !names.isEmpty() && names.stream().allMatch(name -> findApi(name).isPresent()),
              "a list of Kafka API names, such as CreateTopics");

  /** Called by the service loader. */
  public AuditLogFilterFactory() {}

  @Override
  public String type() {
    return "AuditLog";
  }

  @Override
  public List<Setting<?>> settings() {
    return List.of(APIS);
  }

  @Override
  public Filter create(Settings settings, FilterFactoryContext context) {
    var auditedApis = EnumSet.noneOf(ApiKeys.class);
    settings.get(APIS).forEach(name -> findApi(name).ifPresent(auditedApis::add));
    return new AuditLogFilter(auditedApis, entry -> log(entry, context));
  }

  private static Optional<ApiKeys> findApi(String name) {
    return Stream.of(ApiKeys.values())
        .filter(key -> key.hasValidVersion() && key.inScope(ListenerType.BROKER))
        .filter(key -> key.name.equals(name))
        .findFirst();
  }

  private static void log(AuditLogEntry entry, FilterFactoryContext context) {
    switch (entry) {
      case AuditLogEntry.Request(var header, var client, var resources) ->
          LOG.atInfo()
              .addKeyValue("virtualCluster", context.virtualCluster())
              .addKeyValue("client", client)
              .addKeyValue("clientId", header.clientId())
              .addKeyValue("correlationId", header.correlationId())
              .addKeyValue("api", ApiKeys.forId(header.apiKey()).name)
              .addKeyValue("resources", resources)
              .log("Request");
      case AuditLogEntry.Response(var header, var client, var errorCounts) ->
          LOG.atInfo()
              .addKeyValue("virtualCluster", context.virtualCluster())
              .addKeyValue("client", client)
              .addKeyValue("clientId", header.clientId())
              .addKeyValue("correlationId", header.correlationId())
              .addKeyValue("api", ApiKeys.forId(header.apiKey()).name)
              .addKeyValue("outcomes", errorCounts)
              .log("Response");
    }
  }
}
