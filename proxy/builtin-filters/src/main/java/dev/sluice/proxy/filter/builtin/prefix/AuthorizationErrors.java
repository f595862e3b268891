// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;

/** Creates the response that a broker sends to a principal that lacks the permission. */
final class AuthorizationErrors {

  static final short CODE = Errors.CLUSTER_AUTHORIZATION_FAILED.code();
  static final String MESSAGE =
      "This virtual cluster is limited to its own topics, groups and transactional IDs.";

  private AuthorizationErrors() {}

  static ApiMessage responseTo(ApiMessage request, short version) {
    // Kafka's own error response cannot be built for a request for all users.
    if (request instanceof DescribeUserScramCredentialsRequestData describe
        && describe.users() == null) {
      return new DescribeUserScramCredentialsResponseData()
          .setErrorCode(CODE)
          .setErrorMessage(MESSAGE);
    }
    return switch (ApiKeys.forId(request.apiKey())) {
      case FETCH -> fetchResponse((FetchRequestData) request);
      case CREATE_DELEGATION_TOKEN,
          RENEW_DELEGATION_TOKEN,
          EXPIRE_DELEGATION_TOKEN,
          DESCRIBE_DELEGATION_TOKEN ->
          errorResponse(request, version, Errors.DELEGATION_TOKEN_AUTHORIZATION_FAILED);
      default -> errorResponse(request, version, Errors.CLUSTER_AUTHORIZATION_FAILED);
    };
  }

  static ApiMessage errorResponse(ApiMessage request, short version, Errors error) {
    return ErrorResponses.create(request, version, error.exception(MESSAGE));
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
