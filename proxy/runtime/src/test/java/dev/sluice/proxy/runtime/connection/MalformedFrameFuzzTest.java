// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.FrameMutator;
import dev.sluice.proxy.protocol.RandomFrames;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Sends malformed requests and responses through a proxy and checks that other connections, on the
 * same virtual cluster or another, are unaffected. Closing the proxy checks for leaks and internal
 * errors.
 */
class MalformedFrameFuzzTest {

  /** Set {@code -Dfuzz.seconds} for a longer run. */
  private static final Duration DURATION = Duration.ofSeconds(Long.getLong("fuzz.seconds", 5));

  /** Set {@code -Dfuzz.stride=1} to mutate every byte of every frame. */
  private static final int STRIDE = Integer.getInteger("fuzz.stride", 32);

  private static final long FIRST_SEED = Long.getLong("seed", 1);
  private static final String OTHER = "two";
  private static final String DECODING = "decoding";
  private static final int CORRELATION_ID = 77;

  private static final int CASES_PER_HEALTH_CHECK = 50;

  private static final int MAX_FRAME_BYTES = 1 << 20;

  private static final int MAX_SHORT_FRAME_BYTES = 400;

  private static final int MAX_ATTEMPTS = 10_000;

  /** Boundary values of signed and unsigned bytes. */
  private static final byte[] BOUNDARY_VALUES = {0, 0x7F, (byte) 0xFF};

  /** The broker's response for the current case. */
  private final ConcurrentLinkedQueue<byte[]> responses = new ConcurrentLinkedQueue<>();

  private final AtomicInteger healthCheckId = new AtomicInteger();

  private record VersionedApi(ApiKeys api, short version) {}

  private enum ForwardingMode {
    STREAMED,
    /** A filter makes the proxy decode and re-encode every frame. */
    DECODED
  }

  @Test
  @Timeout(value = 2, unit = TimeUnit.HOURS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  @Tag("integration")
  void shouldIsolateRandomlyMutatedFrames() throws Exception {
    long deadlineNanos = System.nanoTime() + DURATION.toNanos();
    try (var harness = new Harness()) {
      long caseNumber = FIRST_SEED;
      for (; System.nanoTime() - deadlineNanos < 0; caseNumber++) {
        runRandomCase(harness, caseNumber);
      }
      System.out.printf(
          "MalformedFrameFuzzTest: cases %d to %d; ended: %s%n",
          FIRST_SEED, caseNumber - 1, harness.disconnectsByCause());
    }
  }

  /** The connection may already be closed, so the request would count as in flight forever. */
  @Test
  void shouldNotStartRequestAfterUndecodableRequest() throws Exception {
    var valid = KafkaFrames.heartbeat(1);
    var truncated = Arrays.copyOf(valid, valid.length - 2);
    ByteBuffer.wrap(truncated).putInt(0, truncated.length - Integer.BYTES);
    try (var harness = new Harness()) {
      for (int i = 0; i < CASES_PER_HEALTH_CHECK; i++) {
        harness.runCase(
            i, ForwardingMode.DECODED, KafkaFrames.concat(truncated, valid), new byte[0]);
      }
    }
  }

  /** Mutates bytes of a frame of every API and version, using one connection per mutation. */
  @Test
  @Tag("acceptance")
  @Timeout(value = 2, unit = TimeUnit.HOURS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void shouldIsolateSingleByteMutationsOfEveryVersion() throws Exception {
    try (var harness = new Harness()) {
      var random = new SplittableRandom(FIRST_SEED);
      for (var target : versionedApis()) {
        var frames = new RandomFrames(random);
        var request = shortFrame(() -> frames.request(target.api, target.version, CORRELATION_ID));
        var response =
            shortFrame(() -> frames.response(target.api, target.version, CORRELATION_ID));
        mutateBytes(
            request,
            random,
            (index, mutatedFrame, mode) -> harness.runCase(index, mode, mutatedFrame, response));
        mutateBytes(
            response,
            random,
            (index, mutatedFrame, mode) -> harness.runCase(index, mode, request, mutatedFrame));
      }
      System.out.printf(
          "MalformedFrameFuzzTest: %,d frames of %d APIs and versions, each with a byte changed; ended: %s%n",
          harness.caseCount, versionedApis().size(), harness.disconnectsByCause());
    }
  }

  private static byte[] shortFrame(Supplier<byte[]> frames) {
    return Stream.generate(frames)
        .limit(MAX_ATTEMPTS)
        .filter(frame -> frame.length <= MAX_SHORT_FRAME_BYTES)
        .findFirst()
        .orElseThrow();
  }

  private interface MutationConsumer {
    void accept(int index, byte[] frame, ForwardingMode mode);
  }

  /** Replaces one in {@link #STRIDE} bytes with the boundary values and with a random value. */
  private static void mutateBytes(
      byte[] frame, SplittableRandom random, MutationConsumer consumer) {
    for (int index = random.nextInt(Math.min(STRIDE, frame.length));
        index < frame.length;
        index += STRIDE) {
      for (byte boundary : BOUNDARY_VALUES) {
        if (boundary != frame[index]) {
          consumer.accept(index, withByte(frame, index, boundary), ForwardingMode.STREAMED);
        }
      }
      byte randomValue = (byte) (frame[index] ^ random.nextInt(1, 256));
      consumer.accept(index, withByte(frame, index, randomValue), ForwardingMode.STREAMED);
      consumer.accept(index, withByte(frame, index, randomValue), ForwardingMode.DECODED);
    }
  }

  private static ApiSelector allApis() {
    var selector = ApiSelector.NONE;
    for (var api : RandomFrames.APIS) {
      selector = selector.withRequests(api).withResponses(api);
    }
    return selector;
  }

  private static List<VersionedApi> versionedApis() {
    var versionedApis = new ArrayList<VersionedApi>();
    for (var api : RandomFrames.APIS) {
      for (int version = ApiRegistry.minDecodableVersion(api.id);
          version <= ApiRegistry.maxVersion(api.id);
          version++) {
        versionedApis.add(new VersionedApi(api, (short) version));
      }
    }
    return versionedApis;
  }

  private static byte[] withByte(byte[] frame, int index, byte value) {
    var mutatedFrame = frame.clone();
    mutatedFrame[index] = value;
    return mutatedFrame;
  }

  private static void runRandomCase(Harness harness, long caseNumber) {
    var random = new SplittableRandom(caseNumber);
    var versionedApis = versionedApis();
    var target = versionedApis.get(random.nextInt(versionedApis.size()));
    var donor = versionedApis.get(random.nextInt(versionedApis.size()));
    var frames = new RandomFrames(random);
    var request = frames.request(target.api, target.version, CORRELATION_ID);
    var response = frames.response(target.api, target.version, CORRELATION_ID);
    var mutations = new FrameMutator(random);
    var mode = random.nextInt(3) == 0 ? ForwardingMode.DECODED : ForwardingMode.STREAMED;
    if (random.nextBoolean()) {
      var other = frames.request(donor.api, donor.version, 1);
      harness.runCase(caseNumber, mode, mutations.mutate(request, other), response);
    } else {
      var other = frames.response(donor.api, donor.version, 1);
      harness.runCase(caseNumber, mode, request, mutations.mutate(response, other));
    }
  }

  /**
   * A proxy with two virtual clusters that each have a healthy client, and a third that decodes
   * every frame.
   */
  private final class Harness implements AutoCloseable {
    private final StubBroker broker = new StubBroker(MalformedFrameFuzzTest.this::serve);
    private final StubBroker healthyBroker = StubBroker.echo();
    private final ProxyFixture proxy;
    private final TestSocket sameClusterClient;
    private final TestSocket otherClusterClient;
    private final Endpoint decodingEndpoint;
    private int caseCount;

    Harness() throws IOException {
      var limits = new LimitsConfig(MAX_FRAME_BYTES, 100, 100);
      var fuzzedCluster = cluster(ProxyFixture.NAME, broker, limits);
      var otherCluster = cluster(OTHER, healthyBroker, limits);
      var decodingCluster =
          ScriptedFilter.addTo(cluster(DECODING, broker, limits), new ScriptedFilter(allApis()));
      proxy =
          ProxyFixture.start(
              TestLimits.NETWORK,
              VirtualClusterFailurePolicy.DEFAULT,
              List.of(fuzzedCluster, otherCluster, decodingCluster));
      proxy.awaitServing(ProxyFixture.NAME);
      proxy.awaitServing(OTHER);
      proxy.awaitServing(DECODING);
      decodingEndpoint = decodingCluster.gateways().getFirst().bootstrapAddress();
      sameClusterClient =
          TestSocket.connect(fuzzedCluster.gateways().getFirst().bootstrapAddress());
      otherClusterClient =
          TestSocket.connect(otherCluster.gateways().getFirst().bootstrapAddress());
      assertOtherClientsHealthy();
    }

    private static VirtualClusterConfig cluster(
        String name, StubBroker broker, LimitsConfig limits) {
      return ProxyFixture.clusterConfig(
          name,
          List.of(broker.endpoint()),
          FreePorts.allocateRange(ProxyFixture.NODES + 1),
          limits,
          TestLimits.NEVER);
    }

    void runCase(long caseNumber, ForwardingMode mode, byte[] request, byte[] response) {
      try {
        responses.clear();
        responses.add(response);
        try (var client =
            mode == ForwardingMode.DECODED
                ? TestSocket.connect(decodingEndpoint)
                : proxy.connect()) {
          client.write(request);
          client.halfClose();
          awaitClose(client);
        }
        if (++caseCount % CASES_PER_HEALTH_CHECK == 0) {
          assertOtherClientsHealthy();
        }
      } catch (IOException | AssertionError e) {
        throw new AssertionError("case " + caseNumber + ": " + Arrays.toString(request), e);
      }
    }

    /** Waits for EOF or a reset, and throws if the read times out. */
    private void awaitClose(TestSocket client) throws IOException {
      try {
        client.readToEnd();
      } catch (java.net.SocketException e) {
        assertThat(e).hasMessageContaining("reset");
      }
    }

    Map<String, Long> disconnectsByCause() {
      var disconnectsByCause = new TreeMap<String, Long>();
      for (var counter : proxy.registry().get("sluice.disconnects").counters()) {
        var cause = Objects.requireNonNull(counter.getId().getTag("cause"));
        if (counter.count() > 0) {
          disconnectsByCause.merge(cause, (long) counter.count(), Long::sum);
        }
      }
      return disconnectsByCause;
    }

    private void assertOtherClientsHealthy() throws IOException {
      int id = healthCheckId.incrementAndGet();
      otherClusterClient.write(KafkaFrames.heartbeat(id));
      assertThat(otherClusterClient.readFrame())
          .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(id)));
      responses.clear();
      sameClusterClient.write(KafkaFrames.heartbeat(id));
      assertThat(sameClusterClient.readFrame())
          .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(id)));
    }

    @Override
    public void close() throws IOException {
      try (broker;
          healthyBroker;
          proxy) {
        assertOtherClientsHealthy();
        sameClusterClient.disconnect();
        otherClusterClient.disconnect();
      }
    }
  }

  /** Sends the queued response, or echoes the request if there is none. */
  private void serve(TestSocket client) throws IOException {
    for (var length = client.read(Integer.BYTES);
        length.length == Integer.BYTES;
        length = client.read(Integer.BYTES)) {
      int bytes = ByteBuffer.wrap(length).getInt();
      var body = client.read(Math.clamp(bytes, 0, MAX_FRAME_BYTES));
      if (body.length < bytes) {
        return;
      }
      var response = responses.poll();
      client.write(
          response == null ? KafkaFrames.echoResponse(KafkaFrames.concat(length, body)) : response);
      if (response != null && isHandshake(body)) {
        return; // The proxy does not pass on the EOF of a client that has sent nothing else.
      }
    }
  }

  private static boolean isHandshake(byte[] request) {
    short apiKey = request.length < Short.BYTES ? -1 : ByteBuffer.wrap(request).getShort();
    return apiKey == ApiKeys.API_VERSIONS.id || ApiRegistry.isAuthentication(apiKey);
  }
}
