package dev.sluice.proxy;

import dev.sluice.protocol.Endpoint;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.util.List;
import java.util.function.Consumer;

/** Opens broker connections with the TLS settings of one generation. Thread-safe. */
final class BrokerConnector {

  private final NetworkContext engine;
  private final Consumer<LimitType> limits;
  private volatile TlsContexts encryption = TlsContexts.NONE;

  BrokerConnector(NetworkContext engine, Consumer<LimitType> limits) {
    this.engine = engine;
    this.limits = limits;
  }

  NetworkContext engine() {
    return engine;
  }

  TlsContexts encryption() {
    return encryption;
  }

  void reached(LimitType limit) {
    limits.accept(limit);
  }

  /** Must be called before the first connection is opened. */
  void speak(TlsContexts way) {
    encryption = way;
  }

  /** Connects to the first reachable endpoint; see {@link Dial#to}. */
  Future<Channel> to(List<Endpoint> endpoints, EventLoop loop) {
    return Dial.to(endpoints, loop, this);
  }
}
