// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.api;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.ApiMessage;

/** The result of filtering a request. */
public sealed interface RequestFilterResult permits Forward, ShortCircuit, CloseConnection {

  /** Forwards the request to the next filter or the broker. */
  static CompletionStage<RequestFilterResult> forward(ApiMessage request) {
    return CompletableFuture.completedFuture(new Forward(request));
  }

  /**
   * Responds without forwarding the request. The response must belong to the request's API and is
   * encoded in the request's version.
   */
  static CompletionStage<RequestFilterResult> shortCircuit(ApiMessage response) {
    return CompletableFuture.completedFuture(new ShortCircuit(response));
  }

  /**
   * Closes the connection. Clients reconnect and retry as if the broker had closed it.
   *
   * @param reason the reason to log
   */
  static CompletionStage<RequestFilterResult> close(String reason) {
    return CompletableFuture.completedFuture(new CloseConnection(reason));
  }
}
