// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.net.NettyFutures;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.net.ConnectException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the connections to a broker address that has never responded.
 *
 * <p>An address can lead back to the proxy in ways that {@link GatewayAddresses} cannot see, such
 * as through an undeclared load balancer or another proxy. Each connection then opens another, and
 * none ever gets a response. This limit keeps such a loop small. It costs a real broker's clients
 * only the wait for that broker's first response, after which the address has no limit.
 *
 * <p>Thread-safe.
 */
final class UnansweredConnectionLimiter {
  static final int MAX_CONNECTIONS = 32;

  /** Bounds the memory if brokers keep changing their addresses. */
  private static final int MAX_REMEMBERED_ADDRESSES = 10_000;

  private static final String LOOP_HINT =
      "the address has never responded, although %d connections were open; unless the broker hangs, its advertised.listeners may lead back to the proxy"
          .formatted(MAX_CONNECTIONS);

  /** The connections to one address that has not responded. Guarded by the limiter. */
  private static final class Unanswered {
    private final Set<Promise<Void>> waiting = new HashSet<>();
    private int connections;
    private boolean hasOverflowed;
  }

  private final Duration maxWait;
  private final Set<Endpoint> responded = ConcurrentHashMap.newKeySet();
  private final Map<Endpoint, Unanswered> unanswered = new HashMap<>();

  UnansweredConnectionLimiter(Duration maxWait) {
    this.maxWait = maxWait;
  }

  /** Opens a connection now or, at the limit, once the address has responded. */
  Future<Channel> open(Endpoint address, EventLoop eventLoop, Supplier<Future<Channel>> connect) {
    if (responded.contains(address)) {
      return connect.get();
    }
    Promise<Void> firstResponse = eventLoop.newPromise();
    Unanswered counted = countOrWait(address, firstResponse);
    if (counted != null) {
      return connect
          .get()
          .addListener((Future<Channel> attempt) -> watch(address, counted, attempt));
    }
    NettyFutures.onTimeout(firstResponse, eventLoop, maxWait, () -> giveUp(address, firstResponse));
    return NettyFutures.then(firstResponse, eventLoop, _ -> connect.get());
  }

  /** Counts a connection, or returns null if it must wait for the promise. */
  private synchronized @Nullable Unanswered countOrWait(
      Endpoint address, Promise<Void> firstResponse) {
    if (responded.contains(address)) {
      firstResponse.setSuccess(null);
      return null;
    }
    var state = unanswered.computeIfAbsent(address, _ -> new Unanswered());
    if (state.connections < MAX_CONNECTIONS) {
      state.connections++;
      return state;
    }
    state.hasOverflowed = true;
    state.waiting.add(firstResponse);
    return null;
  }

  private void watch(Endpoint address, Unanswered state, Future<Channel> attempt) {
    if (attempt.isSuccess()) {
      attempt.getNow().pipeline().addLast(new FirstResponseHandler(address));
      attempt.getNow().closeFuture().addListener(_ -> release(state));
    } else {
      onConnectFailed(address, state, attempt.cause());
    }
  }

  private synchronized void release(Unanswered state) {
    state.connections--;
  }

  /**
   * An address that cannot be reached is no loop, so the waiting connections get the same error.
   */
  private void onConnectFailed(Endpoint address, Unanswered state, Throwable cause) {
    List<Promise<Void>> waiting;
    synchronized (this) {
      state.connections--;
      state.hasOverflowed = false;
      waiting = List.copyOf(state.waiting);
      state.waiting.clear();
      if (state.connections == 0) {
        unanswered.remove(address, state);
      }
    }
    waiting.forEach(firstResponse -> firstResponse.tryFailure(cause));
  }

  private void giveUp(Endpoint address, Promise<Void> firstResponse) {
    synchronized (this) {
      var state = unanswered.get(address);
      if (state != null) {
        state.waiting.remove(firstResponse);
      }
    }
    firstResponse.tryFailure(new ConnectException(address + ": " + LOOP_HINT));
  }

  /** Lifts the limit for an address, and lets the connections that wait for it open. */
  void onResponse(Endpoint address) {
    List<Promise<Void>> waiting;
    synchronized (this) {
      if (responded.size() >= MAX_REMEMBERED_ADDRESSES) {
        responded.clear();
      }
      responded.add(address);
      var state = unanswered.remove(address);
      waiting = state == null ? List.of() : List.copyOf(state.waiting);
    }
    waiting.forEach(firstResponse -> firstResponse.trySuccess(null));
  }

  /** Returns a hint at a loop if the address has reached the limit, and has still not responded. */
  synchronized Optional<String> findLoopHint(Endpoint address) {
    var state = unanswered.get(address);
    return state != null && state.hasOverflowed ? Optional.of(LOOP_HINT) : Optional.empty();
  }

  /** Reports the first bytes after any TLS handshake, and then leaves the pipeline. */
  private final class FirstResponseHandler extends ChannelInboundHandlerAdapter {
    private final Endpoint address;

    FirstResponseHandler(Endpoint address) {
      this.address = address;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      ctx.pipeline().remove(this);
      ctx.fireChannelRead(message);
      onResponse(address);
    }
  }
}
