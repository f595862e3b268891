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
final class ResourceRequestRewriter {

  /** A share group configuration whose value is a topic name (KIP-1191). */
  static final String DEAD_LETTER_TOPIC = "errors.deadletterqueue.topic.name";

  /**
   * The results of a DeleteAcls request by filter position, with null for each forwarded filter.
   */
  record RefusedFilters(List<@Nullable DeleteAclsFilterResult> results) {}

  private final Prefix prefix;
  private final AclResourceMapper acls;

  ResourceRequestRewriter(Prefix prefix) {
    this.prefix = prefix;
    this.acls = new AclResourceMapper(prefix);
  }

  void addTo(RewriterTable rows) {
    rows.add(ApiKeys.DESCRIBE_CONFIGS, DescribeConfigsRequestData.class, this::describeConfigs)
        .add(ApiKeys.ALTER_CONFIGS, AlterConfigsRequestData.class, this::alterConfigs)
        .add(
            ApiKeys.INCREMENTAL_ALTER_CONFIGS,
            IncrementalAlterConfigsRequestData.class,
            this::incrementConfigs)
        .add(ApiKeys.CREATE_ACLS, CreateAclsRequestData.class, this::createAcls)
        .add(ApiKeys.DESCRIBE_ACLS, DescribeAclsRequestData.class, this::describeAcls)
        .judge(ApiKeys.DELETE_ACLS, DeleteAclsRequestData.class, this::deleteAcls);
  }

  /** Returns whether the names of this configuration resource type carry a tenant prefix. */
  static boolean isNamed(byte type) {
    return switch (ConfigResource.Type.forId(type)) {
      case TOPIC, GROUP -> true;
      // A newer broker may know the type, so it is confined to the prefix.
      case UNKNOWN -> true;
      case BROKER, BROKER_LOGGER, CLIENT_METRICS -> false;
    };
  }

  static boolean isDeadLetterTopic(byte type, String key, @Nullable String value) {
    return type == ConfigResource.Type.GROUP.id()
        && key.equals(DEAD_LETTER_TOPIC)
        && value != null
        && !value.isEmpty();
  }

  private void describeConfigs(DescribeConfigsRequestData body, FilterContext exchange) {
    for (var resource : body.resources()) {
      if (isNamed(resource.resourceType())) {
        resource.setResourceName(prefix.out(resource.resourceName()));
      }
    }
  }

  private void alterConfigs(AlterConfigsRequestData body, FilterContext exchange) {
    Prefix.rename(
        body.resources(),
        resource -> {
          byte type = resource.resourceType();
          if (isNamed(type)) {
            resource.setResourceName(prefix.out(resource.resourceName()));
          }
          for (var config : resource.configs()) {
            if (isDeadLetterTopic(type, config.name(), config.value())) {
              config.setValue(prefix.out(config.value()));
            }
          }
        });
  }

  private void incrementConfigs(IncrementalAlterConfigsRequestData body, FilterContext exchange) {
    Prefix.rename(
        body.resources(),
        resource -> {
          byte type = resource.resourceType();
          if (isNamed(type)) {
            resource.setResourceName(prefix.out(resource.resourceName()));
          }
          for (var config : resource.configs()) {
            if (isDeadLetterTopic(type, config.name(), config.value())) {
              config.setValue(prefix.out(config.value()));
            }
          }
        });
  }

  private void createAcls(CreateAclsRequestData body, FilterContext exchange) {
    for (var acl : body.creations()) {
      if (AclResourceMapper.isNamed(acl.resourceType())) {
        var out =
            acls.out(
                new AclResourceMapper.Resource(
                    acl.resourceType(), acl.resourceName(), acl.resourcePatternType()));
        acl.setResourceName(out.name()).setResourcePatternType(out.pattern());
      }
    }
  }

  private void describeAcls(DescribeAclsRequestData body, FilterContext exchange) {
    if (body.resourceNameFilter() != null) {
      var out =
          acls.out(
              new AclResourceMapper.Resource(
                  body.resourceTypeFilter(), body.resourceNameFilter(), body.patternTypeFilter()));
      body.setResourceNameFilter(out.name()).setPatternTypeFilter(out.pattern());
    }
  }

  /** Rejects filters that could delete other tenants' ACLs, and forwards the rest. */
  private @Nullable ApiMessage deleteAcls(DeleteAclsRequestData body, FilterContext exchange) {
    var results = new ArrayList<@Nullable DeleteAclsFilterResult>();
    var safe = new ArrayList<DeleteAclsFilter>();
    for (var filter : body.filters()) {
      if (AclResourceMapper.isWithinTenant(
          filter.resourceTypeFilter(), filter.resourceNameFilter(), filter.patternTypeFilter())) {
        results.add(null);
        safe.add(out(filter));
      } else {
        results.add(refused());
      }
    }
    if (safe.isEmpty() && !results.isEmpty()) {
      return new DeleteAclsResponseData().setFilterResults(results);
    }
    body.setFilters(safe);
    exchange.keep(new RefusedFilters(results));
    return null;
  }

  private DeleteAclsFilter out(DeleteAclsFilter filter) {
    if (filter.resourceNameFilter() == null) {
      return filter;
    }
    var out =
        acls.out(
            new AclResourceMapper.Resource(
                filter.resourceTypeFilter(),
                filter.resourceNameFilter(),
                filter.patternTypeFilter()));
    return filter.setResourceNameFilter(out.name()).setPatternTypeFilter(out.pattern());
  }

  private static DeleteAclsFilterResult refused() {
    return new DeleteAclsFilterResult()
        .setErrorCode(Errors.INVALID_REQUEST.code())
        .setErrorMessage(
            "Expected a filter with the name of a resource and a pattern type other than MATCH,"
                + " since others reach beyond this virtual cluster.");
  }
}
