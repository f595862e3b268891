// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.forward;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.FilterExecutor;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.NetworkConfig;
import dev.sluice.proxy.runtime.connection.ClientConnection;
import dev.sluice.proxy.runtime.connection.ConnectionChannels;
import dev.sluice.proxy.runtime.memory.MemoryBudget;
import dev.sluice.proxy.runtime.memory.MemoryPurpose;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import io.netty.channel.epoll.Epoll;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Attacks the memory budget of one virtual cluster. */
@Tag("integration")
class MemoryLimitTest {

  private static final int KIB = 1024;
  private static final int MIB = 1024 * KIB;
  private static final int SHARE = MIB;
  private static final int BUDGET = 4 * SHARE;

  /** With its decoded form, a request of this size needs more than half of a share. */
  private static final int LARGE = 200 * KIB;

  private static final ApiSelector PRODUCE =
      ApiSelector.NONE.withRequests(ApiKeys.PRODUCE).withResponses(ApiKeys.PRODUCE);

  private final int port = FreePorts.allocateRange(20);
  private final Endpoint otherCluster = new Endpoint("127.0.0.1", port + 10);

  @Test
  void shouldHoldAtMostOneReadForClientThatStopsReading() throws Exception {
    var response = KafkaFrames.opaqueResponse(1, 24 * MIB);
    try (var broker = new StubBroker(client -> respondToAll(client, response));
        var proxy = ProxyFixture.serving(broker);
        var client = slowReader(proxy).write(KafkaFrames.heartbeat(1))) {
      assertThat(client.awaitData()).isTrue();
      await().until(() -> used(proxy) > 0 && !isReadingBroker(proxy));
      proxy.awaitPendingTasks();

      assertThat(used(proxy)).isLessThanOrEqualTo(512 * KIB);
      assertThat(proxy.onlyClientChannel().unsafe().outboundBuffer().totalPendingWriteBytes())
          .isLessThanOrEqualTo(512 * KIB);
      assertThat(ByteBuffer.wrap(client.readFrame())).isEqualTo(ByteBuffer.wrap(response));
    }
  }

  @Test
  void shouldKeepServingWithinBudgetWhileManyClientsStopReading() throws Exception {
    int readers = 40;
    var response = KafkaFrames.opaqueResponse(1, 8 * MIB);
    try (var broker = new StubBroker(client -> respondToAll(client, response));
        var proxy = start(broker, TestLimits.NETWORK);
        var clients = new Clients()) {
      for (int i = 0; i < readers; i++) {
        var _ = clients.add(slowReader(proxy)).write(KafkaFrames.heartbeat(1));
      }
      await()
          .until(
              () ->
                  connections(proxy)
                          .filter(next -> !ConnectionChannels.client(next).isWritable())
                          .count()
                      == readers);
      await().until(() -> used(proxy) >= SHARE);
      proxy.awaitPendingTasks();

      // Without small reads, the clients would hold 10 MiB.
      assertThat(used(proxy)).isLessThanOrEqualTo(SHARE + 512L * KIB + readers * 8L * KIB);
      assertThat(proxy.limitReachedCount(LimitType.MAX_MEMORY, "one")).isPositive();
      for (var address : List.of(proxy.bootstrap(), otherCluster)) {
        try (var client = TestSocket.connect(address).write(KafkaFrames.heartbeat(1))) {
          assertThat(ByteBuffer.wrap(client.readFrame())).isEqualTo(ByteBuffer.wrap(response));
        }
      }
      assertThat(proxy.limitReachedCount(LimitType.MAX_MEMORY, "other")).isZero();
    }
  }

  @Test
  void shouldLimitWhatKernelQueuesForClientsThatStopReading() throws Exception {
    assumeTrue(Epoll.isAvailable(), "requires epoll");
    int readers = 4;
    var response = KafkaFrames.opaqueResponse(1, 8 * MIB);
    try (var broker = new StubBroker(client -> respondToAll(client, response));
        var proxy = start(broker, TestLimits.NETWORK);
        var clients = new Clients()) {
      for (int i = 0; i < readers; i++) {
        var _ = clients.add(slowReader(proxy)).write(KafkaFrames.heartbeat(1));
      }
      await()
          .until(
              () ->
                  connections(proxy)
                          .filter(next -> !ConnectionChannels.client(next).isWritable())
                          .count()
                      == readers);
      proxy.awaitPendingTasks();

      // By default, the kernel queues up to 4 MiB for each of them.
      assertThat(sendQueueBytes(proxy.bootstrap().port())).isBetween(1L, 2L * SHARE);
    }
  }

  /** Adds up the kernel's send queues of the sockets with the given local port. */
  private static long sendQueueBytes(int localPort) throws IOException {
    long total = 0;
    for (var table : List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"))) {
      for (var line : Files.exists(table) ? Files.readAllLines(table) : List.<String>of()) {
        var columns = line.strip().split(" +", -1);
        if (columns[1].endsWith(":%04X".formatted(localPort))) {
          total += Long.parseLong(columns[4].substring(0, columns[4].indexOf(':')), 16);
        }
      }
    }
    return total;
  }

  @Test
  void shouldDelayOnlyLargeRequestsOfSameClusterBehindUnfinishedFrame() throws Exception {
    var request = produce(1, 1, LARGE);
    try (var broker = produceBroker(0);
        var proxy = start(broker, TestLimits.NETWORK, new ScriptedFilter(PRODUCE));
        var unfinished = proxy.connect().write(request, 0, 100);
        var waiting = proxy.connect();
        var small = proxy.connect();
        var other = TestSocket.connect(otherCluster)) {
      await().until(() -> used(proxy) > LARGE);
      waiting.write(request, 0, 100);
      await().until(() -> proxy.limitReachedCount(LimitType.MAX_MEMORY, "one") == 1);

      assertResponse(small.write(produce(2, 1, 100)), 2);
      assertResponse(other.write(produce(3, 1, LARGE)), 3);
      assertThat(used(proxy)).isLessThan(SHARE);

      assertResponse(unfinished.write(request, 100, request.length), 1);
      assertResponse(waiting.write(request, 100, request.length), 1);
    }
  }

  @Test
  void shouldServeOversizedMessagesOfOtherClusterWhileOneClusterHoldsOverflowMemory()
      throws Exception {
    var unfinished = ByteBuffer.wrap(produce(1, 1, 100)).putInt(99 * MIB).array();
    try (var broker = produceBroker(16 * MIB);
        var proxy = start(broker, TestLimits.NETWORK, new ScriptedFilter(PRODUCE));
        var clients = new Clients();
        var other = TestSocket.connect(otherCluster)) {
      for (int i = 0; i < 3; i++) {
        var _ = clients.add(proxy.connect()).write(unfinished);
        var _ = clients.add(slowReader(proxy)).write(produce(1, 1, 0));
      }
      await().until(() -> proxy.limitReachedCount(LimitType.MAX_MEMORY, "one") >= 4);

      assertResponse(other.write(produce(2, 1, 8 * MIB)), 2);

      assertThat(proxy.limitReachedCount(LimitType.MAX_MEMORY, "other")).isZero();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldForwardAcksZeroRequestOfClientThatClosedWhileWaitingForMemory(boolean drain)
      throws Exception {
    var received = new ConcurrentLinkedQueue<Integer>();
    try (var broker =
            new StubBroker(
                client -> received.add(KafkaFrames.correlationIdOfRequest(client.readFrame())));
        var proxy = start(broker, TestLimits.NETWORK, new ScriptedFilter(PRODUCE));
        var unfinished = proxy.connect().write(produce(1, 1, 250 * KIB), 0, 100)) {
      await().until(() -> used(proxy) > LARGE);
      proxy.connect().write(produce(2, 0, 20 * KIB)).close();
      await().until(() -> proxy.limitReachedCount(LimitType.MAX_MEMORY, "one") == 1);
      if (drain) {
        ProxyOperations.awaitResult(proxy.proxy().drain("one"));
      }

      unfinished.reset();

      await().until(() -> received.contains(2));
    }
  }

  @Test
  void shouldCloseConnectionThatHoldsMemoryWhileOthersWait() throws Exception {
    var network = TestLimits.partialFrameTimeout(Duration.ofSeconds(3)).network();
    try (var broker = produceBroker(16 * MIB);
        var proxy = start(broker, network, new ScriptedFilter(PRODUCE));
        var stalled = slowReader(proxy).write(produce(1, 1, 0));
        var waiting = proxy.connect()) {
      assertThat(stalled.awaitData()).isTrue();
      // The response came from the overflow pool. This waits until it is released.
      var budget = budget(proxy);
      var filler = budget.reserve(MemoryPurpose.RESPONSE, BUDGET);
      waiting.write(produce(2, 1, 0));

      await().until(filler::isHeld);
      filler.release();

      assertResponse(waiting, 2);
      assertThat(proxy.log().connectionWarnings())
          .anyMatch(line -> line.contains("while other connections were waiting"));
      await().until(() -> proxy.disconnects(DisconnectCause.STALLED, "one") == 1);
    }
  }

  @Test
  void shouldNotDeadlockWhenPipelinedRequestsAndResponsesExceedBudget() throws Exception {
    int requests = 12;
    try (var broker = produceBroker(LARGE);
        var proxy = start(broker, TestLimits.NETWORK, new ScriptedFilter(PRODUCE));
        var threads = Executors.newVirtualThreadPerTaskExecutor();
        var clients = new Clients()) {
      var results = new ArrayList<Future<?>>();
      for (int i = 0; i < 8; i++) {
        var client = clients.add(proxy.connect());
        results.add(
            threads.submit(
                () -> {
                  for (int id = 0; id < requests; id++) {
                    // Small, large, and larger than the whole budget.
                    client.write(produce(id, 1, id == 5 ? BUDGET + MIB : id % 2 * LARGE));
                  }
                  return null;
                }));
        results.add(
            threads.submit(
                () -> {
                  for (int id = 0; id < requests; id++) {
                    assertResponse(client, id);
                  }
                  return null;
                }));
      }
      for (var result : results) {
        result.get();
      }
      assertThat(proxy.limitReachedCount(LimitType.MAX_MEMORY, "one")).isPositive();
    }
  }

  @Test
  void shouldResumeResponseWhoseHeaderIsSplitAtAnyByte() throws Exception {
    var response = produceResponse(1, LARGE);
    var split = new AtomicInteger();
    var headerStarted = new Semaphore(0);
    try (var broker =
            new StubBroker(
                client -> {
                  while (client.tryReadFrame().isPresent()) {
                    client.write(response, 0, split.get());
                    headerStarted.acquire();
                    client.write(response, split.get(), response.length);
                  }
                });
        var proxy = start(broker, TestLimits.NETWORK, new ScriptedFilter(PRODUCE));
        var client = proxy.connect()) {
      var budget = budget(proxy);
      for (int bytes = 1; bytes <= 9; bytes++) {
        await().until(() -> used(proxy) == 0);
        var filler = budget.reserve(MemoryPurpose.RESPONSE, SHARE);
        split.set(bytes);
        client.write(produce(1, 1, 0));
        await().until(headerStarted::hasQueuedThreads);
        proxy.awaitPendingTasks();
        headerStarted.release();
        await().until(() -> proxy.limitReachedCount(LimitType.MAX_MEMORY, "one") == split.get());

        filler.release();

        assertThat(client.readFrame()).isEqualTo(response);
      }
    }
  }

  @Test
  void shouldStopFilteringWhileShortCircuitResponsesQueueBehindLongPoll() throws Exception {
    var calls = new AtomicInteger();
    var filter =
        new ScriptedFilter(PRODUCE)
            .onRequest(
                (_, _) -> {
                  calls.incrementAndGet();
                  return RequestFilterResult.shortCircuit(paddedResponse(SHARE / 2));
                });
    var respond = new CompletableFuture<Boolean>();
    try (var broker =
            new StubBroker(
                client -> {
                  respond.join();
                  StubBroker.echo(client);
                });
        var proxy = start(broker, TestLimits.NETWORK, filter);
        var client = proxy.connect().write(KafkaFrames.heartbeat(0))) {
      for (int id = 1; id <= 20; id++) {
        client.write(produce(id, 1, 0));
      }
      await().until(() -> proxy.limitReachedCount(LimitType.MAX_MEMORY, "one") == 1);
      assertThat(calls).hasValue(2);

      respond.complete(true);

      for (int id = 0; id <= 20; id++) {
        assertResponse(client, id);
      }
    }
  }

  @Test
  void shouldCountAttachmentsUntilResponseIsWritten() throws Exception {
    var filter =
        new ScriptedFilter(PRODUCE)
            .onRequest(
                (context, body) -> {
                  context.attach(body);
                  return RequestFilterResult.forward(new ProduceRequestData().setAcks((short) 1));
                });
    var topic = new ProduceRequestData.TopicProduceData().setName("t");
    IntStream.range(0, 1_000)
        .forEach(
            index ->
                topic
                    .partitionData()
                    .add(new ProduceRequestData.PartitionProduceData().setIndex(index)));
    var request = new ProduceRequestData().setAcks((short) 1);
    request.topicData().add(topic);
    var received = new CompletableFuture<TestSocket>();
    try (var broker =
            new StubBroker(
                client -> {
                  client.readFrame();
                  received.complete(client);
                  client.readToEnd();
                });
        var proxy = start(broker, TestLimits.NETWORK, filter);
        var client = proxy.connect().write(KafkaFrames.request(ApiKeys.PRODUCE, 9, 1, request))) {
      var upstream = received.get();
      await().until(() -> used(proxy) == 1_001 * FrameMemory.BYTES_PER_ELEMENT);

      upstream.write(produceResponse(1, 0));

      assertResponse(client, 1);
      await().until(() -> used(proxy) == 0);
    }
  }

  @Test
  void shouldRunFilterTaskOnlyWhenItsMemoryIsAvailable() throws Exception {
    var threadNames = new ConcurrentLinkedQueue<String>();
    var failures = new ConcurrentLinkedQueue<Throwable>();
    var filter =
        new ScriptedFilter(PRODUCE)
            .onRequest(
                (context, body) -> {
                  var tasks = new CompletableFuture<?>[FilterExecutor.MAX_TASKS];
                  for (int i = 0; i < tasks.length; i++) {
                    tasks[i] =
                        context
                            .executor()
                            .submit(SHARE, () -> threadNames.add(Thread.currentThread().getName()))
                            .toCompletableFuture();
                  }
                  context.executor().submit(0, () -> true).exceptionally(failures::add);
                  return CompletableFuture.allOf(tasks)
                      .thenCompose(_ -> RequestFilterResult.forward(body));
                });
    try (var broker = produceBroker(0);
        var proxy = start(broker, TestLimits.NETWORK, filter);
        var client = proxy.connect()) {
      var budget = budget(proxy);
      var filler = budget.reserve(MemoryPurpose.FILTER_TASK, 1);

      client.write(produce(1, 1, 0));
      await().until(() -> !failures.isEmpty());
      assertThat(failures).singleElement().isInstanceOf(RejectedExecutionException.class);
      assertThat(threadNames).isEmpty();

      filler.release();
      assertResponse(client, 1);
      assertThat(threadNames)
          .hasSize(FilterExecutor.MAX_TASKS)
          .allMatch(name -> name.startsWith("filter-one-task-"));
    }
  }

  @Test
  void shouldCloseConnectionWhoseInputCannotBePausedWhenBudgetIsOverrun() throws Exception {
    var request = produce(1, 1, LARGE);
    try (var broker = produceBroker(0);
        var proxy = start(broker, TestLimits.NETWORK, new ScriptedFilter(PRODUCE));
        var unfinished = proxy.connect().write(request, 0, 100);
        var halfClosed = proxy.connect()) {
      await().until(() -> used(proxy) > LARGE);
      halfClosed.write(request, 0, 100);
      await().until(() -> proxy.limitReachedCount(LimitType.MAX_MEMORY, "one") == 1);
      var budget = budget(proxy);
      budget.addStreamed(100 * MIB);
      try {
        // With epoll, Netty reads the rest of the input when the EOF arrives.
        assumeTrue(Epoll.isAvailable(), "requires epoll");
        halfClosed.write(request, 100, 63 * KIB).halfClose();

        await().until(() -> proxy.disconnects(DisconnectCause.OUT_OF_MEMORY, "one") == 1);
      } finally {
        budget.addStreamed(-100 * MIB);
      }
      assertResponse(unfinished.write(request, 100, request.length), 1);
    }
  }

  private ProxyFixture start(StubBroker broker, NetworkConfig network, ScriptedFilter... filters) {
    var limits = new LimitsConfig(100 * MIB, 1_000, 1_000, 1_000, OptionalLong.of(BUDGET));
    var proxy =
        ProxyFixture.start(
            network,
            VirtualClusterFailurePolicy.DEFAULT,
            Stream.of(
                    ProxyFixture.clusterConfig("one", broker.endpoint(), port),
                    ProxyFixture.clusterConfig("other", broker.endpoint(), otherCluster.port()))
                .map(cluster -> ConfigOverrides.withLimits(cluster, limits))
                .map(cluster -> ScriptedFilter.addTo(cluster, filters))
                .toList());
    proxy.awaitServing("one");
    proxy.awaitServing("other");
    return proxy;
  }

  private static Stream<ClientConnection> connections(ProxyFixture proxy) {
    return proxy.clusterManager().cluster("one").orElseThrow().generations().active().stream()
        .flatMap(generation -> generation.connections().stream());
  }

  private static MemoryBudget budget(ProxyFixture proxy) {
    var generations = proxy.clusterManager().cluster("one").orElseThrow().generations();
    return generations.active().iterator().next().connections().context().memory();
  }

  private static boolean isReadingBroker(ProxyFixture proxy) {
    return ConnectionChannels.broker(proxy.onlyConnection()).config().isAutoRead();
  }

  private static long used(ProxyFixture proxy) {
    return (long) proxy.metricValue("sluice.memory.used");
  }

  private static TestSocket slowReader(ProxyFixture proxy) throws IOException {
    var socket = new Socket();
    socket.setReceiveBufferSize(64 * KIB);
    return TestSocket.connect(proxy.bootstrap(), socket);
  }

  private static void assertResponse(TestSocket client, int correlationId) throws IOException {
    assertThat(KafkaFrames.correlationIdOfResponse(client.readFrame())).isEqualTo(correlationId);
  }

  private static byte[] produce(int correlationId, int acks, int padding) {
    var body = new ProduceRequestData().setAcks((short) acks);
    body.unknownTaggedFields().add(new RawTaggedField(9, new byte[padding]));
    return KafkaFrames.request(ApiKeys.PRODUCE, 9, correlationId, body);
  }

  private static ProduceResponseData paddedResponse(int padding) {
    var body = new ProduceResponseData();
    body.unknownTaggedFields().add(new RawTaggedField(9, new byte[padding]));
    return body;
  }

  private static byte[] produceResponse(int correlationId, int padding) {
    return KafkaFrames.response(ApiKeys.PRODUCE, 9, correlationId, paddedResponse(padding));
  }

  /** Like Kafka, this broker reads a request only after it has sent the previous response. */
  private static StubBroker produceBroker(int responsePadding) {
    return new StubBroker(
        client -> {
          for (var frame = client.tryReadFrame();
              frame.isPresent();
              frame = client.tryReadFrame()) {
            client.write(
                produceResponse(KafkaFrames.correlationIdOfRequest(frame.get()), responsePadding));
          }
        });
  }

  private static void respondToAll(TestSocket client, byte[] response) throws IOException {
    while (client.tryReadFrame().isPresent()) {
      client.write(response);
    }
  }

  private static final class Clients implements AutoCloseable {
    private final List<TestSocket> sockets = new ArrayList<>();

    TestSocket add(TestSocket socket) {
      sockets.add(socket);
      return socket;
    }

    @Override
    public void close() throws IOException {
      for (var socket : sockets) {
        socket.close();
      }
    }
  }
}
