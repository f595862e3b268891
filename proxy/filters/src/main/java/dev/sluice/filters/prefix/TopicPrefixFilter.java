package dev.sluice.filters.prefix;

import dev.sluice.filter.ApiSelector;
import dev.sluice.filter.FilterContext;
import dev.sluice.filter.Forward;
import dev.sluice.filter.InlineFilter;
import dev.sluice.filter.RequestFilterResult;
import dev.sluice.filter.ResponseFilterResult;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Restricts a virtual cluster to one tenant's resources. Thread-safe. */
final class TopicPrefixFilter implements InlineFilter {

  private final RewriterTable requestRewriters = new RewriterTable();
  private final RewriterTable responseRewriters = new RewriterTable();

  private final TopicIdGuard topicIdGuard;
  private final ProducerIdGuard producerIdGuard;

  TopicPrefixFilter(TenantPrefix prefix) {
    topicIdGuard = new TopicIdGuard(prefix);
    producerIdGuard = new ProducerIdGuard(prefix);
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
    var selector =
        TopicIdField.MESSAGES_WITHOUT_NAMES
            .or(TenantAllowList.selector())
            .or(ProducerIdGuard.SELECTOR);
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
    if (response != null) {
      return RequestFilterResult.shortCircuit(response);
    }
    if (request instanceof TxnOffsetCommitRequestData commit) {
      return onTxnOffsetCommit(context, commit);
    }
    producerIdGuard.onRequest(context, request);
    return topicIdGuard.onRequest(context, request);
  }

  @Override
  public boolean tryFilterRequest(FilterContext context, ApiMessage request) {
    return isForwarded(onRequest(context, request), request);
  }

  @Override
  public boolean tryFilterResponse(FilterContext context, ApiMessage response) {
    return isForwarded(onResponse(context, response), response);
  }

  /** Returns false in particular if a topic ID is not cached, because an inline lookup fails. */
  @SuppressWarnings("ReferenceEquality") // Only changes in place are forwarded.
  private static boolean isForwarded(CompletionStage<?> stage, ApiMessage message) {
    var result = stage.toCompletableFuture();
    return result.state() == Future.State.SUCCESS
        && result.resultNow() instanceof Forward(var body)
        && body == message;
  }

  private CompletionStage<RequestFilterResult> onTxnOffsetCommit(
      FilterContext context, TxnOffsetCommitRequestData request) {
    return producerIdGuard
        .verify(context, request)
        .thenCompose(
            error -> {
              if (error == Errors.NONE) {
                return topicIdGuard.onRequest(context, request);
              }
              var response =
                  AuthorizationErrors.errorResponse(request, context.apiVersion(), error);
              responseRewriters.apply(response, context);
              return RequestFilterResult.shortCircuit(response);
            });
  }

  @Override
  public CompletionStage<ResponseFilterResult> onResponse(
      FilterContext context, ApiMessage response) {
    producerIdGuard.onResponse(context, response);
    return topicIdGuard
        .onResponse(context, response)
        .thenApply(
            checked -> {
              responseRewriters.apply(checked, context);
              return new Forward(checked);
            });
  }
}
