package dev.sluice.filters.prefix;

import dev.sluice.filter.ApiSelector;
import dev.sluice.filter.Filter;
import dev.sluice.filter.FilterContext;
import dev.sluice.filter.Forward;
import dev.sluice.filter.RequestFilterResult;
import dev.sluice.filter.ResponseFilterResult;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.ApiMessage;

/** Restricts a virtual cluster to one tenant's resources. Thread-safe. */
final class TopicPrefixFilter implements Filter {

  private final RewriterTable requestRewriters = new RewriterTable();
  private final RewriterTable responseRewriters = new RewriterTable();

  private final TopicIdGuard topicIdGuard;

  TopicPrefixFilter(TenantPrefix prefix) {
    topicIdGuard = new TopicIdGuard(prefix);
    new TopicRequestRewriter(prefix).addTo(requestRewriters);
    new TransactionRequestRewriter(prefix).addTo(requestRewriters);
    new GroupRequestRewriter(prefix).addTo(requestRewriters);
    new StreamsRequestRewriter(prefix).addTo(requestRewriters);
    new ConfigAndAclRequestRewriter(prefix).addTo(requestRewriters);
    new TopicResponseRewriter(prefix).addTo(responseRewriters);
    new TransactionResponseRewriter(prefix).addTo(responseRewriters);
    new GroupResponseRewriter(prefix).addTo(responseRewriters);
    new StreamsResponseRewriter(prefix).addTo(responseRewriters);
    new ConfigAndAclResponseRewriter(prefix).addTo(responseRewriters);
  }

  @Override
  public ApiSelector selector() {
    var selector = TopicIdField.MESSAGES_WITHOUT_NAMES.or(TenantAllowList.selector());
    for (var range : requestRewriters.ranges()) {
      selector = selector.withRequests(range.key(), range.minVersion(), range.maxVersion());
    }
    for (var range : responseRewriters.ranges()) {
      selector = selector.withResponses(range.key(), range.minVersion(), range.maxVersion());
    }
    return selector;
  }

  @Override
  public CompletionStage<RequestFilterResult> onRequest(FilterContext context, ApiMessage request) {
    var response =
        TenantAllowList.allows(request, context.apiVersion())
            ? requestRewriters.apply(request, context)
            : AuthorizationErrors.responseTo(request, context.apiVersion());
    return response == null
        ? topicIdGuard.onRequest(context, request)
        : RequestFilterResult.shortCircuit(response);
  }

  @Override
  public CompletionStage<ResponseFilterResult> onResponse(
      FilterContext context, ApiMessage response) {
    return topicIdGuard
        .onResponse(context, response)
        .thenApply(
            checked -> {
              responseRewriters.apply(checked, context);
              return new Forward(checked);
            });
  }
}
