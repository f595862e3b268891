// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.abuse;

import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.proxy.protocol.Endpoint;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Attacks the CPU and memory of one virtual cluster until it is closed. */
final class ResourceAttack implements AutoCloseable {

  static final int READERS = 2_000;
  static final int UNFINISHED_FRAMES = 8;

  private static final int FRAME_BYTES = 90 << 20;
  private static final int RECEIVE_BUFFER_BYTES = 16 * 1024;
  private static final long PAUSE_NANOS = 200_000_000;
  private static final int PATTERN_SENDERS = 4;
  private static final String HOSTILE_PATTERN = "((a{1000}){1000}){1000}";

  private static final List<MemoryRecords> BOMBS =
      List.of(
          bomb(Compression.zstd().build()),
          bomb(Compression.gzip().build()),
          bomb(Compression.lz4().build()),
          bomb(Compression.snappy().build()));

  @FunctionalInterface
  private interface Attack {
    void run(Socket socket) throws IOException;
  }

  private final Endpoint leader;
  private final String topic;
  private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
  private final Set<Integer> rejectedBombs = ConcurrentHashMap.newKeySet();
  private volatile boolean patternAnswered;

  ResourceAttack(Endpoint leader, String topic) {
    this.leader = leader;
    this.topic = topic;
  }

  /** Returns a batch that decompresses to twice the default {@code maxDecompressedSize}. */
  private static MemoryRecords bomb(Compression compression) {
    var records = new SimpleRecord[8];
    Arrays.fill(records, new SimpleRecord(new byte[16 << 20]));
    var batch = MemoryRecords.withRecords(compression, records).buffer();
    return MemoryRecords.readableRecords(ByteBuffer.allocate(batch.remaining()).put(batch).flip());
  }

  void sendBombs() {
    for (int i = 0; i < 2 * BOMBS.size(); i++) {
      int index = i % BOMBS.size();
      repeat(socket -> sendBomb(socket, index));
    }
  }

  boolean isEveryCodecRejected() {
    return rejectedBombs.size() == BOMBS.size();
  }

  void sendPatterns() {
    for (int i = 0; i < PATTERN_SENDERS; i++) {
      repeat(this::sendPattern);
    }
  }

  boolean isPatternAnswered() {
    return patternAnswered;
  }

  /** Opens connections that never finish a large request or never read a large response. */
  void holdMemory() {
    for (int i = 0; i < UNFINISHED_FRAMES; i++) {
      holdOpen(ResourceAttack::sendUnfinishedFrame);
    }
    for (int i = 0; i < READERS; i++) {
      holdOpen(socket -> LargeTopic.sendFetch(socket, topic));
    }
  }

  private void sendBomb(Socket socket, int index) throws IOException {
    var bomb = BOMBS.get(index);
    var request = new ProduceRequestData().setAcks((short) 1);
    var partition =
        new ProduceRequestData.PartitionProduceData().setRecords(bomb.slice(0, bomb.sizeInBytes()));
    request
        .topicData()
        .add(
            new ProduceRequestData.TopicProduceData()
                .setName(topic)
                .setPartitionData(List.of(partition)));
    var response =
        (ProduceResponseData) new RawKafkaClient(socket).sendAndReceive(request, (short) 9);
    var result = response.responses().iterator().next().partitionResponses().getFirst();
    if (result.errorCode() == Errors.INVALID_RECORD.code()) {
      rejectedBombs.add(index);
    }
  }

  private void sendPattern(Socket socket) throws IOException {
    var request = new ListTransactionsRequestData().setTransactionalIdPattern(HOSTILE_PATTERN);
    var _ = new RawKafkaClient(socket).sendAndReceive(request, (short) 2);
    patternAnswered = true;
  }

  /** Sends all but the end of a Produce request, as far as the proxy reads it. */
  private static void sendUnfinishedFrame(Socket socket) throws IOException {
    var header =
        ByteBuffer.allocate(18)
            .putInt(FRAME_BYTES)
            .putShort(ApiKeys.PRODUCE.id)
            .putShort((short) 7)
            .putInt(1) // correlation ID
            .putShort((short) -1) // client ID
            .putShort((short) -1) // transactional ID
            .putShort((short) 1); // acks
    socket.getOutputStream().write(header.array());
    var chunk = new byte[64 * 1024];
    for (int sent = chunk.length; sent < FRAME_BYTES; sent += chunk.length) {
      socket.getOutputStream().write(chunk);
    }
  }

  private void repeat(Attack attack) {
    executor.execute(
        () -> {
          while (!executor.isShutdown()) {
            try (var socket = new Socket()) {
              attack.run(connect(socket));
            } catch (IOException _) {
              // The proxy may close the connection of an attacker.
            }
            // Leaves CPU time for other tests.
            LockSupport.parkNanos(PAUSE_NANOS);
          }
        });
  }

  private void holdOpen(Attack attack) {
    executor.execute(
        () -> {
          try (var socket = new Socket()) {
            attack.run(connect(socket));
            Thread.sleep(Long.MAX_VALUE);
          } catch (IOException | InterruptedException e) {
            if (!executor.isShutdown()) {
              System.err.println("An attacker's connection failed: " + e);
            }
          }
        });
  }

  /** A small receive buffer keeps the readers from using up the host's socket memory. */
  private Socket connect(Socket socket) throws IOException {
    socket.setReceiveBufferSize(RECEIVE_BUFFER_BYTES);
    socket.connect(new InetSocketAddress(leader.host(), leader.port()));
    return socket;
  }

  /** Interrupts the virtual threads, which closes their sockets. */
  @Override
  public void close() {
    executor.shutdownNow();
    executor.close();
  }
}
