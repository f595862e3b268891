package dev.sluice.integration.abuse;

import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.protocol.Endpoint;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * A process that attacks the CPU and memory of one virtual cluster. Its arguments are the port of
 * the topic's leader, the topic, and whether to send hostile patterns.
 *
 * <p>It prints a line when it is ready, starts the attack at the first line of input, and prints
 * {@link Counts} and exits at the second.
 */
final class ResourceAttack {

  static final int READERS = 2_000;
  static final int UNFINISHED_FRAMES = 8;

  private static final int FRAME_BYTES = 90 << 20;
  private static final int BOMB_SENDERS = 8;
  private static final int PATTERN_SENDERS = 4;
  private static final String HOSTILE_PATTERN = "((a{1000}){1000}){1000}";

  /** What the attack achieved. */
  record Counts(int rejectedBombs, int patterns, int unfinishedFrames, int readers) {
    static Counts parse(String line) {
      var values = Arrays.stream(line.split(" ", -1)).mapToInt(Integer::parseInt).toArray();
      return new Counts(values[0], values[1], values[2], values[3]);
    }
  }

  @FunctionalInterface
  private interface Attack {
    void run(Socket socket) throws IOException;
  }

  private final Endpoint leader;
  private final String topic;
  private final Queue<Socket> openSockets = new ConcurrentLinkedQueue<>();
  private final AtomicInteger rejectedBombs = new AtomicInteger();
  private final AtomicInteger patterns = new AtomicInteger();
  private final AtomicInteger unfinishedFrames = new AtomicInteger();
  private final AtomicInteger readers = new AtomicInteger();

  private ResourceAttack(Endpoint leader, String topic) {
    this.leader = leader;
    this.topic = topic;
  }

  static void main(String[] arguments) {
    var attack =
        new ResourceAttack(new Endpoint("127.0.0.1", Integer.parseInt(arguments[0])), arguments[1]);
    var bombs =
        List.of(
            bomb(Compression.zstd().build()),
            bomb(Compression.gzip().build()),
            bomb(Compression.lz4().build()),
            bomb(Compression.snappy().build()));
    IO.println("ready");
    IO.readln();
    attack.start(bombs, Boolean.parseBoolean(arguments[2]));
    IO.readln();
    IO.println(
        "%s %s %s %s"
            .formatted(
                attack.rejectedBombs, attack.patterns, attack.unfinishedFrames, attack.readers));
  }

  /** Returns a batch that decompresses to twice the default {@code maxDecompressedSize}. */
  private static MemoryRecords bomb(Compression compression) {
    var records = new SimpleRecord[8];
    Arrays.fill(records, new SimpleRecord(new byte[16 << 20]));
    var batch = MemoryRecords.withRecords(compression, records).buffer();
    return MemoryRecords.readableRecords(ByteBuffer.allocate(batch.remaining()).put(batch).flip());
  }

  private void start(List<MemoryRecords> bombs, boolean sendPatterns) {
    for (int i = 0; i < BOMB_SENDERS; i++) {
      var bomb = bombs.get(i % bombs.size());
      repeat(socket -> sendBomb(socket, bomb));
    }
    for (int i = 0; sendPatterns && i < PATTERN_SENDERS; i++) {
      repeat(this::sendPattern);
    }
    for (int i = 0; i < UNFINISHED_FRAMES; i++) {
      holdOpen(this::sendUnfinishedFrame);
    }
    for (int i = 0; i < READERS; i++) {
      holdOpen(
          socket -> {
            LargeTopic.sendFetch(socket, topic);
            readers.incrementAndGet();
          });
    }
  }

  private void sendBomb(Socket socket, MemoryRecords bomb) throws IOException {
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
      rejectedBombs.incrementAndGet();
    }
  }

  private void sendPattern(Socket socket) throws IOException {
    patterns.incrementAndGet();
    var request = new ListTransactionsRequestData().setTransactionalIdPattern(HOSTILE_PATTERN);
    var _ = new RawKafkaClient(socket).sendAndReceive(request, (short) 2);
  }

  /** Sends all but the end of a Produce request, as far as the proxy reads it. */
  private void sendUnfinishedFrame(Socket socket) throws IOException {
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
    unfinishedFrames.incrementAndGet();
    var chunk = new byte[64 * 1024];
    for (int sent = chunk.length; sent < FRAME_BYTES; sent += chunk.length) {
      socket.getOutputStream().write(chunk);
    }
  }

  private void repeat(Attack attack) {
    Thread.startVirtualThread(
        () -> {
          while (true) {
            try (var socket = connect()) {
              attack.run(socket);
            } catch (IOException _) {
              // The proxy may close the connection of an attacker.
            }
          }
        });
  }

  private void holdOpen(Attack attack) {
    Thread.startVirtualThread(
        () -> {
          try {
            var socket = connect();
            openSockets.add(socket);
            attack.run(socket);
          } catch (IOException e) {
            System.err.println("An attacker's connection failed: " + e);
          }
        });
  }

  private Socket connect() throws IOException {
    var socket = new Socket();
    socket.connect(new InetSocketAddress(leader.host(), leader.port()));
    return socket;
  }
}
