// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.api;

import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Intercepts selected requests and responses of one virtual cluster. The package documentation
 * describes the lifecycle and the threading model.
 *
 * <p>A filter may modify a message in place or replace it. It owns the message until the returned
 * stage completes, and must copy anything that it retains longer, in particular records.
 */
public interface Filter extends AutoCloseable {

  /** Returns the messages to intercept. Called once, after {@link #initialize()}. */
  ApiSelector selector();

  /**
   * Acquires the filter's resources. Runs on a separate thread with a timeout and may block. The
   * previous configuration, if any, keeps serving meanwhile.
   *
   * @throws Exception if the filter cannot start. The message is shown to the operator, and the
   *     virtual cluster fails or keeps its previous configuration.
   */
  default void initialize() throws Exception {}

  /**
   * Handles a selected request before it is sent to the broker. Must not block.
   *
   * <p>If this method throws, or the stage fails or times out, the proxy closes the connection
   * without forwarding the request.
   */
  default CompletionStage<RequestFilterResult> onRequest(
      FilterContext context, ApiMessage request) {
    return RequestFilterResult.forward(request);
  }

  /**
   * Handles a selected response before it is sent to the client. Must not block.
   *
   * <p>The response may come from the broker, a later filter or the proxy. A broker response that
   * is dropped because the proxy has already responded is not passed to filters.
   *
   * <p>If this method throws, or the stage fails or times out, the proxy closes the connection.
   *
   * @param context the context that was passed to {@link #onRequest}, if the request was also
   *     selected
   */
  default CompletionStage<ResponseFilterResult> onResponse(
      FilterContext context, ApiMessage response) {
    return ResponseFilterResult.forward(response);
  }

  /** Releases the filter's resources. Called exactly once. */
  @Override
  default void close() {}
}
