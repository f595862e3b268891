// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.api;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Sends a filter's own requests to Kafka. Thread-safe. {@link FilterContext#upstream()} uses the
 * client's connection; the rest of this description applies to {@link
 * FilterFactoryContext#kafkaClient()}, which has a separate connection.
 *
 * <p>Requests go to a bootstrap server, without authentication and without passing any filter.
 * Addresses and names in responses are not rewritten. Requests are not routed to partition leaders
 * or coordinators, so those that need one may return a Kafka error code.
 *
 * <p>A filter may have at most {@link #MAX_IN_FLIGHT_REQUESTS} requests in flight, each limited by
 * the filter's {@code timeout}. In-flight requests fail when the filter is closed.
 */
@FunctionalInterface
public interface FilterKafkaClient {

  /** The maximum number of in-flight requests per filter. */
  int MAX_IN_FLIGHT_REQUESTS = 64;

  /** A client that fails every request. */
  FilterKafkaClient UNAVAILABLE =
      (_, _) ->
          CompletableFuture.failedStage(
              new IOException("No Kafka cluster is available in this context"));

  /**
   * Sends a request.
   *
   * @param request a request that expects a response; serialized before this method returns
   * @param version the API version of the request and the response, which the broker must support
   * @return the response, completed on a thread that must not be blocked. Fails with {@link
   *     IOException} if no broker is reachable, the connection closes or the request times out, and
   *     with {@link IllegalArgumentException} if the request is invalid.
   */
  CompletionStage<ApiMessage> send(ApiMessage request, short version);

  /**
   * Like {@link #send}, but sends the request to the given broker, such as a coordinator.
   *
   * <p>Each request opens a connection of the proxy's own, so cache the result. The connection
   * authenticates with the target cluster's discovery credentials, if there are any, and never as
   * the client. The request counts toward {@link #MAX_IN_FLIGHT_REQUESTS}, is limited by the
   * proxy's connection timeouts instead of the filter's {@code timeout}, and may complete out of
   * order. The response may have up to 4 MiB.
   */
  default CompletionStage<ApiMessage> sendTo(int nodeId, ApiMessage request, short version) {
    return UNAVAILABLE.send(request, version);
  }
}
