package dev.sluice.proxy.upstream;

import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.config.LimitType;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.net.TlsContexts;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.util.List;
import java.util.function.Consumer;

/** Opens broker connections with the TLS settings of one generation. Thread-safe. */
public final class BrokerConnector {

  private final ProxyContext network;
  private final Consumer<LimitType> onLimitReached;
  private final TlsContexts tlsContexts;

  public BrokerConnector(
      ProxyContext network, TlsContexts tlsContexts, Consumer<LimitType> onLimitReached) {
    this.network = network;
    this.tlsContexts = tlsContexts;
    this.onLimitReached = onLimitReached;
  }

  ProxyContext network() {
    return network;
  }

  TlsContexts tlsContexts() {
    return tlsContexts;
  }

  void recordLimitReached(LimitType limit) {
    onLimitReached.accept(limit);
  }

  /** Connects to the first reachable endpoint; see {@link ConnectAttempt#start}. */
  public Future<Channel> connect(List<Endpoint> endpoints, EventLoop eventLoop) {
    return ConnectAttempt.start(endpoints, eventLoop, this);
  }
}
