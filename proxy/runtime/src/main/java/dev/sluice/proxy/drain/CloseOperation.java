package dev.sluice.proxy.drain;

import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import dev.sluice.proxy.config.DrainConfig;
import dev.sluice.proxy.connection.ClientConnection;
import io.netty.util.concurrent.EventExecutor;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Closes the connections that an operator has selected, while the virtual cluster keeps serving.
 *
 * <p>As in a drain, each client's connections are quiesced one node at a time, so that the client
 * always has a broker available. A drain or reload may run concurrently: whichever starts to close
 * a connection first reports the result, and the earlier deadline applies.
 */
public final class CloseOperation {

  /**
   * The progress of the operation.
   *
   * @param connections the number of selected connections, including those already closing
   * @param forced completes when all have ended, with the number that were force-closed
   */
  public record Started(int connections, CompletionStage<Integer> forced) {}

  private CloseOperation() {}

  /** Starts closing the connections that are not closing yet. Call on the control thread. */
  public static Started start(
      List<ClientConnection> connections, DrainConfig config, EventExecutor controlExecutor) {
    var options =
        QuiesceOptions.of(
            QuiesceOptions.QuiesceMode.THROTTLE_AND_CLOSE,
            config.throttleTime(),
            System.nanoTime(),
            config.timeout());
    // The scheduler needs no stop: its last timer expires before the deadline.
    var scheduler =
        new DrainScheduler(
            options, config.reconnectWait(), controlExecutor, ClientConnection::quiesceOnRequest);
    var open = connections.stream().filter(connection -> !connection.isClosing()).toList();
    open.forEach(ClientConnection::markClosing);
    scheduler.start(open);
    for (var connection : open) {
      connection
          .closeFuture()
          .addListener(
              _ -> controlExecutor.execute(() -> scheduler.onConnectionClosed(connection)));
    }
    var ends =
        connections.stream()
            .map(connection -> connection.wasForceClosed().toCompletableFuture())
            .toList();
    return new Started(
        ends.size(),
        CompletableFuture.allOf(ends.toArray(CompletableFuture<?>[]::new))
            .thenApply(_ -> (int) ends.stream().filter(CompletableFuture::resultNow).count()));
  }
}
