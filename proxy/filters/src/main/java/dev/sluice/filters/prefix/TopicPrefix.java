package dev.sluice.filters.prefix;

import dev.sluice.filter.ApiSelector;
import dev.sluice.filter.Filter;
import dev.sluice.filter.FilterContext;
import dev.sluice.filter.Forward;
import dev.sluice.filter.RequestFilterResult;
import dev.sluice.filter.ResponseFilterResult;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.ApiMessage;

/** Restricts a virtual cluster to one tenant's names and topic IDs. Thread-safe. */
final class TopicPrefix implements Filter {

  private final RewriterTable requests = new RewriterTable();
  private final RewriterTable responses = new RewriterTable();

  private final TopicIdGuard topicIds;

  TopicPrefix(Prefix prefix) {
    topicIds = new TopicIdGuard(prefix);
    new TopicRequestRewriter(prefix).addTo(requests);
    new TransactionRequestRewriter(prefix).addTo(requests);
    new GroupRequestRewriter(prefix).addTo(requests);
    new StreamsRequestRewriter(prefix).addTo(requests);
    new ResourceRequestRewriter(prefix).addTo(requests);
    new TopicResponseRewriter(prefix).addTo(responses);
    new TransactionResponseRewriter(prefix).addTo(responses);
    new GroupResponseRewriter(prefix).addTo(responses);
    new StreamsResponseRewriter(prefix).addTo(responses);
    new ResourceResponseRewriter(prefix).addTo(responses);
  }

  @Override
  public ApiSelector wanted() {
    var wanted = TopicIdField.MESSAGES_WITHOUT_NAMES;
    for (var range : requests.ranges()) {
      wanted = wanted.andRequests(range.key(), range.oldest(), range.newest());
    }
    for (var range : responses.ranges()) {
      wanted = wanted.andResponses(range.key(), range.oldest(), range.newest());
    }
    return wanted;
  }

  @Override
  public CompletionStage<RequestFilterResult> onRequest(
      FilterContext exchange, ApiMessage request) {
    var answer = requests.apply(request, exchange);
    return answer == null
        ? topicIds.onRequest(exchange, request)
        : RequestFilterResult.answer(answer);
  }

  @Override
  public CompletionStage<ResponseFilterResult> onResponse(
      FilterContext exchange, ApiMessage response) {
    return topicIds
        .onResponse(exchange, response)
        .thenApply(
            checked -> {
              responses.apply(checked, exchange);
              return new Forward(checked);
            });
  }
}
