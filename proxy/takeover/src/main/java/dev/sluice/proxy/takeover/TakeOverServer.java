// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.takeover;

import dev.sluice.proxy.runtime.Proxy;
import dev.sluice.proxy.runtime.TakeOverControl;
import dev.sluice.proxy.runtime.cluster.VirtualClusterStatus;
import dev.sluice.proxy.runtime.metrics.LogRateLimiter;
import dev.sluice.proxy.runtime.net.Transport;
import dev.sluice.proxy.runtime.net.UnexpectedErrors;
import dev.sluice.proxy.takeover.TakeOverMessage.MessageType;
import io.netty.channel.unix.FileDescriptor;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The old process's side of a take-over: waits for a request, passes the listening sockets, and
 * stops the proxy once the new process serves. Until then it changes nothing that clients can see.
 *
 * <p>Runs on its own threads. Thread-safe.
 */
public final class TakeOverServer implements AutoCloseable {

  /** How long to wait for a reload or drain to end, and then for the new process to serve. */
  static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** Lets the last accepted connections finish their handshakes before the drain closes them. */
  private static final Duration DRAIN_DELAY = Duration.ofSeconds(1);

  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(50);
  private static final Duration WARNING_INTERVAL = Duration.ofSeconds(10);
  private static final int BACKLOG = 1024;
  private static final int MAX_ADDRESS_BYTES = 128;
  private static final Logger LOG = LoggerFactory.getLogger(TakeOverServer.class);

  private final Proxy proxy;
  private final ManagementEndpoint management;
  private final String bindAddress;
  private final Predicate<String> isAuthorized;
  private final Duration timeout;

  /** The take-over that is in progress or has succeeded. */
  private final AtomicReference<@Nullable TakeOverConnection> active = new AtomicReference<>();

  private volatile @Nullable Socket listener;
  private final LogRateLimiter<String> logLimiter =
      new LogRateLimiter<>(WARNING_INTERVAL, System::nanoTime);

  /**
   * Creates a server that is not listening yet.
   *
   * @param bindAddress the address of the management API
   * @param isAuthorized tests the token of a request, which is empty if it has none
   */
  public TakeOverServer(
      Proxy proxy,
      ManagementEndpoint management,
      String bindAddress,
      Predicate<String> isAuthorized) {
    this(proxy, management, bindAddress, isAuthorized, TIMEOUT);
  }

  TakeOverServer(
      Proxy proxy,
      ManagementEndpoint management,
      String bindAddress,
      Predicate<String> isAuthorized,
      Duration timeout) {
    this.proxy = proxy;
    this.management = management;
    this.bindAddress = bindAddress;
    this.isAuthorized = isAuthorized;
    this.timeout = timeout;
  }

  /** Starts listening if the platform supports take-overs. A failure is only logged. */
  public synchronized void start() {
    if (!Transport.canPassSockets()) {
      return;
    }
    Socket socket = null;
    try {
      socket = Socket.newSocketDomain();
      socket.bind(TakeOverAddress.create(managementAddress()));
      socket.listen(BACKLOG);
    } catch (IOException | RuntimeException e) {
      if (socket != null) {
        SocketDescriptors.close(socket);
      }
      UnexpectedErrors.logStackTrace(e);
      LOG.atWarn().log("This process cannot be replaced with --take-over: {}", e.getMessage());
      return;
    }
    var bound = socket;
    listener = bound;
    Thread.ofPlatform().daemon().name("sluice-take-over-acceptor").start(() -> acceptAll(bound));
  }

  private InetSocketAddress managementAddress() {
    return new InetSocketAddress(bindAddress, management.port());
  }

  private void acceptAll(Socket socket) {
    try {
      while (listener != null) {
        try {
          int fd = socket.accept(new byte[MAX_ADDRESS_BYTES]);
          if (fd < 0) {
            Libc.poll(socket.intValue(), Libc.POLLIN, -1);
          } else {
            onAccepted(new TakeOverConnection(new Socket(fd)));
          }
        } catch (IOException e) {
          LOG.atDebug().setCause(e).log("Cannot accept a take-over request");
          Thread.sleep(RETRY_INTERVAL);
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } finally {
      synchronized (this) {
        listener = null;
        SocketDescriptors.close(socket);
      }
    }
  }

  private void onAccepted(TakeOverConnection connection) {
    // Nothing is read from other users, so they cannot keep this thread busy.
    if (!connection.isSameUser()) {
      connection.close();
      if (logLimiter.tryAcquire("other user").isPresent()) {
        LOG.atWarn()
            .addKeyValue("pid", connection.peerPid())
            .addKeyValue("uid", connection.peerUid())
            .log("Refused a take-over by another user");
      }
      return;
    }
    try {
      connection.setTimeout(REQUEST_TIMEOUT);
      authorize(connection.receive());
      var other = active.compareAndExchange(null, connection);
      if (other != null) {
        throw new TakeOverException("Process " + other.peerPid() + " is already taking over.");
      }
      Thread.ofPlatform().daemon().name("sluice-take-over").start(() -> run(connection));
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      active.compareAndSet(connection, null);
      refuse(connection, e);
    }
  }

  private void authorize(TakeOverMessage request) {
    if (request.version() != TakeOverMessage.VERSION || request.type() != MessageType.REQUEST) {
      throw new TakeOverException(
          "The running proxy supports only version "
              + TakeOverMessage.VERSION
              + " of the take-over protocol. Stop it and start the new release instead.");
    }
    if (!isAuthorized.test(Objects.requireNonNullElse(request.token(), ""))) {
      throw new TakeOverException(
          "The token is missing or invalid. Set management.tokenFile to a file that contains the running proxy's token.");
    }
  }

  private void run(TakeOverConnection connection) {
    LOG.atInfo().log("Process {} is taking over; still serving", connection.peerPid());
    try {
      sendOffer(connection, suspend());
      connection.receive(this::checkNotStopping).expect(MessageType.PREPARED);
      checkNotStopping();
      connection.send(TakeOverMessage.of(MessageType.PROCEED));
      connection.receive().expect(MessageType.SERVING);
    } catch (IOException | InterruptedException | RuntimeException | OutOfMemoryError e) {
      proxy.takeOver().resume();
      active.set(null);
      refuse(connection, e);
      return;
    }
    finish(connection);
  }

  private TakeOverControl.State suspend() throws InterruptedException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    while (System.nanoTime() - deadlineNanos < 0) {
      checkNotStopping();
      var state = proxy.takeOver().suspend().toCompletableFuture().join();
      if (state.isPresent()) {
        return state.get();
      }
      Thread.sleep(RETRY_INTERVAL);
    }
    throw new TakeOverException(
        "A virtual cluster is still starting, reloading or draining. Try again when it has finished.");
  }

  private void checkNotStopping() {
    if (proxy.isStopping()) {
      throw new TakeOverException("The running proxy is shutting down.");
    }
  }

  private void sendOffer(TakeOverConnection connection, TakeOverControl.State state)
      throws IOException {

    var readyClusters =
        clusterNames(status -> management.readiness(status.lifecycle().name()).ready());
    var connectedClusters = clusterNames(status -> status.upstream().isAnyReachable());
    var copies = new ArrayList<FileDescriptor>();
    try {
      copies.add(SocketDescriptors.duplicate(SocketDescriptors.findListener(managementAddress())));
      for (var socket : state.sockets()) {
        copies.add(SocketDescriptors.duplicate(socket));
      }
      checkNotStopping(); // The management socket closes only after a shutdown.
      connection.setTimeout(timeout);
      connection.send(
          TakeOverMessage.of(
              new TakeOverMessage.Offer(
                  state.sockets().size(),
                  management.readiness().ready(),
                  readyClusters,
                  connectedClusters,
                  state.routing(),
                  state.clusterIds(),
                  state.drained(),
                  state.crls(),
                  management.appliedCrls(),
                  management.runningDigests(),
                  state.failingClients())));
      for (var copy : copies) {
        connection.send(copy);
      }
    } finally {
      copies.forEach(SocketDescriptors::close);
    }
  }

  private List<String> clusterNames(Predicate<VirtualClusterStatus> condition) {
    return proxy.virtualClusters().stream()
        .filter(condition)
        .map(status -> status.lifecycle().name())
        .toList();
  }

  private static void refuse(TakeOverConnection connection, Throwable failure) {
    var reason =
        switch (failure) {
          case IOException e -> connection.describe(e);
          case TakeOverException e -> String.valueOf(e.getMessage());
          default -> failure.toString();
        };
    try (connection) {
      connection.setTimeout(Duration.ZERO);
      connection.send(TakeOverMessage.refused(reason));
    } catch (IOException | OutOfMemoryError _) {
      // The new process fails when it finds the connection closed.
    }
    if (!(failure instanceof TakeOverException)) {
      UnexpectedErrors.logStackTrace(failure);
    }
    LOG.atWarn()
        .log(
            "The take-over by process {} failed, and this process keeps its ports. {}{}",
            connection.peerPid(),
            reason,
            failure instanceof SocketTimeoutException
                ? " Kill it if it is still running, because it may hold copies of the sockets."
                : "");
  }

  /** The management API goes first, so that this process never answers that it is not ready. */
  private void finish(TakeOverConnection connection) {
    LOG.atInfo().log("Process {} is serving; closing the ports", connection.peerPid());
    try (connection) {
      proxy.takeOver().closeListeners().toCompletableFuture().join();
      long drainAtNanos = System.nanoTime() + DRAIN_DELAY.toNanos();
      management.stopAccepting();
      close();
      try {
        connection.send(TakeOverMessage.of(MessageType.DONE));
      } catch (IOException e) {
        LOG.atWarn().log("Cannot confirm the take-over. {}", connection.describe(e));
      }
      Thread.sleep(Duration.ofNanos(drainAtNanos - System.nanoTime()));
    } catch (InterruptedException | CompletionException _) {
      // The proxy has already shut down.
    } finally {
      var _ = proxy.stop("process " + connection.peerPid() + " has taken over", Duration.ZERO);
    }
  }

  /** Stops waiting for requests. A take-over in progress ends when the proxy stops. */
  @Override
  public synchronized void close() {
    var socket = listener;
    listener = null;
    if (socket != null) {
      try {
        socket.shutdown(); // Wakes the acceptor, which closes it. This socket is never shared.
      } catch (IOException e) {
        LOG.atDebug().setCause(e).log("Cannot shut down the take-over socket");
      }
    }
  }
}
