package dev.sluice.filters.prefix;

import dev.sluice.filter.FilterContext;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData.DeleteAclsFilter;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Adds the prefix to resource names in configuration and ACL requests. */
final class ConfigAndAclRequestRewriter {

  /** A share group configuration whose value is a topic name (KIP-1191). */
  static final String DEAD_LETTER_TOPIC_CONFIG = "errors.deadletterqueue.topic.name";

  /**
   * The results of a DeleteAcls request by filter position, with null for each forwarded filter.
   */
  record RejectedFilters(List<@Nullable DeleteAclsFilterResult> results) {}

  private final TenantPrefix prefix;
  private final AclResourceMapper aclMapper;

  ConfigAndAclRequestRewriter(TenantPrefix prefix) {
    this.prefix = prefix;
    this.aclMapper = new AclResourceMapper(prefix);
  }

  void addTo(RewriterTable table) {
    table
        .add(ApiKeys.DESCRIBE_CONFIGS, DescribeConfigsRequestData.class, this::describeConfigs)
        .add(ApiKeys.ALTER_CONFIGS, AlterConfigsRequestData.class, this::alterConfigs)
        .add(
            ApiKeys.INCREMENTAL_ALTER_CONFIGS,
            IncrementalAlterConfigsRequestData.class,
            this::incrementalAlterConfigs)
        .add(ApiKeys.CREATE_ACLS, CreateAclsRequestData.class, this::createAcls)
        .add(ApiKeys.DESCRIBE_ACLS, DescribeAclsRequestData.class, this::describeAcls)
        .addShortCircuiting(ApiKeys.DELETE_ACLS, DeleteAclsRequestData.class, this::deleteAcls);
  }

  /** Returns whether the names of this configuration resource type carry a tenant prefix. */
  static boolean isTenantScoped(byte type) {
    return switch (ConfigResource.Type.forId(type)) {
      case TOPIC, GROUP -> true;
      // A newer broker may know the type, so it is confined to the prefix.
      case UNKNOWN -> true;
      case BROKER, BROKER_LOGGER, CLIENT_METRICS -> false;
    };
  }

  static boolean isDeadLetterTopic(byte type, String key, @Nullable String value) {
    return type == ConfigResource.Type.GROUP.id()
        && key.equals(DEAD_LETTER_TOPIC_CONFIG)
        && value != null
        && !value.isEmpty();
  }

  private void describeConfigs(DescribeConfigsRequestData body, FilterContext context) {
    for (var resource : body.resources()) {
      if (isTenantScoped(resource.resourceType())) {
        resource.setResourceName(prefix.prepend(resource.resourceName()));
      }
    }
  }

  private void alterConfigs(AlterConfigsRequestData body, FilterContext context) {
    TenantPrefix.rename(
        body.resources(),
        resource -> {
          byte type = resource.resourceType();
          if (isTenantScoped(type)) {
            resource.setResourceName(prefix.prepend(resource.resourceName()));
          }
          for (var config : resource.configs()) {
            if (isDeadLetterTopic(type, config.name(), config.value())) {
              config.setValue(prefix.prepend(config.value()));
            }
          }
        });
  }

  private void incrementalAlterConfigs(
      IncrementalAlterConfigsRequestData body, FilterContext context) {
    TenantPrefix.rename(
        body.resources(),
        resource -> {
          byte type = resource.resourceType();
          if (isTenantScoped(type)) {
            resource.setResourceName(prefix.prepend(resource.resourceName()));
          }
          for (var config : resource.configs()) {
            if (isDeadLetterTopic(type, config.name(), config.value())) {
              config.setValue(prefix.prepend(config.value()));
            }
          }
        });
  }

  private void createAcls(CreateAclsRequestData body, FilterContext context) {
    for (var acl : body.creations()) {
      if (AclResourceMapper.isTenantScoped(acl.resourceType())) {
        var mapped =
            aclMapper.toBroker(
                new AclResourceMapper.Resource(
                    acl.resourceType(), acl.resourceName(), acl.resourcePatternType()));
        acl.setResourceName(mapped.name()).setResourcePatternType(mapped.patternType());
      }
    }
  }

  private void describeAcls(DescribeAclsRequestData body, FilterContext context) {
    if (body.resourceNameFilter() != null) {
      var mapped =
          aclMapper.toBroker(
              new AclResourceMapper.Resource(
                  body.resourceTypeFilter(), body.resourceNameFilter(), body.patternTypeFilter()));
      body.setResourceNameFilter(mapped.name()).setPatternTypeFilter(mapped.patternType());
    }
  }

  /** Rejects filters that could delete other tenants' ACLs, and forwards the rest. */
  private @Nullable ApiMessage deleteAcls(DeleteAclsRequestData body, FilterContext context) {
    var results = new ArrayList<@Nullable DeleteAclsFilterResult>();
    var allowed = new ArrayList<DeleteAclsFilter>();
    for (var filter : body.filters()) {
      if (AclResourceMapper.isWithinTenant(
          filter.resourceTypeFilter(), filter.resourceNameFilter(), filter.patternTypeFilter())) {
        results.add(null);
        allowed.add(toBroker(filter));
      } else {
        results.add(rejectedResult());
      }
    }
    if (allowed.isEmpty() && !results.isEmpty()) {
      return new DeleteAclsResponseData().setFilterResults(results);
    }
    body.setFilters(allowed);
    context.attach(new RejectedFilters(results));
    return null;
  }

  private DeleteAclsFilter toBroker(DeleteAclsFilter filter) {
    if (filter.resourceNameFilter() == null) {
      return filter;
    }
    var mapped =
        aclMapper.toBroker(
            new AclResourceMapper.Resource(
                filter.resourceTypeFilter(),
                filter.resourceNameFilter(),
                filter.patternTypeFilter()));
    return filter.setResourceNameFilter(mapped.name()).setPatternTypeFilter(mapped.patternType());
  }

  private static DeleteAclsFilterResult rejectedResult() {
    return new DeleteAclsFilterResult()
        .setErrorCode(Errors.INVALID_REQUEST.code())
        .setErrorMessage(
            "The ACL filter could match resources outside this virtual cluster. Specify a resource name and a pattern type other than MATCH.");
  }
}
