package dev.sluice.proxy;

import dev.sluice.protocol.Endpoint;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.util.List;
import java.util.function.Consumer;

/** Reaches brokers in the way of one generation. Safe for use from every thread. */
final class BrokerConnector {

  private final NetworkContext engine;
  private final Consumer<LimitType> limits;
  private volatile TlsContexts encryption = TlsContexts.NONE;

  /**
   * @param limits hears which of them were reached
   */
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

  /** An attempt took as long as it may. */
  void reached(LimitType limit) {
    limits.accept(limit);
  }

  /** Speaks like this, from before the first connection on. */
  void speak(TlsContexts way) {
    encryption = way;
  }

  /** As {@link Dial#to}. */
  Future<Channel> to(List<Endpoint> endpoints, EventLoop loop) {
    return Dial.to(endpoints, loop, this);
  }
}
