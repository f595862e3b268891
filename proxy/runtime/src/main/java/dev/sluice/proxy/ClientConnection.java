package dev.sluice.proxy;

import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import dev.sluice.protocol.ApiRegistry;
import dev.sluice.proxy.RemainingConnection.Wait;
import io.netty.buffer.ByteBuf;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * A client connection together with the upstream connection that serves it.
 *
 * <p>Holds the current generation and decides whether the client is read. {@link BrokerConnection}
 * writes requests, {@link ResponseWriter} writes responses, {@link GenerationSwitch} handles drains
 * and reloads, and {@link ConnectionCloser} closes both channels.
 *
 * <p>Both channels share one event loop. Methods must be called on it unless noted otherwise.
 */
final class ClientConnection {

  /** A reason to suspend reads from the client. */
  enum Pause {
    DIALLING(1),
    UPSTREAM_FULL(2),
    IN_FLIGHT_FULL(4),
    QUIESCING(8),
    FILTERING(16);

    private final int bit;

    Pause(int bit) {
      this.bit = bit;
    }
  }

  private final OptionalInt node;
  private final SocketChannel client;
  private final InFlightRequests inFlight = new InFlightRequests();
  private final HalfFrame asking = new HalfFrame();
  private final HalfFrame answering = new HalfFrame();
  private final ClientInfo introduction;
  private final ResponseWriter clientSide;
  private final BrokerConnection brokerSide;
  private final ConnectionCloser parting;
  private final GenerationSwitch quiet;
  private final ConnectionFilters filtering;
  private final RequestHandler requests;

  private NodeAddressMapping gateway;
  private volatile InetSocketAddress from;
  private int pauses;

  /** Whether a task that clears {@link Pause#QUIESCING} is scheduled. */
  private boolean readingOn;

  private volatile Generation generation;
  private volatile long movedAt = System.nanoTime();

  ClientConnection(Generation generation, GatewayEndpoint entrance, AcceptedConnection arrival) {
    this.generation = generation;
    this.gateway = entrance.gateway();
    this.node = entrance.node(arrival);
    this.client = arrival.client();
    this.from = arrival.from();
    this.introduction = new ClientInfo(node);
    this.filtering = new ConnectionFilters(this);
    this.clientSide = new ResponseWriter(this);
    this.brokerSide = new BrokerConnection(this);
    this.parting = new ConnectionCloser(this);
    this.quiet = new GenerationSwitch(this);
    this.requests = new RequestHandler(this, generation.limits());
    if (entrance.names().isEmpty()) {
      ProxyProtocolDetector.read(client, gateway.proxyProtocol(), this::camePast, this::refuse);
    }
    generation.encryption().speakWith(client, gateway, generation.engine());
    client.pipeline().addLast(requests);
  }

  /** Returns the generation that currently serves this connection. Thread-safe. */
  Generation generation() {
    return generation;
  }

  NodeAddressMapping gateway() {
    return gateway;
  }

  /** Returns the requested node, or empty for a bootstrap connection. */
  OptionalInt node() {
    return node;
  }

  SocketChannel client() {
    return client;
  }

  /** Returns the client's address, from the PROXY protocol header if present. Thread-safe. */
  InetSocketAddress from() {
    return from;
  }

  private void camePast(InetSocketAddress client) {
    from = client;
  }

  private void refuse(String why) {
    end(DisconnectCause.BAD_REQUEST, why);
  }

  InFlightRequests inFlight() {
    return inFlight;
  }

  HalfFrame asking() {
    return asking;
  }

  HalfFrame answering() {
    return answering;
  }

  ClientInfo introduction() {
    return introduction;
  }

  ResponseWriter clientSide() {
    return clientSide;
  }

  BrokerConnection brokerSide() {
    return brokerSide;
  }

  ConnectionCloser parting() {
    return parting;
  }

  GenerationSwitch quiet() {
    return quiet;
  }

  ConnectionFilters filtering() {
    return filtering;
  }

  RequestHandler requests() {
    return requests;
  }

  boolean isEnding() {
    return parting.isEnding();
  }

  /** Describes what currently keeps this connection from draining. */
  RemainingConnection straggler(long now) {
    boolean answerDue = inFlight.awaitsAnswer();
    long position = answerDue ? inFlight.answeredPosition() : inFlight.writtenPosition();
    boolean asks = !inFlight.isEmpty();
    var since = Duration.ofNanos(now - (asks ? inFlight.askedAt(position) : movedAt));
    var api =
        asks ? Optional.of(ApiRegistry.name(inFlight.apiKey(position))) : Optional.<String>empty();
    Wait wait;
    if (brokerSide.isDialling()) {
      wait = Wait.BROKER;
    } else if (asks) {
      wait = answerDue ? Wait.ANSWER : Wait.READING;
    } else {
      wait = parting.hasSaidEnd() ? Wait.CLIENT : Wait.TURN;
    }
    return new RemainingConnection(introduction.clientId(), from, wait, api, since, unanswered());
  }

  /** Returns the number of in-flight requests, including unwritten {@code acks=0} requests. */
  int unanswered() {
    return inFlight.size() + brokerSide.oneWayPending();
  }

  /**
   * Quiesces and closes the connection, or tightens the deadline if already quiescing. Thread-safe.
   */
  void mark(QuiesceOptions terms) {
    client.eventLoop().execute(() -> quiet.mark(terms));
  }

  /** Moves the deadline earlier if the connection is quiescing. Thread-safe. */
  void tighten(QuiesceOptions terms) {
    client.eventLoop().execute(() -> quiet.tighten(terms));
  }

  /**
   * Moves this connection to another generation without disconnecting the client. Thread-safe.
   *
   * <p>A new upstream connection is opened first if needed. Reads are then suspended until nothing
   * is in flight, the generation is replaced, and reads resume.
   *
   * <p>The switch is impossible if the gateway was removed, or if the upstream settings changed and
   * the client has authenticated or no broker is reachable. The connection is then drained instead.
   * A closing connection is not switched, and a newer switch replaces a pending one.
   *
   * @param terms the deadlines; the mode is ignored
   */
  void switchTo(Generation next, QuiesceOptions terms) {
    client.eventLoop().execute(() -> quiet.switchTo(next, terms));
  }

  /**
   * Closes the connection immediately. Thread-safe.
   *
   * @return a future that completes once the lost requests have been reported to the generation
   */
  Future<?> force() {
    return client
        .eventLoop()
        .submit(
            () -> {
              quiet.cut();
              parting.cut();
            });
  }

  /** Closes the connection if an idle or partial frame timeout has expired. Thread-safe. */
  void checkIdle(long now, NetworkConfig network) {
    if (parting.mayBeIdle(now, network)) {
      client.eventLoop().execute(() -> parting.endIfIdle(now, network));
    }
  }

  /** Closes both channels gracefully, and logs the reason unless it is null. */
  void end(DisconnectCause cause, @Nullable String why) {
    parting.end(cause, why);
  }

  void moved(long now) {
    movedAt = now;
  }

  /** Returns the {@link System#nanoTime} of the last activity on either channel. */
  long movedAt() {
    return movedAt;
  }

  boolean isQuiescing() {
    return isPausedFor(Pause.QUIESCING);
  }

  private boolean isPausedFor(Pause pause) {
    return (pauses & pause.bit) != 0;
  }

  void pause(Pause pause) {
    pauses |= pause.bit;
    updateReading();
  }

  /**
   * Clears a pause and processes buffered requests. A failure closes the connection, because
   * callers are often future listeners, where an exception would be lost.
   */
  void resume(Pause pause) {
    if (isPausedFor(pause)) {
      pauses &= ~pause.bit;
      if (quiet.isDispatching()) {
        // The quiescing state machine is not reentrant, and parsing a request calls into it.
        client.eventLoop().execute(this::parseBufferedRequests);
      } else {
        parseBufferedRequests();
      }
    }
  }

  private void parseBufferedRequests() {
    try {
      requests.consumeParked();
      brokerSide.flush();
      updateReading();
      burstRead();
    } catch (RuntimeException | Error e) {
      parting.clientFailed(e);
    }
  }

  /** Suspends reads after the current frame. */
  void stopReading() {
    readingOn = false;
    pause(Pause.QUIESCING);
  }

  /** Resumes reads, starting with buffered requests. */
  void resumeReading() {
    readingOn = true;
    // Deferred because buffered requests would reenter the calling state machine.
    client
        .eventLoop()
        .execute(
            () -> {
              if (readingOn) {
                readingOn = false;
                resume(Pause.QUIESCING);
              }
            });
  }

  /** Applies the pauses. A partially forwarded frame is read to its end even while quiescing. */
  void updateReading() {
    int holding = pauses & ~Pause.QUIESCING.bit;
    boolean reads = isEnding() || (holding == 0 && (!isQuiescing() || requests.isWithinFrame()));
    if (reads && !client.config().isAutoRead()) {
      asking.isReadAgain(System.nanoTime());
    }
    client.config().setAutoRead(reads);
  }

  void burstRead() {
    if (isQuiescing()) {
      updateReading();
    }
    quiet.bytesRead();
    parting.endIfQuiet();
  }

  /**
   * Replaces the generation. No request may be in flight.
   *
   * @param fresh the replacement upstream channel, or null to keep the current one
   */
  void belongTo(Generation next, NodeAddressMapping gateway, @Nullable SocketChannel fresh) {
    this.generation = next;
    this.gateway = gateway;
    next.connections().joined(this);
    requests.limit(next.limits());
    brokerSide.belongTo(next, fresh);
  }

  /** Clears the backpressure of the previous upstream channel. */
  void upstreamReplaced() {
    pauses &= ~Pause.UPSTREAM_FULL.bit;
    updateReading();
  }

  ByteBuf buffer(int bytes) {
    return client.alloc().buffer(bytes);
  }
}
