// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.net.NettyFutures;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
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
import java.util.function.Supplier;

/**
 * Limits the connections to a broker address that wait for their first response.
 *
 * <p>An address can lead back to the proxy in ways that {@link GatewayAddresses} cannot see, such
 * as through a load balancer or another proxy. Each connection's first request then opens another
 * connection, and none ever gets a response. This limit keeps such a loop small, even if the
 * address led to a broker a moment ago. A real broker's clients wait only until that broker answers
 * any new connection or a probe.
 *
 * <p>Thread-safe.
 */
final class UnansweredConnectionLimiter {
  static final int MAX_CONNECTIONS = 32;

  private static final String LOOP_HINT =
      "%d new connections in a row got no response; unless the broker hangs, its address may lead back to the proxy"
          .formatted(MAX_CONNECTIONS);

  /** What has happened at one address since its last response. Guarded by the limiter. */
  private static final class Unanswered {
    private final Set<Promise<Void>> waiting = new HashSet<>();

    /** The open connections that have sent a request. */
    private int connections;

    private boolean hasOverflowed;
  }

  private final Duration maxWait;
  private final Map<Endpoint, Unanswered> unanswered = new HashMap<>();

  UnansweredConnectionLimiter(Duration maxWait) {
    this.maxWait = maxWait;
  }

  /** Opens a connection now or, at the limit, once the address has responded. */
  Future<Channel> open(Endpoint address, EventLoop eventLoop, Supplier<Future<Channel>> connect) {
    Promise<Void> nextResponse = eventLoop.newPromise();
    if (!waitIfAtLimit(address, nextResponse)) {
      return connectAndWatch(address, connect);
    }
    NettyFutures.onTimeout(nextResponse, eventLoop, maxWait, () -> giveUp(address, nextResponse));
    return NettyFutures.then(nextResponse, eventLoop, _ -> connectAndWatch(address, connect));
  }

  private synchronized boolean waitIfAtLimit(Endpoint address, Promise<Void> nextResponse) {
    var state = unanswered.get(address);
    if (state == null || state.connections < MAX_CONNECTIONS) {
      return false;
    }
    state.hasOverflowed = true;
    state.waiting.add(nextResponse);
    return true;
  }

  private Future<Channel> connectAndWatch(Endpoint address, Supplier<Future<Channel>> connect) {
    var attempt = connect.get();
    return attempt.addListener(
        _ -> {
          if (attempt.isSuccess()) {
            attempt.getNow().pipeline().addLast(new FirstExchangeHandler(address));
          } else {
            onConnectFailed(address, attempt.cause());
          }
        });
  }

  /**
   * An address that cannot be reached is no loop, so the waiting connections get the same error.
   */
  void onConnectFailed(Endpoint address, Throwable cause) {
    List<Promise<Void>> waiting;
    synchronized (this) {
      var state = unanswered.get(address);
      if (state == null) {
        return;
      }
      state.hasOverflowed = false;
      waiting = List.copyOf(state.waiting);
      state.waiting.clear();
    }
    waiting.forEach(nextResponse -> nextResponse.tryFailure(cause));
  }

  private void giveUp(Endpoint address, Promise<Void> nextResponse) {
    synchronized (this) {
      var state = unanswered.get(address);
      if (state != null) {
        state.waiting.remove(nextResponse);
      }
    }
    nextResponse.tryFailure(new ConnectException(address + ": " + LOOP_HINT));
  }

  private synchronized Unanswered onFirstRequest(Endpoint address) {
    var state = unanswered.computeIfAbsent(address, _ -> new Unanswered());
    state.connections++;
    return state;
  }

  private synchronized void onClosed(Endpoint address, Unanswered state) {
    state.connections--;
    if (state.connections == 0 && !state.hasOverflowed) {
      unanswered.remove(address, state);
    }
  }

  /** Starts to count from zero, and lets the connections that wait for the address open. */
  void onResponse(Endpoint address) {
    List<Promise<Void>> waiting;
    synchronized (this) {
      var state = unanswered.remove(address);
      waiting = state == null ? List.of() : List.copyOf(state.waiting);
    }
    waiting.forEach(nextResponse -> nextResponse.trySuccess(null));
  }

  /** Returns a hint at a loop if the address has reached the limit, and has not responded since. */
  synchronized Optional<String> findLoopHint(Endpoint address) {
    var state = unanswered.get(address);
    return state != null && state.hasOverflowed ? Optional.of(LOOP_HINT) : Optional.empty();
  }

  /**
   * Reports the first request and the first response after any TLS handshake, and then leaves the
   * pipeline. An idle connection, such as one that a reload has opened in advance, cannot loop.
   */
  private final class FirstExchangeHandler extends ChannelDuplexHandler {
    private final Endpoint address;
    private boolean hasWritten;

    FirstExchangeHandler(Endpoint address) {
      this.address = address;
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
      if (!hasWritten) {
        hasWritten = true;
        var state = onFirstRequest(address);
        ctx.channel().closeFuture().addListener(_ -> onClosed(address, state));
      }
      ctx.write(message, promise);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      ctx.pipeline().remove(this);
      ctx.fireChannelRead(message);
      onResponse(address);
    }
  }
}
