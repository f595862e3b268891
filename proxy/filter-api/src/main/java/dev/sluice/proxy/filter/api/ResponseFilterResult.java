// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.api;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.ApiMessage;

/** The result of filtering a response. */
public sealed interface ResponseFilterResult permits Forward, CloseConnection {

  /** Forwards the response to the next filter or the client. */
  static CompletionStage<ResponseFilterResult> forward(ApiMessage response) {
    return CompletableFuture.completedFuture(new Forward(response));
  }

  /**
   * Closes the connection. Clients reconnect and retry as if the broker had closed it.
   *
   * @param reason the reason to log
   */
  static CompletionStage<ResponseFilterResult> close(String reason) {
    return CompletableFuture.completedFuture(new CloseConnection(reason));
  }
}
