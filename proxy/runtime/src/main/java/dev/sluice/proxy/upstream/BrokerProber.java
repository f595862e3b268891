package dev.sluice.proxy.upstream;

import dev.sluice.lifecycle.DurationFormat;
import dev.sluice.protocol.Endpoint;
import dev.sluice.protocol.MetadataProbeCodec;
import dev.sluice.proxy.net.HostResolver;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.net.SocketChannels;
import dev.sluice.proxy.upstream.StaggeredAttempts.Attempt;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.DecoderException;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.PromiseNotifier;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether brokers respond, and connects to a bootstrap server that does.
 *
 * <p>The kernel accepts connections for a hung broker, so a probe sends ApiVersions, which needs no
 * credentials. A probe needs its own connection, because a SASL listener accepts only one
 * ApiVersions request before authentication.
 *
 * <p>Thread-safe. All probes run on one event loop.
 */
final class BrokerProber {

  /** An IP address at which a server has just responded. */
  private record Responder(Endpoint endpoint, InetAddress address) {}

  /** Less than the two seconds after which kafka-python 2.0 gives up on its bootstrap server. */
  private static final long FALLBACK_DELAY_MS = 1_000;

  private final BrokerConnector connector;
  private final Duration connectTimeout;
  private final EventLoop probeLoop;
  private final List<Server> bootstrapServers;
  private final BrokerAddressCache brokers;
  private final ClusterIdentity identity;

  /** The known brokers that are not bootstrap servers. Used only on the probe loop. */
  private final Map<Endpoint, Server> fallbacks = new HashMap<>();

  BrokerProber(
      BrokerAddressCache brokers,
      ClusterIdentity identity,
      BrokerConnector connector,
      ProxyContext network) {
    this.identity = identity;
    this.brokers = brokers;
    this.connector = connector;
    this.connectTimeout = network.config().connectTimeout();
    this.probeLoop = network.workerGroup().next();
    this.bootstrapServers =
        brokers.bootstrapServers().stream().distinct().map(Server::new).toList();
  }

  /**
   * Connects to the first bootstrap server that responds to a probe now. Servers that have stopped
   * responding are probed last. If none responds, any other known broker is used. A server of
   * another Kafka cluster is the last resort, because only a connection shows whether it still is
   * one. If there is only one IP address to choose from, it is not probed.
   *
   * @return see {@link BrokerConnector#connect}; the error message lists every server
   */
  Future<Channel> connectToBootstrapServer(EventLoop eventLoop) {
    if (bootstrapServers.size() > 1 || !otherBrokers().isEmpty()) {
      return connectToResponder(eventLoop);
    }
    var endpoint = bootstrapServers.getFirst().endpoint;
    Promise<Channel> result = eventLoop.newPromise();
    HostResolver.resolve(endpoint.host(), eventLoop)
        .addListener(
            (Future<List<InetAddress>> lookup) -> {
              if (!lookup.isSuccess()) {
                result.setFailure(new ConnectException(endpoint + ": no such host"));
              } else if (lookup.getNow().size() == 1) {
                PromiseNotifier.cascade(
                    connector.connect(endpoint, lookup.getNow().getFirst(), eventLoop), result);
              } else {
                PromiseNotifier.cascade(connectToResponder(eventLoop), result);
              }
            });
    return result;
  }

  private Future<Channel> connectToResponder(EventLoop eventLoop) {
    Promise<Channel> result = eventLoop.newPromise();
    runOnProbeLoop(
        this::findResponderOrRefused,
        eventLoop,
        probe -> {
          if (probe.isSuccess()) {
            var responder = probe.getNow();
            PromiseNotifier.cascade(
                connector.connect(responder.endpoint(), responder.address(), eventLoop), result);
          } else {
            result.setFailure(probe.cause());
          }
        });
    return result;
  }

  private Future<Responder> findResponderOrRefused() {
    Promise<Responder> result = probeLoop.newPromise();
    findResponder()
        .addListener(
            (Future<Responder> probe) -> {
              if (probe.isSuccess()) {
                result.setSuccess(probe.getNow());
                return;
              }
              bootstrapServers.stream()
                  .flatMap(server -> server.refused.stream())
                  .findFirst()
                  .ifPresentOrElse(result::setSuccess, () -> result.setFailure(probe.cause()));
            });
    return result;
  }

  private List<Endpoint> otherBrokers() {
    return brokers.addresses().values().stream()
        .filter(address -> !brokers.bootstrapServers().contains(address))
        .distinct()
        .toList();
  }

  /** Uses other brokers only if every bootstrap server has failed or is overdue. */
  private Future<Responder> findResponder() {
    var others = otherBrokers();
    fallbacks.keySet().retainAll(others);
    if (others.isEmpty()) {
      return probeAny(bootstrapServers);
    }
    var all = new ArrayList<>(bootstrapServers);
    others.forEach(address -> all.add(fallbacks.computeIfAbsent(address, Server::new)));
    if (bootstrapServers.stream().allMatch(server -> server.lastFailure != null)) {
      return probeAny(all);
    }
    Promise<Responder> result = probeLoop.newPromise();
    var attempt = probeAny(bootstrapServers);
    Runnable fallBack = () -> PromiseNotifier.cascade(false, probeAny(all), result);
    var timer = probeLoop.schedule(fallBack, FALLBACK_DELAY_MS, TimeUnit.MILLISECONDS);
    attempt.addListener(
        _ -> {
          boolean fallbackPending = timer.cancel(false);
          if (attempt.isSuccess()) {
            result.trySuccess(attempt.getNow());
          } else if (fallbackPending) {
            fallBack.run();
          }
        });
    return result;
  }

  private Future<Responder> probeAny(List<Server> servers) {
    long nowNanos = System.nanoTime();
    var attempts =
        servers.stream()
            .sorted(Comparator.comparing(server -> server.isUnresponsive(nowNanos)))
            .map(server -> new Attempt<>(server.endpoint.toString(), server::probe))
            .toList();
    return StaggeredAttempts.start(attempts, _ -> {}, probeLoop);
  }

  /**
   * Probes a broker or bootstrap server.
   *
   * @param callback receives the error, or empty if the server responded, on the executor
   */
  void probe(Endpoint endpoint, EventExecutor executor, Consumer<Optional<String>> callback) {
    var server =
        bootstrapServers.stream()
            .filter(candidate -> candidate.endpoint.equals(endpoint))
            .findFirst()
            .orElseGet(() -> new Server(endpoint));
    runOnProbeLoop(
        server::probe,
        executor,
        probe ->
            callback.accept(
                Optional.ofNullable(probe.cause())
                    .map(cause -> String.valueOf(cause.getMessage()))));
  }

  /** Returns the error of a bootstrap server whose last probe failed in TLS negotiation, if any. */
  Optional<String> tlsFailure() {
    for (var server : bootstrapServers) {
      if (server.lastFailure instanceof UpstreamTlsException failure) {
        return Optional.of(server.endpoint + ": " + failure.getMessage());
      }
    }
    return Optional.empty();
  }

  private void runOnProbeLoop(
      Supplier<Future<Responder>> action,
      EventExecutor executor,
      Consumer<Future<Responder>> callback) {
    execute(
        probeLoop,
        () -> {
          var future = action.get();
          future.addListener(_ -> execute(executor, () -> callback.accept(future)));
        });
  }

  private static void execute(EventExecutor executor, Runnable task) {
    try {
      executor.execute(task);
    } catch (RejectedExecutionException _) {
      // The proxy has shut down, so nothing waits for the result.
    }
  }

  private Future<Responder> probeAddress(Endpoint endpoint, InetAddress address) {
    Promise<Responder> result = probeLoop.newPromise();
    openProbeConnection(endpoint, address)
        .addListener(
            (Future<Channel> attempt) -> {
              if (!attempt.isSuccess()) {
                result.setFailure(attempt.cause());
                return;
              }
              var channel = attempt.getNow();
              channel.config().setAutoRead(true);
              BrokerClient.probe(channel, MetadataProbeCodec::healthRequest, _ -> true)
                  .addListener(
                      response -> {
                        channel.close();
                        if (response.isSuccess()) {
                          result.setSuccess(new Responder(endpoint, address));
                        } else {
                          result.setFailure(explain(response.cause()));
                        }
                      });
            });
    return result;
  }

  /**
   * Applies the connect timeout to the TLS handshake too. The handshake timeout is long enough for
   * a reconnect storm, so it would delay the detection of a hung broker.
   */
  private Future<Channel> openProbeConnection(Endpoint endpoint, InetAddress address) {
    if (!connector.usesTls()) {
      return connector.open(endpoint, address, probeLoop);
    }
    Promise<Channel> result = probeLoop.newPromise();
    var message =
        "no TLS connection within connectTimeout of " + DurationFormat.format(connectTimeout);
    var timer =
        probeLoop.schedule(
            () -> result.tryFailure(new ConnectException(message)),
            connectTimeout.toMillis(),
            TimeUnit.MILLISECONDS);
    connector
        .open(endpoint, address, probeLoop)
        .addListener(
            (Future<Channel> attempt) -> {
              timer.cancel(false);
              if (!attempt.isSuccess()) {
                result.tryFailure(attempt.cause());
              } else if (!result.trySuccess(attempt.getNow())) {
                attempt.getNow().close();
              }
            });
    return result;
  }

  private static Throwable explain(Throwable cause) {
    if (SocketChannels.isNegotiationFailure(cause)) {
      return UpstreamTlsException.rejectedAfterHandshake(cause);
    }
    if (cause instanceof IOException && !(cause instanceof SocketTimeoutException)) {
      return new ConnectException(
          "the broker accepted the connection and closed it; if it is not restarting, check its max.connections.per.ip, which all clients of this proxy share");
    }
    return cause instanceof DecoderException
        ? new ConnectException(
            "received a non-Kafka response; the listener may require TLS (--upstream-tls or targetCluster.tls)")
        : cause;
  }

  /** The probe results of one endpoint. Changed only on the probe loop. */
  private final class Server {
    private final Endpoint endpoint;
    private @Nullable Future<Responder> pending;
    private long pendingSinceNanos;
    private @Nullable InetAddress lastResponder;

    /** An address that responded to the last probe, but that {@link ClusterIdentity} refuses. */
    private Optional<Responder> refused = Optional.empty();

    private volatile @Nullable Throwable lastFailure;

    Server(Endpoint endpoint) {
      this.endpoint = endpoint;
    }

    boolean isUnresponsive(long nowNanos) {
      return lastFailure != null
          || (pending != null
              && nowNanos - pendingSinceNanos
                  >= TimeUnit.MILLISECONDS.toNanos(StaggeredAttempts.DELAY_MS));
    }

    /** Starts a probe, or joins the one in progress so that a burst of clients causes only one. */
    Future<Responder> probe() {
      if (pending != null) {
        return pending;
      }
      refused = Optional.empty();
      var probe = BrokerConnector.resolve(endpoint, probeLoop, this::probeAddresses);
      pending = probe;
      pendingSinceNanos = System.nanoTime();
      return probe.addListener(
          _ -> {
            pending = null;
            lastFailure = probe.cause();
            if (probe.isSuccess()) {
              lastResponder = probe.getNow().address();
            }
          });
    }

    private Future<Responder> probeAddresses(List<InetAddress> addresses) {
      var ordered =
          addresses.stream()
              .sorted(Comparator.comparing(address -> !address.equals(lastResponder)))
              .toList();
      return StaggeredAttempts.start(
          BrokerConnector.attempts(ordered, this::probeUsable), _ -> {}, probeLoop);
    }

    private Future<Responder> probeUsable(InetAddress address) {
      var socketAddress = new InetSocketAddress(address, endpoint.port());
      Promise<Responder> result = probeLoop.newPromise();
      probeAddress(endpoint, address)
          .addListener(
              (Future<Responder> probe) -> {
                if (!probe.isSuccess()) {
                  identity.onUnreachable(socketAddress);
                  result.setFailure(probe.cause());
                  return;
                }
                var refusal = identity.refusal(socketAddress);
                if (refusal.isPresent()) {
                  refused = Optional.of(probe.getNow());
                  result.setFailure(new ConnectException(refusal.get()));
                } else {
                  result.setSuccess(probe.getNow());
                }
              });
      return result;
    }
  }
}
