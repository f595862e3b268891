package dev.sluice.filters.prefix;

import dev.sluice.filter.Exchange;
import dev.sluice.filter.Filter;
import dev.sluice.filter.Forward;
import dev.sluice.filter.RequestVerdict;
import dev.sluice.filter.ResponseVerdict;
import dev.sluice.filter.Wanted;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.ApiMessage;

/** Restricts a virtual cluster to one tenant's names and topic IDs. Thread-safe. */
final class TopicPrefix implements Filter {

  private final Rows requests = new Rows();
  private final Rows responses = new Rows();

  private final TopicIdGuard topicIds;

  TopicPrefix(Prefix prefix) {
    topicIds = new TopicIdGuard(prefix);
    new TopicRequests(prefix).addTo(requests);
    new TransactionRequests(prefix).addTo(requests);
    new GroupRequests(prefix).addTo(requests);
    new StreamsRequests(prefix).addTo(requests);
    new ResourceRequests(prefix).addTo(requests);
    new TopicResponses(prefix).addTo(responses);
    new TransactionResponses(prefix).addTo(responses);
    new GroupResponses(prefix).addTo(responses);
    new StreamsResponses(prefix).addTo(responses);
    new ResourceResponses(prefix).addTo(responses);
  }

  @Override
  public Wanted wanted() {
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
  public CompletionStage<RequestVerdict> onRequest(Exchange exchange, ApiMessage request) {
    var answer = requests.apply(request, exchange);
    return answer == null ? topicIds.onRequest(exchange, request) : RequestVerdict.answer(answer);
  }

  @Override
  public CompletionStage<ResponseVerdict> onResponse(Exchange exchange, ApiMessage response) {
    return topicIds
        .onResponse(exchange, response)
        .thenApply(
            checked -> {
              responses.apply(checked, exchange);
              return new Forward(checked);
            });
  }
}
