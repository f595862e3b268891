// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import dev.sluice.proxy.filter.api.FilterContext;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData.AclCreationResult;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsMatchingAcl;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeAclsResponseData.DescribeAclsResource;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.resource.PatternType;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites the resources in the ACL APIs, and answers for those that are denied. A tenant's
 * wildcard {@code *} maps to a {@code PREFIXED} pattern for its prefix.
 */
record AclRewriter(TenantPrefix prefix) implements NameRewriter {

  private static final String WILDCARD = "*";

  /** A resource pattern, with the type code of the wire protocol. */
  private record Resource(String name, byte patternType) {}

  @Override
  public @Nullable ApiMessage rewriteRequest(ApiMessage request, FilterContext context) {
    switch (request) {
      case CreateAclsRequestData m -> {
        return createAcls(m, context);
      }
      case DescribeAclsRequestData m -> describeAcls(m);
      case DeleteAclsRequestData m -> {
        return deleteAcls(m, context);
      }
      default -> {}
    }
    return null;
  }

  @Override
  public void rewriteResponse(ApiMessage response, FilterContext context) {
    switch (response) {
      case CreateAclsResponseData m ->
          m.setResults(DeniedResults.merge(m.results(), AclCreationResult.class, context));
      case DescribeAclsResponseData m -> describeAcls(m);
      case DeleteAclsResponseData m -> deleteAcls(m, context);
      default -> {}
    }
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
                new AclCreationResult()
                    .setErrorCode(AuthorizationErrors.CODE)
                    .setErrorMessage(AuthorizationErrors.MESSAGE),
            context);
    if (denied != null) {
      return new CreateAclsResponseData().setResults(denied);
    }
    for (var acl : body.creations()) {
      var mapped = toBroker(acl.resourceName(), acl.resourcePatternType());
      acl.setResourceName(mapped.name()).setResourcePatternType(mapped.patternType());
    }
    return null;
  }

  private void describeAcls(DescribeAclsRequestData body) {
    if (body.resourceNameFilter() != null) {
      var mapped = filterToBroker(body.resourceNameFilter(), body.patternTypeFilter());
      body.setResourceNameFilter(mapped.name()).setPatternTypeFilter(mapped.patternType());
    }
  }

  private void describeAcls(DescribeAclsResponseData body) {
    var visible = new ArrayList<DescribeAclsResource>();
    for (var resource : body.resources()) {
      var mapped =
          toClient(resource.resourceType(), resource.resourceName(), resource.patternType());
      if (mapped != null) {
        visible.add(resource.setResourceName(mapped.name()).setPatternType(mapped.patternType()));
      }
    }
    body.setResources(visible);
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
      var mapped = filterToBroker(filter.resourceNameFilter(), filter.patternTypeFilter());
      filter.setResourceNameFilter(mapped.name()).setPatternTypeFilter(mapped.patternType());
    }
    return null;
  }

  private void deleteAcls(DeleteAclsResponseData body, FilterContext context) {
    for (var result : body.filterResults()) {
      result.setMatchingAcls(visibleAcls(result.matchingAcls()));
    }
    body.setFilterResults(
        DeniedResults.merge(body.filterResults(), DeleteAclsFilterResult.class, context));
  }

  private List<DeleteAclsMatchingAcl> visibleAcls(List<DeleteAclsMatchingAcl> matchingAcls) {
    var visible = new ArrayList<DeleteAclsMatchingAcl>();
    for (var acl : matchingAcls) {
      var mapped = toClient(acl.resourceType(), acl.resourceName(), acl.patternType());
      if (mapped != null) {
        visible.add(acl.setResourceName(mapped.name()).setPatternType(mapped.patternType()));
      }
    }
    return visible;
  }

  /** As in Kafka, {@code *} is a wildcard only in a {@code LITERAL} pattern. */
  private Resource toBroker(String name, byte patternType) {
    return name.equals(WILDCARD) && patternType == PatternType.LITERAL.code()
        ? new Resource(prefix.value(), PatternType.PREFIXED.code())
        : new Resource(prefix.prepend(name), patternType);
  }

  /** A filter has only one name, so {@code *} with pattern type ANY selects only the wildcard. */
  private Resource filterToBroker(String name, byte patternType) {
    boolean wildcard = name.equals(WILDCARD) && patternType == PatternType.ANY.code();
    return toBroker(name, wildcard ? PatternType.LITERAL.code() : patternType);
  }

  /** Returns the resource as the tenant sees it, or null if the tenant does not own it. */
  private @Nullable Resource toClient(byte type, String brokerName, byte patternType) {
    if (!TenantAllowList.isTenantAclType(type) || !prefix.owns(brokerName)) {
      return null;
    }
    var name = prefix.strip(brokerName);
    return name.isEmpty() && patternType == PatternType.PREFIXED.code()
        ? new Resource(WILDCARD, PatternType.LITERAL.code())
        : new Resource(name, patternType);
  }
}
