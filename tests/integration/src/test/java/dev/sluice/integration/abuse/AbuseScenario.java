// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.abuse;

import dev.sluice.integration.abuse.FaultyBroker.Behavior;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.FrameMutator;
import dev.sluice.proxy.protocol.RandomFrames;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import org.apache.kafka.common.protocol.ApiKeys;

/** Ways in which a malicious or broken client or broker can misbehave toward the proxy. */
enum AbuseScenario {
  GARBAGE(
      targets -> (client, random) -> writeAndClose(client, targets.plaintext(), garbage(random))),
  TLS_ON_PLAINTEXT_PORT(
      targets -> (client, _) -> writeAndClose(client, targets.plaintext(), partialClientHello())),
  OVERSIZED_FRAMES(
      targets ->
          (client, random) -> writeAndClose(client, targets.plaintext(), oversizedRequest(random))),
  MALFORMED_REQUESTS_TO_KAFKA(
      targets ->
          (client, random) ->
              writeAndClose(client, targets.plaintext(), malformedRequest(random, true))),
  MALFORMED_REQUESTS(
      targets ->
          (client, random) ->
              writeAndClose(client, targets.faulty(), malformedRequest(random, false)),
      Behavior.VALID_RESPONSE),
  MALFORMED_RESPONSES(AbuseScenario::requestToFaultyBroker, Behavior.MALFORMED_RESPONSE),
  PARTIAL_RESPONSES(AbuseScenario::requestToFaultyBroker, Behavior.PARTIAL_RESPONSE),
  UNSOLICITED_RESPONSES(AbuseScenario::requestToFaultyBroker, Behavior.UNSOLICITED_RESPONSES),
  BROKER_RESET(AbuseScenario::requestToFaultyBroker, Behavior.RESET),
  BROKER_HANG(AbuseScenario::requestToFaultyBroker, Behavior.HANG),
  BROKER_CLOSE(AbuseScenario::requestToFaultyBroker, Behavior.CLOSE),
  BROKER_UNREACHABLE(
      targets -> (client, random) -> sendRequest(client, targets.unreachable(), random)),
  PARTIAL_REQUESTS(
      targets -> (client, random) -> sendPartialFrame(client, targets.plaintext(), random)),
  SINGLE_BYTE_WRITES(
      targets -> (client, random) -> sendByteByByte(client, targets.plaintext(), random)),
  CONNECTION_FLOOD(targets -> (client, _) -> client.connect(targets.plaintext())),
  CLIENT_RESET(targets -> (client, _) -> reset(client.connect(targets.plaintext()))),
  STALLED_HANDSHAKES(
      targets -> (client, random) -> sendPartialHandshake(client, targets.tls(), random)),
  PLAINTEXT_ON_TLS_PORT(
      targets -> (client, random) -> writeAndClose(client, targets.tls(), randomRequest(random))),
  UNREAD_RESPONSES(
      targets -> (client, random) -> sendWithoutReading(client, targets.faulty(), random),
      Behavior.VALID_RESPONSE),
  SLOW_FETCH_READERS(targets -> (client, _) -> LargeTopic.readSlowly(client, targets), 16);

  /** The connection limit of the abused virtual clusters. */
  static final int MAX_CONNECTIONS = 100;

  private static final int MAX_OPEN_SOCKETS = 2 * MAX_CONNECTIONS;

  /** APIs that cannot damage a real broker, whatever the request contains. */
  private static final List<ApiKeys> SAFE_APIS =
      List.of(
          ApiKeys.PRODUCE,
          ApiKeys.FETCH,
          ApiKeys.LIST_OFFSETS,
          ApiKeys.OFFSET_FETCH,
          ApiKeys.HEARTBEAT,
          ApiKeys.DESCRIBE_GROUPS,
          ApiKeys.SASL_HANDSHAKE,
          ApiKeys.API_VERSIONS,
          ApiKeys.DESCRIBE_CONFIGS,
          ApiKeys.DESCRIBE_CLUSTER);

  private static final int API_KEY_OFFSET = 4;
  private static final int API_VERSION_END = 8;
  private static final int PIPELINED_REQUESTS = 50;

  @SuppressWarnings("ImmutableEnumChecker") // The lambdas are stateless.
  private final Function<AbuseTargets, AbusiveClient.Attempt> attemptFactory;

  private final Behavior brokerBehavior;
  private final int maxOpenSockets;

  AbuseScenario(Function<AbuseTargets, AbusiveClient.Attempt> attemptFactory) {
    this(attemptFactory, Behavior.CLOSE);
  }

  AbuseScenario(
      Function<AbuseTargets, AbusiveClient.Attempt> attemptFactory, Behavior brokerBehavior) {
    this(attemptFactory, brokerBehavior, MAX_OPEN_SOCKETS);
  }

  AbuseScenario(Function<AbuseTargets, AbusiveClient.Attempt> attemptFactory, int maxOpenSockets) {
    this(attemptFactory, Behavior.CLOSE, maxOpenSockets);
  }

  AbuseScenario(
      Function<AbuseTargets, AbusiveClient.Attempt> attemptFactory,
      Behavior brokerBehavior,
      int maxOpenSockets) {
    this.attemptFactory = attemptFactory;
    this.brokerBehavior = brokerBehavior;
    this.maxOpenSockets = maxOpenSockets;
  }

  /**
   * Runs the scenario until the returned client is closed.
   *
   * @param broker the broker to switch to this scenario's behavior
   */
  AbusiveClient start(AbuseTargets targets, FaultyBroker broker) {
    broker.setBehavior(brokerBehavior);
    return AbusiveClient.start(attemptFactory.apply(targets), maxOpenSockets);
  }

  private static byte[] garbage(SplittableRandom random) {
    return switch (random.nextInt(4)) {
      case 0 -> "GET / HTTP/1.1\r\nHost: kafka\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
      case 1 -> ByteBuffer.allocate(12).putInt(-1).array();
      case 2 -> ByteBuffer.allocate(4).putInt(0).array();
      default -> {
        var bytes = new byte[1 + random.nextInt(1_000)];
        random.nextBytes(bytes);
        yield bytes;
      }
    };
  }

  private static byte[] partialClientHello() {
    return ByteBuffer.allocate(100)
        .put(new byte[] {22, 3, 1, 2, 0, 1, 0, 1, (byte) 0xFC, 3, 3})
        .array();
  }

  private static byte[] oversizedRequest(SplittableRandom random) {
    var request = randomRequest(random);
    ByteBuffer.wrap(request).putInt(0, Integer.MAX_VALUE - random.nextInt(1 << 30));
    return request;
  }

  private static byte[] randomRequest(SplittableRandom random) {
    return randomRequest(RandomFrames.APIS, random);
  }

  private static byte[] randomRequest(List<ApiKeys> apis, SplittableRandom random) {
    var api = apis.get(random.nextInt(apis.size()));
    var versions = api.allVersions();
    short version = versions.get(random.nextInt(versions.size()));
    return new RandomFrames(random).request(api, version, random.nextInt());
  }

  /**
   * Returns a randomly mutated request.
   *
   * @param safeApisOnly whether to choose from {@link #SAFE_APIS} and preserve the API key and
   *     version
   */
  private static byte[] malformedRequest(SplittableRandom random, boolean safeApisOnly) {
    var request = randomRequest(safeApisOnly ? SAFE_APIS : RandomFrames.APIS, random);
    var mutated = new FrameMutator(random).mutate(request, randomRequest(random));
    if (safeApisOnly) {
      int end = Math.min(mutated.length, API_VERSION_END);
      for (int i = API_KEY_OFFSET; i < end; i++) {
        mutated[i] = request[i];
      }
    }
    return mutated;
  }

  private static void writeAndClose(AbusiveClient client, Endpoint endpoint, byte[] bytes)
      throws IOException {
    try (var socket = client.connect(endpoint)) {
      socket.getOutputStream().write(bytes);
      socket.shutdownOutput();
      discardInput(socket);
    }
  }

  private static AbusiveClient.Attempt requestToFaultyBroker(AbuseTargets targets) {
    return (client, random) -> sendRequest(client, targets.faulty(), random);
  }

  private static void sendRequest(AbusiveClient client, Endpoint endpoint, SplittableRandom random)
      throws IOException {
    var socket = client.connect(endpoint);
    socket.getOutputStream().write(randomRequest(random));
    discardInput(socket);
  }

  /** Reads until EOF or a timeout, without closing the socket. */
  private static void discardInput(Socket socket) throws IOException {
    var in = socket.getInputStream();
    var bytes = new byte[16 * 1024];
    try {
      int read = in.read(bytes);
      while (read >= 0) {
        read = in.read(bytes);
      }
    } catch (SocketTimeoutException _) {
      // Many scenarios never reach EOF.
    }
  }

  private static void sendPartialFrame(
      AbusiveClient client, Endpoint endpoint, SplittableRandom random) throws IOException {
    var request = randomRequest(random);
    client
        .connect(endpoint)
        .getOutputStream()
        .write(request, 0, 1 + random.nextInt(request.length - 1));
  }

  private static void sendByteByByte(
      AbusiveClient client, Endpoint endpoint, SplittableRandom random) throws IOException {
    var out = client.connect(endpoint).getOutputStream();
    for (byte b : randomRequest(SAFE_APIS, random)) {
      out.write(b);
    }
  }

  private static void reset(Socket socket) throws IOException {
    socket.setSoLinger(true, 0);
    socket.close();
  }

  private static void sendPartialHandshake(
      AbusiveClient client, Endpoint endpoint, SplittableRandom random) throws IOException {
    var hello = partialClientHello();
    client.connect(endpoint).getOutputStream().write(hello, 0, random.nextInt(hello.length));
  }

  private static void sendWithoutReading(
      AbusiveClient client, Endpoint endpoint, SplittableRandom random) throws IOException {
    var out = client.connect(endpoint).getOutputStream();
    for (int i = 0; i < PIPELINED_REQUESTS; i++) {
      out.write(randomRequest(random));
    }
  }
}
