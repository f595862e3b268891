// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.state;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps {@code acks=0} requests in order when the proxy makes their producer reconnect.
 * Thread-safe, and shared by all generations of a virtual cluster.
 *
 * <p>A broker processes one request at a time on each connection, so it can be far behind a
 * producer that does not wait for responses. The producer's new connection would overtake that
 * backlog. It therefore waits until the broker has closed the previous one.
 *
 * <p>A producer is recognized by its address and client ID, so other clients with the same values
 * wait too.
 */
public final class ReconnectBarrier {

  private final Map<ClientRoute, CompletableFuture<Void>> backlogs = new ConcurrentHashMap<>();

  /**
   * Delays the client's new connections to the same node.
   *
   * @param processed ends the delay; the caller must complete it within a limited time
   */
  public void add(ClientRoute key, CompletableFuture<Void> processed) {

    var merged = backlogs.merge(key, processed, CompletableFuture::allOf);
    var _ = merged.whenComplete((_, _) -> backlogs.remove(key, merged));
  }

  /** Returns the stage that a new connection must wait for, if any. It completes on any thread. */
  public Optional<CompletionStage<Void>> find(ClientRoute key) {
    return Optional.ofNullable(backlogs.get(key));
  }
}
