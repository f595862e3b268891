package dev.sluice.integration.abuse;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.RawKafkaClient;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests at a fixed rate and measures latency from the scheduled send time, which avoids
 * coordinated omission.
 */
final class LatencyProbe implements AutoCloseable {

  private static final long PERIOD_NANOS = 2_000_000;
  private static final int RECORD_BYTES = 200;

  private interface RequestSender {
    void send(Callback callback) throws IOException;
  }

  private interface Callback {
    void onCompletion(@Nullable Exception failure);
  }

  /** Sorted latency samples. Quantiles require at least one sample. */
  static final class Latencies {
    private final long[] nanos;

    private Latencies(long[] nanos) {
      this.nanos = nanos;
    }

    static Latencies merge(List<Latencies> parts) {
      return new Latencies(
          parts.stream().flatMapToLong(part -> Arrays.stream(part.nanos)).sorted().toArray());
    }

    double quantileMs(double quantile) {
      return nanos[(int) Math.min(nanos.length - 1L, (long) (quantile * nanos.length))] / 1e6;
    }

    String format() {
      return "p50 %.2f ms, p99 %.2f ms, longest %.1f ms of %,d"
          .formatted(
              quantileMs(0.5), quantileMs(0.99), nanos[nanos.length - 1] / 1e6, nanos.length);
    }
  }

  private final RequestSender sender;
  private final Closeable client;
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
  private final Thread thread;
  private volatile Queue<Long> samples = new ConcurrentLinkedQueue<>();
  private volatile boolean closed;

  private LatencyProbe(RequestSender sender, Closeable client) {
    this.sender = sender;
    this.client = client;
    thread = Thread.ofPlatform().daemon().name("latency-probe").start(this::run);
  }

  /** Starts a probe that produces single records. */
  static LatencyProbe forProduce(String bootstrapServers, String topic) {
    var config =
        Map.<String, Object>of(
            ProducerConfig.ACKS_CONFIG,
            "1",
            ProducerConfig.LINGER_MS_CONFIG,
            0,
            ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG,
            false);
    var producer = new JavaClients(bootstrapServers).producer(config);
    return new LatencyProbe(callback -> send(producer, topic, callback), producer);
  }

  private static void send(
      KafkaProducer<String, String> producer, String topic, Callback callback) {
    var record = new ProducerRecord<String, String>(topic, "v".repeat(RECORD_BYTES));
    var _ = producer.send(record, (_, failure) -> callback.onCompletion(failure));
  }

  /** Starts a probe that sends one ApiVersions request at a time. */
  static LatencyProbe forApiVersions(String bootstrapServers) throws IOException {
    var client = new RawKafkaClient(EmbeddedProxy.parseEndpoints(bootstrapServers).getFirst());
    return new LatencyProbe(
        callback -> {
          var _ = client.sendAndReceive(new ApiVersionsRequestData(), (short) 0);
          callback.onCompletion(null);
        },
        client::close);
  }

  private void run() {
    long nextSendNanos = System.nanoTime();
    while (!closed) {
      nextSendNanos += PERIOD_NANOS;
      LockSupport.parkNanos(nextSendNanos - System.nanoTime());
      long scheduledNanos = nextSendNanos;
      var currentSamples = samples;
      try {
        sender.send(
            failure -> recordResult(currentSamples, failure, System.nanoTime() - scheduledNanos));
      } catch (IOException | RuntimeException e) {
        failures.add(e);
        return;
      }
    }
  }

  private void recordResult(Queue<Long> currentSamples, @Nullable Exception failure, long nanos) {
    if (failure == null) {
      currentSamples.add(nanos);
    } else {
      failures.add(failure);
    }
  }

  /** Returns the samples collected since the previous call. */
  Latencies takeSamples() {
    var previous = samples;
    samples = new ConcurrentLinkedQueue<>();
    if (!failures.isEmpty()) {
      throw new AssertionError("the latency probe has stopped", failures.peek());
    }
    return new Latencies(
        new ArrayList<>(previous).stream().mapToLong(Long::longValue).sorted().toArray());
  }

  int sampleCount() {
    return samples.size();
  }

  @Override
  public void close() throws IOException {
    closed = true;
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    client.close();
  }
}
