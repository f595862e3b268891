package dev.sluice.filters.prefix;

import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.FetchResponse;

/** Creates the response that a broker sends to a principal that lacks the permission. */
final class AuthorizationErrors {

  static final short CODE = Errors.CLUSTER_AUTHORIZATION_FAILED.code();
  static final String MESSAGE =
      "This virtual cluster is limited to its own topics, groups and transactional IDs.";

  private AuthorizationErrors() {}

  static ApiMessage responseTo(ApiMessage request, short version) {
    return switch (ApiKeys.forId(request.apiKey())) {
      case FETCH -> fetchResponse((FetchRequestData) request);
      // Kafka's own error response cannot be built for a request for all users.
      case DESCRIBE_USER_SCRAM_CREDENTIALS ->
          new DescribeUserScramCredentialsResponseData()
              .setErrorCode(CODE)
              .setErrorMessage(MESSAGE);
      case CREATE_DELEGATION_TOKEN,
          RENEW_DELEGATION_TOKEN,
          EXPIRE_DELEGATION_TOKEN,
          DESCRIBE_DELEGATION_TOKEN ->
          errorResponse(request, version, Errors.DELEGATION_TOKEN_AUTHORIZATION_FAILED);
      default -> errorResponse(request, version, Errors.CLUSTER_AUTHORIZATION_FAILED);
    };
  }

  /** Kafka can wrap a request of any API only by parsing it. */
  static ApiMessage errorResponse(ApiMessage request, short version, Errors error) {
    var bytes = MessageUtil.toByteBufferAccessor(request, version);
    return AbstractRequest.parseRequest(ApiKeys.forId(request.apiKey()), version, bytes)
        .request
        .getErrorResponse(0, error.exception(MESSAGE))
        .data();
  }

  private static FetchResponseData fetchResponse(FetchRequestData request) {
    var response = new FetchResponseData();
    for (var topic : request.topics()) {
      var result =
          new FetchResponseData.FetchableTopicResponse()
              .setTopic(topic.topic())
              .setTopicId(topic.topicId());
      for (var partition : topic.partitions()) {
        result
            .partitions()
            .add(
                FetchResponse.partitionResponse(
                    partition.partition(), Errors.TOPIC_AUTHORIZATION_FAILED));
      }
      response.responses().add(result);
    }
    return response;
  }
}
