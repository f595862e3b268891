// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import static dev.sluice.proxy.filter.builtin.message.MessageArrays.rename;

import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.builtin.message.MessageArrays;
import java.util.ArrayList;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.AlterConfigsResponseData.AlterConfigsResourceResponse;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.jspecify.annotations.Nullable;

/** Rewrites the names in the configuration APIs, and answers for the resources that are denied. */
record ConfigRewriter(TenantPrefix prefix) implements NameRewriter {

  /** KIP-339 defines SET, DELETE, APPEND and SUBTRACT as 0 to 3. */
  private static final byte MAX_CONFIG_OPERATION = 3;

  /** A share group configuration whose value is a topic name (KIP-1191). */
  static final String DEAD_LETTER_TOPIC_CONFIG = "errors.deadletterqueue.topic.name";

  @Override
  public @Nullable ApiMessage rewriteRequest(ApiMessage request, FilterContext context) {
    return switch (request) {
      case DescribeConfigsRequestData m -> describeConfigs(m, context);
      case AlterConfigsRequestData m -> alterConfigs(m, context);
      case IncrementalAlterConfigsRequestData m -> incrementalAlterConfigs(m, context);
      default -> null;
    };
  }

  @Override
  public void rewriteResponse(ApiMessage response, FilterContext context) {
    switch (response) {
      case DescribeConfigsResponseData m -> describeConfigs(m, context);
      case AlterConfigsResponseData m -> {
        rename(m.responses(), r -> r.setResourceName(prefix.strip(r.resourceName())));
        m.setResponses(
            DeniedResults.merge(m.responses(), AlterConfigsResourceResponse.class, context));
      }
      case IncrementalAlterConfigsResponseData m -> {
        var type = IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse.class;
        rename(m.responses(), r -> r.setResourceName(prefix.strip(r.resourceName())));
        m.setResponses(DeniedResults.merge(m.responses(), type, context));
      }
      case ListConfigResourcesResponseData m -> listResources(m);
      default -> {}
    }
  }

  /** The response for a broker is reduced to {@link TenantAllowList#BROKER_CONFIGS}. */
  private @Nullable ApiMessage describeConfigs(
      DescribeConfigsRequestData body, FilterContext context) {
    body.setResources(new ArrayList<>(body.resources()));
    var denied =
        DeniedResults.remove(
            body.resources(),
            resource ->
                isTenantResource(resource.resourceType(), resource.resourceName())
                    || resource.resourceType() == ConfigResource.Type.BROKER.id(),
            ConfigRewriter::describeRejection,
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

  private void describeConfigs(DescribeConfigsResponseData body, FilterContext context) {
    for (var result : body.results()) {
      if (TenantAllowList.isTenantConfigType(result.resourceType())) {
        result.setResourceName(prefix.strip(result.resourceName()));
        result.configs().forEach(config -> strip(result.resourceType(), config));
      } else {
        MessageArrays.retain(
            result.configs(), config -> TenantAllowList.BROKER_CONFIGS.contains(config.name()));
      }
    }
    body.setResults(DeniedResults.merge(body.results(), DescribeConfigsResult.class, context));
  }

  private void strip(byte type, DescribeConfigsResourceResult config) {
    if (isDeadLetterTopic(type, config.name(), config.value())) {
      config.setValue(prefix.stripFromNewTopic(config.value()));
    }
    for (var synonym : config.synonyms()) {
      if (isDeadLetterTopic(type, synonym.name(), synonym.value())) {
        synonym.setValue(prefix.stripFromNewTopic(synonym.value()));
      }
    }
  }

  private @Nullable ApiMessage alterConfigs(AlterConfigsRequestData body, FilterContext context) {
    var denied =
        DeniedResults.remove(
            body.resources(),
            resource -> isTenantResource(resource.resourceType(), resource.resourceName()),
            ConfigRewriter::alterRejection,
            context);
    if (denied != null) {
      return new AlterConfigsResponseData().setResponses(denied);
    }
    rename(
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
                isTenantResource(resource.resourceType(), resource.resourceName())
                    && hasKnownOperations(resource),
            ConfigRewriter::rejection,
            context);
    if (denied != null) {
      return new IncrementalAlterConfigsResponseData().setResponses(denied);
    }
    rename(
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

  private static boolean isDeadLetterTopic(byte type, String key, @Nullable String value) {
    return type == ConfigResource.Type.GROUP.id()
        && key.equals(DEAD_LETTER_TOPIC_CONFIG)
        && value != null
        && !value.isEmpty();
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

  /** Kafka rejects an empty name, which the prefix would make valid. */
  private static boolean isTenantResource(byte type, String name) {
    return TenantAllowList.isTenantConfigType(type) && !name.isEmpty();
  }

  /** Returns the error for a resource that is not forwarded. */
  private static ApiError errorFor(byte type, String name) {
    if (!TenantAllowList.isTenantConfigType(type)) {
      return new ApiError(AuthorizationErrors.CODE, AuthorizationErrors.MESSAGE);
    }
    if (name.isEmpty()) {
      return new ApiError(Errors.INVALID_REQUEST, "The resource name is empty.");
    }
    return new ApiError(Errors.INVALID_REQUEST, "Unknown config operation.");
  }

  private static DescribeConfigsResult describeRejection(
      DescribeConfigsRequestData.DescribeConfigsResource resource) {
    var error = errorFor(resource.resourceType(), resource.resourceName());
    if (resource.resourceType() == ConfigResource.Type.TOPIC.id()) {
      error = new ApiError(Errors.INVALID_TOPIC_EXCEPTION, error.message());
    }
    return new DescribeConfigsResult()
        .setResourceType(resource.resourceType())
        .setResourceName(resource.resourceName())
        .setErrorCode(error.error().code())
        .setErrorMessage(error.message());
  }

  private static AlterConfigsResourceResponse alterRejection(
      AlterConfigsRequestData.AlterConfigsResource resource) {
    var error = errorFor(resource.resourceType(), resource.resourceName());
    return new AlterConfigsResourceResponse()
        .setResourceType(resource.resourceType())
        .setResourceName(resource.resourceName())
        .setErrorCode(error.error().code())
        .setErrorMessage(error.message());
  }

  private static IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse rejection(
      IncrementalAlterConfigsRequestData.AlterConfigsResource resource) {
    var error = errorFor(resource.resourceType(), resource.resourceName());
    return new IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse()
        .setResourceType(resource.resourceType())
        .setResourceName(resource.resourceName())
        .setErrorCode(error.error().code())
        .setErrorMessage(error.message());
  }

  private void listResources(ListConfigResourcesResponseData body) {
    var visible = new ArrayList<ListConfigResourcesResponseData.ConfigResource>();
    for (var resource : body.configResources()) {
      if (TenantAllowList.isTenantConfigType(resource.resourceType())
          && prefix.owns(resource.resourceName())) {
        visible.add(resource.setResourceName(prefix.strip(resource.resourceName())));
      }
    }
    body.setConfigResources(visible);
  }
}
