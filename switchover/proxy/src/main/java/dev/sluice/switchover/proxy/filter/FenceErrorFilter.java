package dev.sluice.switchover.proxy.filter;

import dev.sluice.filter.ApiSelector;
import dev.sluice.filter.FilterContext;
import dev.sluice.filter.InlineFilter;
import dev.sluice.filter.ResponseFilterResult;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Turns the error of the source's fence, MESSAGE_TOO_LARGE, into NOT_ENOUGH_REPLICAS, which
 * producers retry. Both errors mean that nothing was appended. Thread-safe.
 */
record FenceErrorFilter(BooleanSupplier mayBeFenced) implements InlineFilter {

  @Override
  public ApiSelector selector() {
    return ApiSelector.NONE.withResponses(ApiKeys.PRODUCE);
  }

  @Override
  public boolean tryFilterRequest(FilterContext context, ApiMessage request) {
    return true;
  }

  @Override
  public boolean tryFilterResponse(FilterContext context, ApiMessage response) {
    for (var topic : ((ProduceResponseData) response).responses()) {
      for (var result : topic.partitionResponses()) {
        if (result.errorCode() == Errors.MESSAGE_TOO_LARGE.code() && mayBeFenced.getAsBoolean()) {
          result
              .setErrorCode(Errors.NOT_ENOUGH_REPLICAS.code())
              .setErrorMessage("The topic is fenced during a switchover.");
        }
      }
    }
    return true;
  }

  @Override
  public CompletionStage<ResponseFilterResult> onResponse(
      FilterContext context, ApiMessage response) {
    var _ = tryFilterResponse(context, response);
    return ResponseFilterResult.forward(response);
  }
}
