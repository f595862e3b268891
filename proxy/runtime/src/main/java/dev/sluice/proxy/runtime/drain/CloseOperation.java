// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.drain;

import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;
import dev.sluice.proxy.lifecycle.quiesce.DrainDeadline;
import dev.sluice.proxy.runtime.config.DrainConfig;
import dev.sluice.proxy.runtime.connection.ClientConnection;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes the connections that an operator has selected, while the virtual cluster keeps serving.
 *
 * <p>As in a drain, each client's connections are closed one node at a time, so that the client
 * always has a broker available. If a drain or reload runs concurrently, the earlier deadline
 * applies.
 */
public final class CloseOperation {
  private static final Logger LOG = LoggerFactory.getLogger(CloseOperation.class);

  /**
   * The progress of the operation.
   *
   * @param connections the number of selected connections, including those already closing
   * @param counts completes when all have ended
   */
  public record Started(int connections, CompletionStage<DrainCounts> counts) {}

  private CloseOperation() {}

  /** Starts closing the connections. Call on the control thread. */
  public static Started start(
      List<ClientConnection> connections, DrainConfig config, EventExecutor controlExecutor) {
    var deadline = DrainDeadline.after(System.nanoTime(), config.timeout());
    var scheduler = new DrainScheduler(deadline, config.reconnectWait(), controlExecutor);
    scheduler.close(connections);
    var ends = new ArrayList<CompletableFuture<DrainCounts>>();
    for (var connection : connections) {
      var outcome = connection.outcome().toCompletableFuture();
      ends.add(
          outcome.whenComplete(
              (counts, _) -> {
                maybeLogIncomplete(connection, counts);
                controlExecutor.execute(() -> scheduler.onConnectionClosed(connection));
              }));
    }
    var allEnded = CompletableFuture.allOf(ends.toArray(CompletableFuture<?>[]::new));
    return new Started(ends.size(), allEnded.thenApply(_ -> sum(ends)));
  }

  private static DrainCounts sum(List<CompletableFuture<DrainCounts>> ends) {
    var total = DrainCounts.NONE;
    for (var end : ends) {
      total = total.plus(end.resultNow());
    }
    return total;
  }

  private static void maybeLogIncomplete(ClientConnection connection, DrainCounts counts) {
    if (!counts.hasCompletedEverything()) {
      var info = connection.info();
      connection
          .withLogKeys(LOG.atWarn())
          .addKeyValue("clientId", info.clientId())
          .addKeyValue("lostRequests", counts.lostRequests())
          .log("Connection {} closed before its requests completed", info.id());
    }
  }
}
