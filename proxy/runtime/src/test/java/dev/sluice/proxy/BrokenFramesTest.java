package dev.sluice.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.filter.ApiSelector;
import dev.sluice.lifecycle.FailurePolicy;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.protocol.ApiRegistry;
import dev.sluice.protocol.Endpoint;
import dev.sluice.protocol.Mutations;
import dev.sluice.protocol.RandomFrames;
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
class BrokenFramesTest {

  /** Set {@code -Dfuzz.seconds} for a longer run. */
  private static final Duration DURATION = Duration.ofSeconds(Long.getLong("fuzz.seconds", 10));

  private static final long FIRST_CASE = Long.getLong("seed", 1);
  private static final String OTHER = "two";
  private static final String DECODING = "decoding";
  private static final int CORRELATION_ID = 77;

  private static final int BETWEEN_LOOKS = 50;

  private static final int MOST_FRAME_BYTES = 1 << 20;

  private static final int MOST_CHANGED = 400;

  private static final int MOST_TRIES = 10_000;

  /** Boundary values of signed and unsigned bytes. */
  private static final byte[] ENDS = {0, 0x7F, (byte) 0xFF};

  /** The broker's response for the current case. */
  private final ConcurrentLinkedQueue<byte[]> answers = new ConcurrentLinkedQueue<>();

  private final AtomicInteger neighbourly = new AtomicInteger();

  private record Place(ApiKeys api, short version) {}

  private enum Way {
    AS_IT_COMES,
    /** A filter makes the proxy decode and re-encode every frame. */
    DECODED
  }

  @Test
  @Timeout(value = 2, unit = TimeUnit.HOURS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void whatever_is_wrong_with_a_frame_ends_its_connection_at_most() throws Exception {
    long end = System.nanoTime() + DURATION.toNanos();
    try (var stage = new Stage()) {
      long number = FIRST_CASE;
      for (; System.nanoTime() - end < 0; number++) {
        mutated(stage, number);
      }
      System.out.printf(
          "BrokenFramesTest: cases %d to %d; ended: %s%n", FIRST_CASE, number - 1, stage.ended());
    }
  }

  /** The connection may already be closed, so the request would count as in flight forever. */
  @Test
  void what_follows_a_request_that_could_not_be_decoded_is_not_begun() throws Exception {
    var valid = Frames.heartbeat(1);
    var broken = Arrays.copyOf(valid, valid.length - 2);
    ByteBuffer.wrap(broken).putInt(0, broken.length - Integer.BYTES);
    try (var stage = new Stage()) {
      for (int i = 0; i < BETWEEN_LOOKS; i++) {
        stage.play(i, Way.DECODED, Frames.joined(broken, valid), new byte[0]);
      }
    }
  }

  /** Mutates each byte of a frame of every API and version, using one connection per mutation. */
  @Test
  @Tag("acceptance")
  @Timeout(value = 2, unit = TimeUnit.HOURS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void whichever_byte_of_a_frame_is_another_ends_its_connection_at_most() throws Exception {
    try (var stage = new Stage()) {
      for (var place : places()) {
        var random = new SplittableRandom(FIRST_CASE);
        var frames = new RandomFrames(random);
        var request = brief(() -> frames.request(place.api, place.version, CORRELATION_ID));
        var response = brief(() -> frames.response(place.api, place.version, CORRELATION_ID));
        everyByte(request, random, (at, changed, way) -> stage.play(at, way, changed, response));
        everyByte(response, random, (at, changed, way) -> stage.play(at, way, request, changed));
      }
      System.out.printf(
          "BrokenFramesTest: %,d frames of %d APIs and versions, each with a byte changed; ended: %s%n",
          stage.played, places().size(), stage.ended());
    }
  }

  private static byte[] brief(Supplier<byte[]> frames) {
    return Stream.generate(frames)
        .limit(MOST_TRIES)
        .filter(frame -> frame.length <= MOST_CHANGED)
        .findFirst()
        .orElseThrow();
  }

  private interface Changed {
    void with(int at, byte[] frame, Way way);
  }

  /** Replaces each byte with the boundary values and with a random value. */
  private static void everyByte(byte[] frame, SplittableRandom random, Changed changed) {
    for (int at = 0; at < frame.length; at++) {
      for (byte end : ENDS) {
        if (end != frame[at]) {
          changed.with(at, changed(frame, at, end), Way.AS_IT_COMES);
        }
      }
      byte any = (byte) (frame[at] ^ random.nextInt(1, 256));
      changed.with(at, changed(frame, at, any), Way.AS_IT_COMES);
      changed.with(at, changed(frame, at, any), Way.DECODED);
    }
  }

  private static ApiSelector everything() {
    var wanted = ApiSelector.NOTHING;
    for (var api : RandomFrames.APIS) {
      wanted = wanted.andRequests(api).andResponses(api);
    }
    return wanted;
  }

  private static List<Place> places() {
    var places = new ArrayList<Place>();
    for (var api : RandomFrames.APIS) {
      for (int version = ApiRegistry.oldest(api.id);
          version <= ApiRegistry.newest(api.id);
          version++) {
        places.add(new Place(api, (short) version));
      }
    }
    return places;
  }

  private static byte[] changed(byte[] frame, int at, byte to) {
    var changed = frame.clone();
    changed[at] = to;
    return changed;
  }

  private static void mutated(Stage stage, long number) {
    var random = new SplittableRandom(number);
    var places = places();
    var place = places.get(random.nextInt(places.size()));
    var foreign = places.get(random.nextInt(places.size()));
    var frames = new RandomFrames(random);
    var request = frames.request(place.api, place.version, CORRELATION_ID);
    var response = frames.response(place.api, place.version, CORRELATION_ID);
    var mutations = new Mutations(random);
    var way = random.nextInt(3) == 0 ? Way.DECODED : Way.AS_IT_COMES;
    if (random.nextBoolean()) {
      var other = frames.request(foreign.api, foreign.version, 1);
      stage.play(number, way, mutations.changed(request, other), response);
    } else {
      var other = frames.response(foreign.api, foreign.version, 1);
      stage.play(number, way, request, mutations.changed(response, other));
    }
  }

  /**
   * A proxy with two virtual clusters that each have a healthy client, and a third that decodes
   * every frame.
   */
  private final class Stage implements AutoCloseable {
    private final StubBroker broker = new StubBroker(BrokenFramesTest.this::answerOnce);
    private final StubBroker wellBroker = StubBroker.echo();
    private final ProxyUnderTest proxy;
    private final Peer beside;
    private final Peer elsewhere;
    private final Endpoint decoding;
    private int played;

    Stage() throws IOException {
      var limits = new LimitsConfig(MOST_FRAME_BYTES, 100, 100);
      var one = cluster(ProxyUnderTest.NAME, broker, limits);
      var two = cluster(OTHER, wellBroker, limits);
      var three =
          ScriptedFilter.on(cluster(DECODING, broker, limits), new ScriptedFilter(everything()));
      proxy =
          ProxyUnderTest.start(
              NetworkConfig.DEFAULT, FailurePolicy.DEFAULT, List.of(one, two, three));
      proxy.awaitState(ProxyUnderTest.NAME, Serving.class);
      proxy.awaitState(OTHER, Serving.class);
      proxy.awaitState(DECODING, Serving.class);
      decoding = three.gateways().getFirst().bootstrapAddress();
      beside = Peer.connect(one.gateways().getFirst().bootstrapAddress());
      elsewhere = Peer.connect(two.gateways().getFirst().bootstrapAddress());
      look(); // Avoids the short idle timeout for clients that have sent nothing.
    }

    private static VirtualClusterConfig cluster(
        String name, StubBroker broker, LimitsConfig limits) {
      return ProxyUnderTest.cluster(
          name,
          List.of(broker.endpoint()),
          FreePorts.inARow(ProxyUnderTest.NODES + 1),
          limits,
          DrainConfig.DEFAULT_TIMEOUT);
    }

    void play(long number, Way way, byte[] request, byte[] response) {
      try {
        answers.clear();
        answers.add(response);
        try (var client = way == Way.DECODED ? Peer.connect(decoding) : proxy.connect()) {
          client.write(request);
          client.halfClose();
          toItsEnd(client);
        }
        if (++played % BETWEEN_LOOKS == 0) {
          look();
        }
      } catch (IOException | AssertionError e) {
        throw new AssertionError("case " + number + ": " + Arrays.toString(request), e);
      }
    }

    /** Waits for EOF or a reset, and throws if the read times out. */
    private void toItsEnd(Peer client) throws IOException {
      try {
        client.readToEnd();
      } catch (java.net.SocketException e) {
        assertThat(e).hasMessageContaining("reset");
      }
    }

    Map<String, Long> ended() {
      var ended = new TreeMap<String, Long>();
      for (var counter : proxy.registry().get("sluice.disconnects").counters()) {
        var cause = Objects.requireNonNull(counter.getId().getTag("cause"));
        if (counter.count() > 0) {
          ended.merge(cause, (long) counter.count(), Long::sum);
        }
      }
      return ended;
    }

    private void look() throws IOException {
      int id = neighbourly.incrementAndGet();
      elsewhere.write(Frames.heartbeat(id));
      assertThat(elsewhere.frame()).isEqualTo(Frames.echoed(Frames.heartbeat(id)));
      answers.clear();
      beside.write(Frames.heartbeat(id));
      assertThat(beside.frame()).isEqualTo(Frames.echoed(Frames.heartbeat(id)));
    }

    @Override
    public void close() throws IOException {
      try (broker;
          wellBroker;
          proxy) {
        look();
        beside.leave();
        elsewhere.leave();
      }
    }
  }

  /** Sends the queued response, or echoes the request if there is none. */
  private void answerOnce(Peer client) throws IOException {
    for (var length = client.read(Integer.BYTES);
        length.length == Integer.BYTES;
        length = client.read(Integer.BYTES)) {
      int bytes = ByteBuffer.wrap(length).getInt();
      var body = client.read(Math.clamp(bytes, 0, MOST_FRAME_BYTES));
      if (body.length < bytes) {
        return;
      }
      var answer = answers.poll();
      client.write(answer == null ? Frames.echoed(Frames.joined(length, body)) : answer);
    }
  }
}
