// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.audit;

import dev.sluice.proxy.filter.api.ClientIdentity;
import dev.sluice.proxy.filter.api.ClientIdentity.SaslLogin;
import dev.sluice.proxy.filter.api.Filter;
import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.FilterFactory;
import dev.sluice.proxy.filter.api.FilterFactoryContext;
import dev.sluice.proxy.filter.api.Setting;
import dev.sluice.proxy.filter.api.Settings;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiMessageType.ListenerType;
import org.apache.kafka.common.protocol.ApiKeys;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/** Creates {@code AuditLog} filters, which log requests and their results. */
public final class AuditLogFilterFactory implements FilterFactory {

  private static final Logger LOG = LoggerFactory.getLogger("dev.sluice.AuditLog");

  /** The APIs with which an administrator changes shared state. */
  static final Set<ApiKeys> DEFAULT_APIS =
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
          ApiKeys.OFFSET_COMMIT,
          ApiKeys.OFFSET_DELETE,
          ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
          ApiKeys.ELECT_LEADERS,
          ApiKeys.ALTER_CLIENT_QUOTAS,
          ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
          ApiKeys.UPDATE_FEATURES,
          ApiKeys.UNREGISTER_BROKER,
          ApiKeys.UNREGISTER_CONTROLLER,
          ApiKeys.ALTER_REPLICA_LOG_DIRS,
          ApiKeys.CREATE_DELEGATION_TOKEN,
          ApiKeys.RENEW_DELEGATION_TOKEN,
          ApiKeys.EXPIRE_DELEGATION_TOKEN,
          ApiKeys.WRITE_TXN_MARKERS,
          ApiKeys.ADD_RAFT_VOTER,
          ApiKeys.REMOVE_RAFT_VOTER,
          ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
          ApiKeys.DELETE_SHARE_GROUP_OFFSETS);

  /** The APIs to audit in addition to the defaults. */
  public static final Setting<List<String>> APIS =
      apiList("apis", "The names of the Kafka APIs to audit in addition to the defaults.");

  /** The APIs not to audit. */
  public static final Setting<List<String>> EXCEPT_APIS =
      apiList("exceptApis", "The names of the Kafka APIs not to audit.");

  /** Called by the service loader. */
  public AuditLogFilterFactory() {}

  @Override
  public String type() {
    return "AuditLog";
  }

  @Override
  public List<Setting<?>> settings() {
    return List.of(APIS, EXCEPT_APIS);
  }

  @Override
  public Filter create(Settings settings, FilterFactoryContext context) {
    var added = findApis(settings.get(APIS));
    var auditedApis = EnumSet.copyOf(DEFAULT_APIS);
    auditedApis.addAll(added);
    auditedApis.removeAll(findApis(settings.get(EXCEPT_APIS)));
    return new AuditLogFilter(
        auditedApis,
        /* auditsMemberCommits= */ added.contains(ApiKeys.OFFSET_COMMIT),
        (request, entry) -> log(context.virtualCluster(), request, entry));
  }

  private static Setting<List<String>> apiList(String name, String description) {
    return Setting.stringList(name, description)
        .withDefault(List.of())
        .withValidator(
            names -> names.stream().allMatch(api -> findApi(api).isPresent()),
            "a list of Kafka API names, such as CreateTopics");
  }

  private static List<ApiKeys> findApis(List<String> names) {
    return names.stream().flatMap(name -> findApi(name).stream()).toList();
  }

  private static Optional<ApiKeys> findApi(String name) {
    return Stream.of(ApiKeys.values())
        .filter(key -> key.hasValidVersion() && key.inScope(ListenerType.BROKER))
        .filter(key -> key.name.equals(name))
        .findFirst();
  }

  private static void log(String virtualCluster, FilterContext context, AuditLogEntry entry) {
    if (!LOG.isInfoEnabled()) {
      throw new IllegalStateException(
          "The audit log is off. In your Logback file, set the level of dev.sluice.AuditLog to INFO.");
    }
    var parts =
        AuditText.split(
            switch (entry) {
              case AuditLogEntry.Request request -> request.resources();
              case AuditLogEntry.Response response -> response.results();
            });
    for (int i = 0; i < Math.min(parts.size(), AuditText.MAX_PARTS); i++) {
      var event = newEvent(virtualCluster, context);
      if (parts.size() > 1) {
        event = event.addKeyValue("part", (i + 1) + "/" + parts.size());
      }
      switch (entry) {
        case AuditLogEntry.Request request ->
            (request.validateOnly() ? event.addKeyValue("validateOnly", true) : event)
                .addKeyValue("resources", parts.get(i))
                .log("Request");
        case AuditLogEntry.Response response ->
            (response.validateOnly() ? event.addKeyValue("validateOnly", true) : event)
                .addKeyValue("outcomes", response.errorCounts())
                .addKeyValue("succeeded", response.succeeded())
                .addKeyValue("results", parts.get(i))
                .log("Response");
      }
    }
  }

  private static LoggingEventBuilder newEvent(String virtualCluster, FilterContext context) {
    var identity = context.clientIdentity();
    var header = context.header();
    var event =
        LOG.atInfo()
            .addKeyValue("virtualCluster", virtualCluster)
            .addKeyValue("principal", AuditText.abbreviate(principal(identity)));
    event = addIfPresent(event, "mechanism", identity.sasl().map(SaslLogin::mechanism));
    event = addIfPresent(event, "tokenId", identity.sasl().flatMap(SaslLogin::delegationTokenId));
    event = addIfPresent(event, "certificate", identity.certificateSubject());
    event = addIfPresent(event, "brokerLogin", identity.brokerLogin());
    var clientId = header.clientId();
    return event
        .addKeyValue("client", context.clientAddress())
        .addKeyValue("clientId", clientId == null ? null : AuditText.abbreviate(clientId))
        .addKeyValue("correlationId", header.correlationId())
        .addKeyValue("api", ApiKeys.forId(header.apiKey()).name);
  }

  /** Names have Kafka's prefix, so no user can be mistaken for an anonymous or unknown one. */
  private static String principal(ClientIdentity identity) {
    return identity
        .principal()
        .map("User:"::concat)
        .orElse(identity.isAuthenticated() ? "UNKNOWN" : "ANONYMOUS");
  }

  private static LoggingEventBuilder addIfPresent(
      LoggingEventBuilder event, String key, Optional<String> value) {
    return value.isPresent() ? event.addKeyValue(key, AuditText.abbreviate(value.get())) : event;
  }
}
