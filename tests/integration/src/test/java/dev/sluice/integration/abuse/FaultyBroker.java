// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.abuse;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.FrameMutator;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.protocol.RandomFrames;
import dev.sluice.proxy.runtime.KafkaFrames;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;

/** A fake broker that misbehaves in a configurable way. */
final class FaultyBroker implements AutoCloseable {

  /** The broker's reaction to a request. */
  enum Behavior {
    /** Sends a well-formed response with random content. */
    VALID_RESPONSE,
    /** Sends a randomly mutated response. */
    MALFORMED_RESPONSE,
    /** Sends half of a response and keeps the connection open. */
    PARTIAL_RESPONSE,
    /** Sends half of a response and resets the connection. */
    RESET,
    CLOSE,
    HANG,
    /** Sends many responses to one request. */
    UNSOLICITED_RESPONSES
  }

  private static final int BACKLOG = 1_000;
  private static final int MAX_FRAME_BYTES = 1 << 20;
  private static final int UNSOLICITED_RESPONSE_COUNT = 1_000;
  private static final int MIN_HEADER_BYTES = 8;

  private final ServerSocket serverSocket;
  private final Set<Socket> openSockets = ConcurrentHashMap.newKeySet();
  private final AtomicLong requestCount = new AtomicLong();
  private volatile Behavior behavior = Behavior.CLOSE;

  FaultyBroker() {
    try {
      serverSocket = new ServerSocket(0, BACKLOG, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Thread.ofVirtual().start(this::accept);
  }

  Endpoint endpoint() {
    return new Endpoint("127.0.0.1", serverSocket.getLocalPort());
  }

  /** Changes the behavior of both new and existing connections. */
  void setBehavior(Behavior newBehavior) {
    behavior = newBehavior;
  }

  private void accept() {
    while (true) {
      try {
        var socket = serverSocket.accept();
        openSockets.add(socket);
        Thread.ofVirtual().start(() -> serve(socket));
      } catch (IOException _) {
        return; // The server socket was closed.
      }
    }
  }

  private void serve(Socket socket) {
    try (socket) {
      var in = new DataInputStream(socket.getInputStream());
      boolean keepOpen = true;
      while (keepOpen) {
        int size = in.readInt();
        if (size < MIN_HEADER_BYTES || size > MAX_FRAME_BYTES) {
          return;
        }
        var request = new byte[size];
        in.readFully(request);
        if (new String(request, StandardCharsets.ISO_8859_1).contains("sluice-discovery")) {
          // Otherwise the proxy would assume SASL, and no client request would reach this broker.
          var metadata = new MetadataResponseData().setClusterId("faulty");
          socket
              .getOutputStream()
              .write(
                  KafkaFrames.response(ApiKeys.METADATA, MetadataProbeCodec.VERSION, 0, metadata));
        } else {
          keepOpen = respond(socket, request, new SplittableRandom(requestCount.incrementAndGet()));
        }
      }
    } catch (IOException _) {
      // The proxy closed the connection.
    } finally {
      openSockets.remove(socket);
    }
  }

  /** Handles a request and returns whether to keep the connection open. */
  private boolean respond(Socket socket, byte[] request, SplittableRandom random)
      throws IOException {
    var out = socket.getOutputStream();
    var response = randomResponse(request, random);
    switch (behavior) {
      case VALID_RESPONSE -> out.write(response);
      case MALFORMED_RESPONSE -> out.write(new FrameMutator(random).mutate(response, request));
      case PARTIAL_RESPONSE -> out.write(firstHalf(response));
      case RESET -> {
        out.write(firstHalf(response));
        socket.setSoLinger(true, 0);
        return false;
      }
      case CLOSE -> {
        return false;
      }
      case HANG -> {}
      case UNSOLICITED_RESPONSES -> {
        for (int i = 0; i < UNSOLICITED_RESPONSE_COUNT; i++) {
          out.write(randomResponse(request, random));
        }
      }
    }
    return true;
  }

  private static byte[] firstHalf(byte[] response) {
    return Arrays.copyOf(response, response.length / 2);
  }

  private static byte[] randomResponse(byte[] request, SplittableRandom random) {
    var header = ByteBuffer.wrap(request);
    short key = header.getShort();
    short version = header.getShort();
    int correlationId = header.getInt();
    if (RandomFrames.APIS.stream()
        .noneMatch(api -> api.id == key && api.isVersionSupported(version))) {
      return ByteBuffer.allocate(8).putInt(4).putInt(correlationId).array();
    }
    return new RandomFrames(random).response(ApiKeys.forId(key), version, correlationId);
  }

  @Override
  public void close() throws IOException {
    serverSocket.close();
    for (var socket : openSockets) {
      socket.close();
    }
  }
}
