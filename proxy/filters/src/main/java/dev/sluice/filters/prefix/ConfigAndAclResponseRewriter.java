package dev.sluice.filters.prefix;

import dev.sluice.filter.FilterContext;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsMatchingAcl;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeAclsResponseData.DescribeAclsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.protocol.ApiKeys;

/** Strips the prefix in configuration and ACL responses, and adds the denied resources' results. */
final class ConfigAndAclResponseRewriter {

  private final TenantPrefix prefix;
  private final AclResourceMapper aclMapper;

  ConfigAndAclResponseRewriter(TenantPrefix prefix) {
    this.prefix = prefix;
    this.aclMapper = new AclResourceMapper(prefix);
  }

  void addTo(RewriterTable table) {
    table
        .add(ApiKeys.DESCRIBE_CONFIGS, DescribeConfigsResponseData.class, this::describeConfigs)
        .add(ApiKeys.ALTER_CONFIGS, AlterConfigsResponseData.class, this::alterConfigs)
        .add(
            ApiKeys.INCREMENTAL_ALTER_CONFIGS,
            IncrementalAlterConfigsResponseData.class,
            this::incrementalAlterConfigs)
        .add(
            ApiKeys.LIST_CONFIG_RESOURCES,
            ListConfigResourcesResponseData.class,
            this::listResources)
        .add(ApiKeys.CREATE_ACLS, CreateAclsResponseData.class, this::createAcls)
        .add(ApiKeys.DESCRIBE_ACLS, DescribeAclsResponseData.class, this::describeAcls)
        .add(ApiKeys.DELETE_ACLS, DeleteAclsResponseData.class, this::deleteAcls);
  }

  private void describeConfigs(DescribeConfigsResponseData body, FilterContext context) {
    for (var result : body.results()) {
      if (TenantAllowList.isTenantConfigType(result.resourceType())) {
        result.setResourceName(prefix.strip(result.resourceName()));
        result.configs().forEach(config -> rename(result.resourceType(), config));
      } else {
        TenantPrefix.retain(
            result.configs(), config -> TenantAllowList.BROKER_CONFIGS.contains(config.name()));
      }
    }
    body.setResults(
        DeniedResults.merge(
            body.results(), DescribeConfigsResponseData.DescribeConfigsResult.class, context));
  }

  private void rename(byte type, DescribeConfigsResourceResult config) {
    if (ConfigAndAclRequestRewriter.isDeadLetterTopic(type, config.name(), config.value())) {
      config.setValue(prefix.stripFromNewTopic(config.value()));
    }
    for (var synonym : config.synonyms()) {
      if (ConfigAndAclRequestRewriter.isDeadLetterTopic(type, synonym.name(), synonym.value())) {
        synonym.setValue(prefix.stripFromNewTopic(synonym.value()));
      }
    }
  }

  private void alterConfigs(AlterConfigsResponseData body, FilterContext context) {
    body.responses().forEach(result -> result.setResourceName(prefix.strip(result.resourceName())));
    body.setResponses(
        DeniedResults.merge(
            body.responses(),
            AlterConfigsResponseData.AlterConfigsResourceResponse.class,
            context));
  }

  private void incrementalAlterConfigs(
      IncrementalAlterConfigsResponseData body, FilterContext context) {
    body.responses().forEach(result -> result.setResourceName(prefix.strip(result.resourceName())));
    body.setResponses(
        DeniedResults.merge(
            body.responses(),
            IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse.class,
            context));
  }

  private void listResources(ListConfigResourcesResponseData body, FilterContext context) {
    var visible = new ArrayList<ListConfigResourcesResponseData.ConfigResource>();
    for (var resource : body.configResources()) {
      if (TenantAllowList.isTenantConfigType(resource.resourceType())
          && prefix.owns(resource.resourceName())) {
        visible.add(resource.setResourceName(prefix.strip(resource.resourceName())));
      }
    }
    body.setConfigResources(visible);
  }

  private void createAcls(CreateAclsResponseData body, FilterContext context) {
    body.setResults(
        DeniedResults.merge(
            body.results(), CreateAclsResponseData.AclCreationResult.class, context));
  }

  private void describeAcls(DescribeAclsResponseData body, FilterContext context) {
    var visible = new ArrayList<DescribeAclsResource>();
    for (var resource : body.resources()) {
      var mapped =
          aclMapper.toClient(
              new AclResourceMapper.Resource(
                  resource.resourceType(), resource.resourceName(), resource.patternType()));
      if (mapped != null) {
        visible.add(resource.setResourceName(mapped.name()).setPatternType(mapped.patternType()));
      }
    }
    body.setResources(visible);
  }

  private void deleteAcls(DeleteAclsResponseData body, FilterContext context) {
    for (var result : body.filterResults()) {
      result.setMatchingAcls(toClient(result.matchingAcls()));
    }
    body.setFilterResults(
        DeniedResults.merge(body.filterResults(), DeleteAclsFilterResult.class, context));
  }

  private List<DeleteAclsMatchingAcl> toClient(List<DeleteAclsMatchingAcl> matchingAcls) {
    var visible = new ArrayList<DeleteAclsMatchingAcl>();
    for (var acl : matchingAcls) {
      var mapped =
          aclMapper.toClient(
              new AclResourceMapper.Resource(
                  acl.resourceType(), acl.resourceName(), acl.patternType()));
      if (mapped != null) {
        visible.add(acl.setResourceName(mapped.name()).setPatternType(mapped.patternType()));
      }
    }
    return visible;
  }
}
