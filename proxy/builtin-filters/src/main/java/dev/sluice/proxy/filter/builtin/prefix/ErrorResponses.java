// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractRequest;

/** Creates error responses with Kafka's own code, which knows what each version must contain. */
final class ErrorResponses {

  private ErrorResponses() {}

  static ApiMessage create(ApiMessage request, short version, ApiException error) {
    // Kafka can wrap a request of any API only by parsing it.
    var bytes = MessageUtil.toByteBufferAccessor(request, version);
    var wrapped =
        AbstractRequest.parseRequest(ApiKeys.forId(request.apiKey()), version, bytes).request;
    return wrapped.getErrorResponse(0, error).data();
  }
}
