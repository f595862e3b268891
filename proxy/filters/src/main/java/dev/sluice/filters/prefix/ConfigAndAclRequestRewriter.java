package dev.sluice.filters.prefix;

import dev.sluice.filter.FilterContext;
import java.util.ArrayList;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Adds the prefix in configuration and ACL requests, and removes the resources that are denied. */
final class ConfigAndAclRequestRewriter {

  /** KIP-339 defines SET, DELETE, APPEND and SUBTRACT as 0 to 3. */
  private static final byte MAX_CONFIG_OPERATION = 3;

  /** A share group configuration whose value is a topic name (KIP-1191). */
  static final String DEAD_LETTER_TOPIC_CONFIG = "errors.deadletterqueue.topic.name";

  private final TenantPrefix prefix;
  private final AclResourceMapper aclMapper;

  ConfigAndAclRequestRewriter(TenantPrefix prefix) {
    this.prefix = prefix;
    this.aclMapper = new AclResourceMapper(prefix);
  }

  void addTo(RewriterTable table) {
    table
        .addShortCircuiting(
            ApiKeys.DESCRIBE_CONFIGS, DescribeConfigsRequestData.class, this::describeConfigs)
        .addShortCircuiting(
            ApiKeys.ALTER_CONFIGS, AlterConfigsRequestData.class, this::alterConfigs)
        .addShortCircuiting(
            ApiKeys.INCREMENTAL_ALTER_CONFIGS,
            IncrementalAlterConfigsRequestData.class,
            this::incrementalAlterConfigs)
        .addShortCircuiting(ApiKeys.CREATE_ACLS, CreateAclsRequestData.class, this::createAcls)
        .add(ApiKeys.DESCRIBE_ACLS, DescribeAclsRequestData.class, this::describeAcls)
        .addShortCircuiting(ApiKeys.DELETE_ACLS, DeleteAclsRequestData.class, this::deleteAcls);
  }

  static boolean isDeadLetterTopic(byte type, String key, @Nullable String value) {
    return type == ConfigResource.Type.GROUP.id()
        && key.equals(DEAD_LETTER_TOPIC_CONFIG)
        && value != null
        && !value.isEmpty();
  }

  /** The response for a broker is reduced to {@link TenantAllowList#BROKER_CONFIGS}. */
  private @Nullable ApiMessage describeConfigs(
      DescribeConfigsRequestData body, FilterContext context) {
    body.setResources(new ArrayList<>(body.resources()));
    var denied =
        DeniedResults.remove(
            body.resources(),
            resource ->
                TenantAllowList.isTenantConfigType(resource.resourceType())
                    || resource.resourceType() == ConfigResource.Type.BROKER.id(),
            resource ->
                new DescribeConfigsResponseData.DescribeConfigsResult()
                    .setResourceType(resource.resourceType())
                    .setResourceName(resource.resourceName())
                    .setErrorCode(AuthorizationErrors.CODE)
                    .setErrorMessage(AuthorizationErrors.MESSAGE),
            context);
    if (denied != null) {
      return new DescribeConfigsResponseData().setResults(denied);
    }
    for (var resource : body.resources()) {
      if (TenantAllowList.isTenantConfigType(resource.resourceType())) {
        resource.setResourceName(prefix.prepend(resource.resourceName()));
      }
    }
    return null;
  }

  private @Nullable ApiMessage alterConfigs(AlterConfigsRequestData body, FilterContext context) {
    var denied =
        DeniedResults.remove(
            body.resources(),
            resource -> TenantAllowList.isTenantConfigType(resource.resourceType()),
            resource ->
                new AlterConfigsResponseData.AlterConfigsResourceResponse()
                    .setResourceType(resource.resourceType())
                    .setResourceName(resource.resourceName())
                    .setErrorCode(AuthorizationErrors.CODE)
                    .setErrorMessage(AuthorizationErrors.MESSAGE),
            context);
    if (denied != null) {
      return new AlterConfigsResponseData().setResponses(denied);
    }
    TenantPrefix.rename(
        body.resources(),
        resource -> {
          resource.setResourceName(prefix.prepend(resource.resourceName()));
          for (var config : resource.configs()) {
            config.setValue(toBrokerValue(resource.resourceType(), config.name(), config.value()));
          }
        });
    return null;
  }

  private @Nullable ApiMessage incrementalAlterConfigs(
      IncrementalAlterConfigsRequestData body, FilterContext context) {
    var denied =
        DeniedResults.remove(
            body.resources(),
            resource ->
                TenantAllowList.isTenantConfigType(resource.resourceType())
                    && hasKnownOperations(resource),
            ConfigAndAclRequestRewriter::rejection,
            context);
    if (denied != null) {
      return new IncrementalAlterConfigsResponseData().setResponses(denied);
    }
    TenantPrefix.rename(
        body.resources(),
        resource -> {
          resource.setResourceName(prefix.prepend(resource.resourceName()));
          for (var config : resource.configs()) {
            config.setValue(toBrokerValue(resource.resourceType(), config.name(), config.value()));
          }
        });
    return null;
  }

  private @Nullable String toBrokerValue(byte type, String key, @Nullable String value) {
    return value != null && isDeadLetterTopic(type, key, value)
        ? prefix.prependToNewTopic(value)
        : value;
  }

  /**
   * An unknown operation makes the active controller fail and resign, which affects all tenants.
   */
  private static boolean hasKnownOperations(
      IncrementalAlterConfigsRequestData.AlterConfigsResource resource) {
    return resource.configs().stream()
        .allMatch(
            config ->
                config.configOperation() >= 0 && config.configOperation() <= MAX_CONFIG_OPERATION);
  }

  private static IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse rejection(
      IncrementalAlterConfigsRequestData.AlterConfigsResource resource) {
    var result =
        new IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse()
            .setResourceType(resource.resourceType())
            .setResourceName(resource.resourceName());
    return TenantAllowList.isTenantConfigType(resource.resourceType())
        ? result
            .setErrorCode(Errors.INVALID_REQUEST.code())
            .setErrorMessage("Unknown config operation.")
        : result
            .setErrorCode(AuthorizationErrors.CODE)
            .setErrorMessage(AuthorizationErrors.MESSAGE);
  }

  /** Kafka rejects an empty name, which with the prefix would match all the tenant's resources. */
  private @Nullable ApiMessage createAcls(CreateAclsRequestData body, FilterContext context) {
    body.setCreations(new ArrayList<>(body.creations()));
    var denied =
        DeniedResults.remove(
            body.creations(),
            acl ->
                TenantAllowList.isTenantAclType(acl.resourceType())
                    && !acl.resourceName().isEmpty(),
            _ ->
                new CreateAclsResponseData.AclCreationResult()
                    .setErrorCode(AuthorizationErrors.CODE)
                    .setErrorMessage(AuthorizationErrors.MESSAGE),
            context);
    if (denied != null) {
      return new CreateAclsResponseData().setResults(denied);
    }
    for (var acl : body.creations()) {
      var mapped =
          aclMapper.toBroker(acl.resourceType(), acl.resourceName(), acl.resourcePatternType());
      acl.setResourceName(mapped.name()).setResourcePatternType(mapped.patternType());
    }
    return null;
  }

  private void describeAcls(DescribeAclsRequestData body, FilterContext context) {
    if (body.resourceNameFilter() != null) {
      var mapped =
          aclMapper.filterToBroker(
              body.resourceTypeFilter(), body.resourceNameFilter(), body.patternTypeFilter());
      body.setResourceNameFilter(mapped.name()).setPatternTypeFilter(mapped.patternType());
    }
  }

  /** A filter without a name or a resource type also matches ACLs that are not the tenant's. */
  private @Nullable ApiMessage deleteAcls(DeleteAclsRequestData body, FilterContext context) {
    body.setFilters(new ArrayList<>(body.filters()));
    var denied =
        DeniedResults.remove(
            body.filters(),
            filter ->
                TenantAllowList.isTenantAclType(filter.resourceTypeFilter())
                    && filter.resourceNameFilter() != null
                    && !filter.resourceNameFilter().isEmpty()
                    && TenantAllowList.isExactPatternType(filter.patternTypeFilter()),
            _ ->
                new DeleteAclsFilterResult()
                    .setErrorCode(AuthorizationErrors.CODE)
                    .setErrorMessage(
                        "The ACL filter could match resources outside this virtual cluster. Name a topic, group or transactional ID, with a pattern type other than MATCH."),
            context);
    if (denied != null) {
      return new DeleteAclsResponseData().setFilterResults(denied);
    }
    for (var filter : body.filters()) {
      var mapped =
          aclMapper.filterToBroker(
              filter.resourceTypeFilter(), filter.resourceNameFilter(), filter.patternTypeFilter());
      filter.setResourceNameFilter(mapped.name()).setPatternTypeFilter(mapped.patternType());
    }
    return null;
  }
}
